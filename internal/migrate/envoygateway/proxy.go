package envoygateway

import (
	"cmp"
	"fmt"
	"maps"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/routing/key"
)

const kubernetesField = "spec.provider.kubernetes."

type proxySpec struct {
	MergeType     string    `json:"mergeType"`
	MergeGateways bool      `json:"mergeGateways"`
	IPFamily      string    `json:"ipFamily"`
	Telemetry     telemetry `json:"telemetry"`
	Provider      struct {
		Type       string             `json:"type"`
		Kubernetes kubernetesProvider `json:"kubernetes"`
		Host       raw                `json:"host" ignored:"aetherctl standalone selects its own Envoy"`
	} `json:"provider"`
	Shutdown struct {
		DrainTimeout     *metav1.Duration `json:"drainTimeout"`
		MinDrainDuration raw              `json:"minDrainDuration" differs:"set the Helm value sharedProxy.drain.delaySeconds, which applies to all proxies"`
	} `json:"shutdown"`

	Logging       raw `json:"logging" ignored:"the chart sets the log level of all proxies"`
	Concurrency   raw `json:"concurrency" differs:"the chart sets the number of workers of all proxies"`
	RoutingType   raw `json:"routingType" differs:"Aether always connects to endpoints, not to cluster IPs"`
	MergeBackends raw `json:"mergeBackends" ignored:"routes always share the clusters of a Service"`
	LuaValidation raw `json:"luaValidation" ignored:"Aether runs no Lua scripts"`
	Bootstrap     raw `json:"bootstrap" unsupported:"Aether does not patch Envoy's configuration"`
	FilterOrder   raw `json:"filterOrder" unsupported:"the order of Aether's checks is fixed"`

	Modules []moduleEntry `json:"dynamicModules" ignored:"Aether loads no modules; see the findings of the policies that use them"`
}

type kubernetesProvider struct {
	Service    serviceSpec `json:"envoyService"`
	Deployment workload    `json:"envoyDeployment"`
	DaemonSet  *workload   `json:"envoyDaemonSet"`
	Autoscaler *autoscaler `json:"envoyHpa"`

	PDB            raw `json:"envoyPDB" ignored:"Aether creates its own PodDisruptionBudget"`
	ServiceAccount raw `json:"envoyServiceAccount" differs:"Aether names the ServiceAccount after the Gateway and its class"`
	ContainerPorts raw `json:"useListenerPortAsContainerPort" differs:"Aether chooses the container ports; check your NetworkPolicies"`
}

// serviceSettings holds the fields that envoyService shares with the spec of a Service.
type serviceSettings struct {
	Type                          *configv1.ServiceType   `json:"type"`
	ExternalTrafficPolicy         *configv1.TrafficPolicy `json:"externalTrafficPolicy"`
	LoadBalancerClass             *string                 `json:"loadBalancerClass"`
	LoadBalancerSourceRanges      []configv1.CIDR         `json:"loadBalancerSourceRanges"`
	AllocateLoadBalancerNodePorts *bool                   `json:"allocateLoadBalancerNodePorts"`

	LoadBalancerIP raw `json:"loadBalancerIP" differs:"the old Service keeps this address; move it to spec.addresses of the new Gateway when you delete the old one"`
}

type serviceSpec struct {
	serviceSettings `json:",inline"`

	Annotations map[string]string                           `json:"annotations"`
	Labels      map[gatewayv1.LabelKey]gatewayv1.LabelValue `json:"labels"`
	Patch       patch                                       `json:"patch"`
	Name        raw                                         `json:"name" differs:"Aether names the Service after the Gateway and its class"`
}

type patch struct {
	Type  string `json:"type"`
	Value raw    `json:"value"`
}

type servicePatch struct {
	Spec struct {
		serviceSettings `json:",inline"`

		IPFamilyPolicy      *corev1.IPFamilyPolicy `json:"ipFamilyPolicy"`
		IPFamilies          []corev1.IPFamily      `json:"ipFamilies"`
		TrafficDistribution raw                    `json:"trafficDistribution" differs:"the Gateway's Service has no traffic distribution"`
		Ports               []patchedPort          `json:"ports"`
	} `json:"spec"`
}

type patchedPort struct {
	Name     string          `json:"name"`
	Port     int32           `json:"port"`
	Protocol corev1.Protocol `json:"protocol"`
	NodePort raw             `json:"nodePort" differs:"the old Service keeps this port; move it to service.nodePorts when you delete the old Gateway"`
}

func ownProxyRef(g *gatewayv1.Gateway) *gatewayv1.LocalParametersReference {
	if i := g.Spec.Infrastructure; i != nil && i.ParametersRef != nil && i.ParametersRef.Group == group {
		return i.ParametersRef
	}
	return nil
}

