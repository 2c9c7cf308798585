package foreign

import (
	"cmp"
	"encoding/json"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/intstr"
	"sigs.k8s.io/yaml"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/key"
)

// IsSettings reports whether an object has the name of a ConfigMap with the settings of a product.
func IsSettings(k object.Key) bool {
	return isEnvoyGatewaySettings(k) || isIstioSettings(k) || isLinkerdSettings(k)
}

func isEnvoyGatewaySettings(k object.Key) bool {
	return k.Kind == object.ConfigMap && k.Name == "envoy-gateway-config"
}

// HasExtensionServer reports whether an object holds settings of Envoy Gateway that let another program change
// Envoy's configuration, or that are malformed.
func HasExtensionServer(k object.Key, o object.Object) bool {
	settings, is := o.(*corev1.ConfigMap)
	if !is || !isEnvoyGatewaySettings(k) {
		return false
	}
	var config struct {
		ExtensionManager  map[string]json.RawMessage
		ExtensionManagers []json.RawMessage
	}
	err := yaml.Unmarshal([]byte(settings.Data["envoy-gateway.yaml"]), &config)
	return err != nil || len(config.ExtensionManager)+len(config.ExtensionManagers) > 0
}

func isLinkerdSettings(k object.Key) bool {
	return k.Kind == object.ConfigMap && k.Name == "linkerd-config"
}

// isIstioSettings accepts any revision as a suffix. It excludes the ConfigMaps that Istio copies to every namespace.
func isIstioSettings(k object.Key) bool {
	return k.Kind == object.ConfigMap && strings.HasPrefix(k.Name+"-", "istio-") && !strings.HasPrefix(k.Name, "istio-ca-")
}

// IstioProxyAnnotation overrides the mesh's settings for a pod, such as the proxies that a gateway trusts.
const IstioProxyAnnotation = "proxy.istio.io/config"

// IstioMesh holds the settings of an Istio installation that decide access.
type IstioMesh struct {
	Source        object.Key // Source is zero if the input has no settings.
	RootNamespace string
	RegistryOnly  bool
	Raw           json.RawMessage // Raw is the whole meshConfig.
	Err           error           // Err is set if the settings are malformed.
}

// ReadIstioMesh finds Istio's settings in a ConfigMap or in the object of an operator. It
// returns the first revision that is malformed or restricts egress, and otherwise the first.
func ReadIstioMesh(objects map[object.Key]object.Object, others []*Object) IstioMesh {
	const defaultRoot = "istio-system"
	var all []IstioMesh
	for _, k := range key.Sorted(objects, object.Key.Compare) {
		if o, is := objects[k].(*corev1.ConfigMap); is && isIstioSettings(k) && o.Data["mesh"] != "" {
			all = append(all, parseIstioMesh(k, defaultRoot, []byte(o.Data["mesh"])))
		}
	}
	for _, o := range others {
		if o.Product != Istio || o.Key.Kind != "IstioOperator" && o.Key.Kind != "Istio" {
			continue
		}
		var spec struct {
			Namespace  string
			MeshConfig json.RawMessage
			Values     struct{ MeshConfig json.RawMessage }
		}
		if err := o.Spec(&spec); err != nil {
			all = append(all, IstioMesh{Source: o.Key, RootNamespace: defaultRoot, Err: err})
		}
		for _, text := range []json.RawMessage{spec.MeshConfig, spec.Values.MeshConfig} {
			if text != nil {
				all = append(all, parseIstioMesh(o.Key, cmp.Or(spec.Namespace, defaultRoot), text))
			}
		}
	}
	all = append(all, IstioMesh{RootNamespace: defaultRoot})
	return all[max(0, slices.IndexFunc(all, func(m IstioMesh) bool { return m.RegistryOnly || m.Err != nil }))]
}

func parseIstioMesh(source object.Key, root string, text []byte) IstioMesh {
	var config struct {
		RootNamespace         string
		OutboundTrafficPolicy *struct{ Mode string }
	}
	raw, err := yaml.YAMLToJSON(text)
	if err == nil {
		err = json.Unmarshal(raw, &config)
	}
	return IstioMesh{
		Source: source, RootNamespace: cmp.Or(config.RootNamespace, root), Raw: raw, Err: err,
		RegistryOnly: config.OutboundTrafficPolicy != nil && config.OutboundTrafficPolicy.Mode != "ALLOW_ANY",
	}
}

// Linkerd's annotation for the policy of ports without a Server, and the policy that applies without any setting.
const (
	LinkerdPolicyAnnotation = "config.linkerd.io/default-inbound-policy"
	LinkerdOpenPolicy       = "all-unauthenticated"
)

// LinkerdIdentityAnnotation lists the ports of a pod that require mutual TLS.
const LinkerdIdentityAnnotation = "config.linkerd.io/proxy-require-identity-inbound-ports"

// LinkerdEgressNamespace is the default namespace whose EgressNetworks apply to all pods.
const LinkerdEgressNamespace = "linkerd-egress"

// IsLinkerdPort reports whether a port of a pod belongs to Linkerd's proxy.
func IsLinkerdPort(port intstr.IntOrString) bool {
	return slices.Contains([]string{"linkerd-admin", "linkerd-proxy", "4143", "4191"}, port.String())
}

// LinkerdMesh holds the settings of a Linkerd installation that decide access.
type LinkerdMesh struct {
	Source          object.Key // Source is zero if the input has no settings.
	DefaultPolicy   string
	ClusterNetworks []string
	IdentitySuffix  string // IdentitySuffix follows the ServiceAccount and the namespace in an identity.
	Err             error  // Err is set if the settings are malformed. The default policy then denies.
}

// ReadLinkerdMesh returns the settings in the ConfigMap linkerd-config, or Linkerd's defaults.
func ReadLinkerdMesh(objects map[object.Key]object.Object) (m LinkerdMesh) {
	var values struct {
		ClusterNetworks, ClusterDomain, IdentityTrustDomain string
		Proxy                                               struct{ DefaultInboundPolicy string }
	}
	for _, k := range key.Sorted(objects, object.Key.Compare) {
		if o, is := objects[k].(*corev1.ConfigMap); is && isLinkerdSettings(k) && o.Data["values"] != "" {
			m.Source = k
			m.Err = yaml.Unmarshal([]byte(o.Data["values"]), &values)
			break
		}
	}
	m.DefaultPolicy = cmp.Or(values.Proxy.DefaultInboundPolicy, LinkerdOpenPolicy)
	if m.Err != nil {
		m.DefaultPolicy = "deny"
	}
	m.ClusterNetworks = strings.Split(cmp.Or(values.ClusterNetworks, "10.0.0.0/8,100.64.0.0/10,172.16.0.0/12,192.168.0.0/16,fd00::/8"), ",")
	m.IdentitySuffix = ".serviceaccount.identity." + cmp.Or(m.Source.Namespace, "linkerd") + "." + cmp.Or(values.IdentityTrustDomain, values.ClusterDomain, "cluster.local")
	return m
}
