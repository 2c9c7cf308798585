package analyze

import (
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/diagnose/analyze/code"
	"aether.io/aether/internal/model/meshconfig"
	"aether.io/aether/internal/model/object"
)

// meshConfig returns the MeshConfig of a namespace, or nil.
func (a *analysis) meshConfig(namespace string) *configv1.MeshConfig {
	o, _ := a.objects[object.Key{Kind: object.MeshConfig, Namespace: namespace, Name: meshConfigName}].(*configv1.MeshConfig)
	return o
}

func (a *analysis) lintMeshConfig(k object.Key) {
	own := a.meshConfig(k.Namespace)
	if own == nil {
		return
	}
	effective := meshconfig.Resolve(a.c.System, a.meshConfig(a.c.ReleaseNamespace), own)
	for _, idle := range meshconfig.NoEffect(a.c.System, own.Spec, effective) {
		severity := code.Severity("")
		message := "has no effect: " + idle.Reason
		if !a.c.SystemKnown && idle.BySystem {
			severity = code.Info // the real installation may override the defaults
			message = "has no effect with the default installation values: " + idle.Reason
		}
		a.reportAs(k, code.MeshNoEffect, severity, "spec."+idle.Path, "%s", message)
	}
	if k.Namespace != a.c.ReleaseNamespace && (a.hasAll(object.Gateway) || a.anyGateway("")) && !a.anyGateway(k.Namespace) && !a.mayBeManaged(k.Namespace) {
		a.report(k, code.MeshNoGateway, "metadata.namespace", "namespace %s has no Aether Gateway, so this MeshConfig affects no proxy", k.Namespace)
	}
}

// anyGateway reports whether a namespace has a managed Gateway. An empty namespace means all.
func (a *analysis) anyGateway(namespace string) bool {
	for k, o := range a.objects {
		if _, is := o.(*gatewayv1.Gateway); is && !a.stubs[k] && (namespace == "" || k.Namespace == namespace) && a.hasStatus(k) {
			return true
		}
	}
	return false
}