// classProxy returns the EnvoyProxy of a Gateway's class, or nil if the class names none.
func (c *converter) classProxy(g *gatewayv1.Gateway) (*source, error) {
	class := c.class(g)
	if class == nil || class.Spec.ParametersRef == nil {
		return nil, nil
	}
	return c.proxy(key.Resolve("", class.Spec.ParametersRef.Namespace, class.Spec.ParametersRef.Name))
}

func (c *converter) proxy(name key.Name) (*source, error) {
	if c.proxies[name] == nil {
		return nil, fmt.Errorf("the input lacks EnvoyProxy %s", name)
	}
	return c.proxies[name], nil
}

// effectiveProxy returns the EnvoyProxy of a Gateway, which replaces that of its class unless it sets mergeType.
func (c *converter) effectiveProxy(g *gatewayv1.Gateway) (effective, error) {
	inherited, classErr := c.classProxy(g)
	ref := ownProxyRef(g)
	if ref == nil || specOf[proxySpec](effective{source: inherited}).MergeGateways {
		return effective{source: inherited}, classErr
	}
	own, err := c.proxy(key.Name{Namespace: g.Namespace, Name: ref.Name})
	if err != nil || !own.merges {
		return effective{source: own}, err
	}
	return effective{own, inherited}, classErr
}

func (c *converter) convertProxy(g *gateway, old *gatewayv1.Gateway) {
	if c.class(old) == nil {
		g.Differs("spec.gatewayClassName", "the input lacks GatewayClass %s; add it, because its EnvoyProxy may restrict the Service", old.Spec.GatewayClassName)
	}
	e, lookupErr := c.effectiveProxy(old)
	spec, parseErr := parse[proxySpec](e)
	e.share(g.parameters)
	g.proxy = e

	out := &g.parameters.Spec
	out.Mode = new(configv1.GatewayModeDedicated)
	out.DrainSeconds = cmp.Or(e.seconds("spec.shutdown.drainTimeout", spec.Shutdown.DrainTimeout, bounds{0, 86400}), new(int32(60)))
	out.Dedicated = g.dedicated(e, spec, ownerLabels(old, spec.MergeGateways))
	serviceErr := g.convertService(e, spec)
	if err := cmp.Or(lookupErr, parseErr, serviceErr); err != nil {
		g.Unsupported("", "%v; the new Service has the type ClusterIP, because the old one may admit only some clients", err)
		out.Service = &configv1.GatewayService{Type: new(configv1.ServiceTypeClusterIP)}
	}
	g.Differs("", "the proxies and their Service %s-%s are in namespace %s; update NetworkPolicies, monitors and references to the old Service", g.object.Name, className, old.Namespace)
	c.convertTelemetry(g, e, spec.Telemetry)
}

func (g *gateway) convertService(e effective, spec proxySpec) error {
	const field = kubernetesField + "envoyService."
	in := spec.Provider.Kubernetes.Service
	var patched servicePatch
	settings := &patched.Spec
	settings.serviceSettings = in.serviceSettings
	switch spec.IPFamily {
	case "DualStack":
		settings.IPFamilyPolicy = new(corev1.IPFamilyPolicyRequireDualStack)
	case "IPv4", "IPv6":
		settings.IPFamilies = []corev1.IPFamily{corev1.IPFamily(spec.IPFamily)}
	}
	if in.Patch.Value != nil {
		understood := e.DecodeAt(field+"patch.value", in.Patch.Value, &patched)
		if !understood {
			return fmt.Errorf("the Service patch of %s cannot be converted", e.Key)
		}
	}
	if e.exists() {
		dropAddressClaims(e.Subject, field+"annotations", in.Annotations)
	}
	if len(in.Labels) > 0 {
		all := map[gatewayv1.LabelKey]gatewayv1.LabelValue{}
		maps.Copy(all, g.object.Spec.Infrastructure.Labels)
		maps.Copy(all, in.Labels)
		g.object.Spec.Infrastructure.Labels = all
	}
	out := &configv1.GatewayService{Annotations: in.Annotations, IPFamilyPolicy: settings.IPFamilyPolicy, IPFamilies: settings.IPFamilies}
	out.Type = cmp.Or(settings.Type, new(configv1.ServiceTypeLoadBalancer))
	if *out.Type != configv1.ServiceTypeClusterIP {
		out.ExternalTrafficPolicy = cmp.Or(settings.ExternalTrafficPolicy, new(configv1.TrafficPolicyLocal))
	}
	if *out.Type == configv1.ServiceTypeLoadBalancer {
		out.LoadBalancerClass = settings.LoadBalancerClass
		out.LoadBalancerSourceRanges = settings.LoadBalancerSourceRanges
		out.AllocateLoadBalancerNodePorts = settings.AllocateLoadBalancerNodePorts
	}
	g.parameters.Spec.Service = out
	g.patchedPorts = settings.Ports
	return nil
}
