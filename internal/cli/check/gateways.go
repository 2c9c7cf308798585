package check

import (
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/model/plural"
	"aether.io/aether/internal/model/slice"
	"aether.io/aether/internal/routing/infra"
)

// provisioningTime is how long a cloud provider may take to assign an address.
const provisioningTime = 5 * time.Minute

func (f *facts) findClass(name string) *gatewayv1.GatewayClass {
	if n := slices.IndexFunc(f.classes.value, func(c gatewayv1.GatewayClass) bool { return c.Name == name }); n >= 0 {
		return &f.classes.value[n]
	}
	return nil
}

// serves reports whether the release serves a GatewayClass. A release that watches all namespaces serves
// every class that has Aether's controller name.
func (f *facts) serves(class string) bool {
	c := f.findClass(class)
	return class == f.class || f.watched == nil && c != nil && c.Spec.ControllerName == ControllerName
}

func checkGatewayClass(f *facts, v *verdict) {
	if !v.known(f.classes.err) {
		return
	}
	var names []string
	for _, c := range slice.Filter(f.classes.value, func(c gatewayv1.GatewayClass) bool { return f.serves(c.Name) }) {
		name := "GatewayClass " + c.Name
		switch accepted := meta.FindStatusCondition(c.Status.Conditions, string(gatewayv1.GatewayClassConditionStatusAccepted)); {
		case c.Spec.ControllerName != ControllerName:
			v.fail("belongs to controller %s", c.Spec.ControllerName).about(name).fix("choose another name in the Helm value gatewayClass.name")
		case c.DeletionTimestamp != nil:
			v.warn("is being deleted, and waits for its Gateways").about(name).fix(`see "Recover a deleted GatewayClass" in docs/operations/upgrade.md`)
		case accepted == nil || accepted.Status == metav1.ConditionUnknown:
			v.fail("has not been accepted yet").about(name).fix(`only the leader writes status: run "aetherctl status"`).
				causedBy(append([]string{rbac}, controllerFailures()...)...)
		case accepted.Status == metav1.ConditionFalse:
			v.fail("is not accepted: %s: %s", accepted.Reason, accepted.Message).about(name).fix("correct its spec.parametersRef, or the GatewayParameters that it names")
		}
		names = append(names, c.Name)
	}
	if len(names) == 0 {
		v.fail("GatewayClass %s does not exist", f.class).
			fix("create it with controllerName %s, or set gatewayClass.create=true", ControllerName).causedBy(gatewayAPICRDs)
	}
	v.ok("accepted: %s", some(names))
}

func isLoadBalancer(s corev1.Service) bool {
	return s.Spec.Type == corev1.ServiceTypeLoadBalancer && s.DeletionTimestamp == nil
}

func lacksAddress(s corev1.Service) bool {
	return isLoadBalancer(s) && len(s.Status.LoadBalancer.Ingress) == 0
}

func checkLoadBalancers(f *facts, v *verdict) {
	const fix = "install a load balancer provider or fix its error (docs/operations/platforms.md), or choose another Service type in GatewayParameters"
	v.known(f.balancers.err)
	for _, s := range slice.Filter(f.balancers.value, lacksAddress) {
		name := "Service " + s.Namespace + "/" + s.Name + " of Gateway " + s.Annotations[infra.GatewayAnnotation]
		switch event := f.event(&s, "SyncLoadBalancerFailed", "AllocationFailed", "FailedBuildModel", "FailedDeployModel"); {
		case event != "":
			v.fail("has no load balancer address: %s", event).about(name).fix(fix)
		case f.now.Sub(s.CreationTimestamp.Time) < provisioningTime:
			v.warn("has no load balancer address yet").about(name).fix("wait up to 5 minutes, then " + fix)
		default:
			v.fail("has no load balancer address").about(name).fix(fix)
		}
	}
	if n := len(slice.Filter(f.balancers.value, isLoadBalancer)); n > 0 {
		v.ok("%s with an address", plural.Count(n, "LoadBalancer Service"))
	} else {
		v.notApplicable("no Gateway has a LoadBalancer Service")
	}
}
