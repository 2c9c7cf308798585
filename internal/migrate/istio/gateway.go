package istio

import (
	"cmp"
	"encoding/json"
	"reflect"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/utils/ptr"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"
	"sigs.k8s.io/yaml"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/diagnose/analyze"
	"aether.io/aether/internal/diagnose/ingressnginx"
	"aether.io/aether/internal/migrate"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/slice"
	"aether.io/aether/internal/routing/foreign"
	"aether.io/aether/internal/routing/key"
)

// gateway replaces one deployment of Istio's proxies. It has dedicated proxies in the same namespace, so that
// policies can tell it from other gateways.
type gateway struct {
	*gatewayv1.Gateway
	subject    *migrate.Subject
	parameters *configv1.GatewayParameters

	workload key.Name
	pod      *corev1.Pod
	assumed  bool               // The input lacks the workload, so its namespace and labels are a guess.
	service  *corev1.Service    // It is nil if the input lacks it.
	native   *gatewayv1.Gateway // It is set if Istio deploys the proxies for this object.

	listeners []*listener
	policies  []*policy
	perRule   bool // The policies depend on the request, so each rule has its own AuthPolicy.
}

type gatewaySpec struct {
	Selector labels.Set        `json:"selector"`
	Servers  []json.RawMessage `json:"servers"`
}

func (g *gateway) identity() identity {
	return identity{Namespace: g.Namespace, Name: g.Name + "-" + analyze.DefaultClass}
}

func (g *gateway) attach(p *policy) {
	g.policies = append(g.policies, p)
	g.joinHeaders(p)
	if slices.ContainsFunc(p.tokens, jwtRule.readsQuery) {
		p.Differs("spec.jwtRules", "on a Gateway, a token in the query is not verified, and such a request needs a bearer token too")
	}
	p.Fallback(migrate.DenyRequests(g.Namespace, target(object.Gateway, g.Name, "")))
}

type policyTarget = gatewayv1.LocalPolicyTargetReferenceWithSectionName

func target(kind object.Kind, name string, section gatewayv1.SectionName) (t policyTarget) {
	t.Kind, t.Name, t.SectionName = gatewayv1.Kind(kind), gatewayv1.ObjectName(name), optional(section)
	if kind != object.Service {
		t.Group = gatewayv1.GroupName
	}
	return t
}

// optional returns nil for the zero value.
func optional[T comparable](value T) *T {
	var zero T
	if value == zero {
		return nil
	}
	return &value
}

// workloadName returns the name of the Deployment for the pods of a ReplicaSet.
func workloadName(w analyze.Workload) key.Name {
	return key.Name{Namespace: w.Owner.Namespace, Name: strings.TrimSuffix(w.Owner.Name, "-"+w.Pod.Labels["pod-template-hash"])}
}

func (c *converter) readGateways() {
	for _, s := range c.Subjects(object.Gateway) {
		var spec gatewaySpec
		valid := s.Decode(&spec)
		if !valid || len(spec.Selector) == 0 {
			s.Unsupported("", "is not converted, because it needs a selector and only known fields")
			continue
		}
		for _, g := range c.gatewaysFor(s, spec.Selector) {
			s.Share(g.Gateway)
			s.Differs("", "Gateway %s gets its own address; it ignores the port in Host, replaces X-Forwarded headers from untrusted clients, and retries no error responses", nameOf(g))
			for i, raw := range spec.Servers {
				g.addServer(s, indexed("spec.servers", i), raw)
			}
		}
	}
	for _, g := range c.gateways {
		g.placeListeners()
	}
	for _, o := range migrate.All[*gatewayv1.Gateway](c.Conversion) {
		if foreign.IsIstioGateway(c.Objects, o) {
			c.copyGateway(o)
		}
	}
}

// gatewaysFor returns the replacements of the workloads that a selector matches in any namespace.
func (c *converter) gatewaysFor(s *migrate.Subject, selector labels.Set) []*gateway {
	selected := func(g *gateway) bool { return selects(selector, g.pod.Labels) }
	for _, w := range c.Workloads {
		name := workloadName(w)
		if selects(selector, w.Pod.Labels) && !slices.ContainsFunc(c.gateways, func(g *gateway) bool { return g.workload == name }) {
			c.newGateway(s, name, w.Pod)
		}
	}
	if !slices.ContainsFunc(c.gateways, selected) {
		name := key.Name{Namespace: c.Istio.RootNamespace, Name: cmp.Or(selector["istio"], selector["app"], s.Key.Name)}
		g := c.newGateway(s, name, &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Labels: selector}})
		g.assumed = true
		s.Differs("spec.selector", "matches no workload of the input, so the proxies and their Secrets are assumed to be in %s", name.Namespace)
	}
	return slice.Where(c.gateways, selected)
}

func (c *converter) newGateway(s *migrate.Subject, workload key.Name, pod *corev1.Pod) *gateway {
	g := &gateway{Gateway: &gatewayv1.Gateway{}, subject: s, workload: workload, pod: pod}
	c.gateways = append(c.gateways, g)
	topology := c.topologyOf(g)
	g.parameters = &configv1.GatewayParameters{Spec: configv1.GatewayParametersSpec{
		Mode: new(configv1.GatewayModeDedicated),
		Clients: &configv1.ClientPolicy{
			HeadersWithUnderscores: new(configv1.UnderscoresAllow), StreamIdleTimeoutSeconds: new(int32(0)),
			TrustedHops:  optional(topology.NumTrustedProxies),
			MergeSlashes: optional(strings.HasSuffix(c.settings.PathNormalization.Normalization, "MERGE_SLASHES")),
		},
	}}
	if topology.ProxyProtocol != nil {
		g.requireProxyProtocol()
	}
	if c.settings.decodesSlashes() {
		s.Unsupported("", "Aether does not decode %%2F in paths, as DECODE_AND_MERGE_SLASHES does")
	}
	c.copyService(g)
	name := key.Name{Namespace: workload.Namespace, Name: "aether-" + strings.TrimSuffix(strings.TrimPrefix(workload.Name, "istio-"), "-istio")}
	s.Add(object.GatewayParameters, name, g.parameters)
	s.Add(object.Gateway, name, g.Gateway)
	g.Spec.GatewayClassName = analyze.DefaultClass
	g.Spec.Infrastructure = &gatewayv1.GatewayInfrastructure{ParametersRef: &gatewayv1.LocalParametersReference{
		Group: gatewayv1.Group(g.parameters.GroupVersionKind().Group), Kind: gatewayv1.Kind(object.GatewayParameters), Name: g.parameters.Name,
	}}
	return g
}

// topologyOf lets the annotation of the pods override the mesh's settings.
func (c *converter) topologyOf(g *gateway) topology {
	config := c.settings.DefaultConfig
	err := yaml.Unmarshal([]byte(g.pod.Annotations[foreign.IstioProxyAnnotation]), &config)
	if err != nil {
		g.subject.Close("", "the annotation %s of %s is malformed", foreign.IstioProxyAnnotation, g.workload)
	}
	return config.GatewayTopology
}

func (g *gateway) requireProxyProtocol() {
	g.parameters.Spec.Clients.ProxyProtocol = &configv1.ProxyProtocol{Mode: new(configv1.ProxyProtocolRequire)}
}

func (g *gateway) backends() *configv1.BackendPolicy {
	g.parameters.Spec.Backends = cmp.Or(g.parameters.Spec.Backends, &configv1.BackendPolicy{})
	return g.parameters.Spec.Backends
}

// copyService keeps the settings that decide who can reach the gateway.
func (c *converter) copyService(g *gateway) {
	found := slice.Where(c.services[g.workload.Namespace], func(s *corev1.Service) bool {
		return len(s.Spec.Selector) > 0 && selects(s.Spec.Selector, g.pod.Labels)
	})
	if len(found) == 0 {
		g.parameters.Spec.Service = &configv1.GatewayService{Type: new(configv1.ServiceTypeClusterIP)}
		g.subject.Differs("", "the input lacks the Service of %s, so the Gateway gets only a cluster IP; set service.type in its GatewayParameters", g.workload)
		return
	}
	g.service = found[max(0, slices.IndexFunc(found, func(s *corev1.Service) bool { return s.Name == g.workload.Name }))]
	for _, s := range slice.Where(found, func(s *corev1.Service) bool { return s != g.service }) {
		g.subject.Differs("", "Service %s also selects Istio's proxies, and is not converted", nameOf(s))
	}
	g.parameters.Spec.Service = ingressnginx.ServiceSettings(g.service)
	g.subject.Differs("", "the replicas and resources of %s are not copied, nor the addresses, node ports and DNS annotations of Service %s", g.workload, g.service.Name)
}

// copyGateway creates a second Gateway for one that already uses the Gateway API, and attaches its HTTPRoutes.
func (c *converter) copyGateway(o *gatewayv1.Gateway) {
	name := key.Name{Namespace: o.Namespace, Name: o.Name + "-" + string(o.Spec.GatewayClassName)}
	pod := &corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{Labels: foreign.IstioGatewayLabels(o), Annotations: o.Annotations},
		Spec:       corev1.PodSpec{ServiceAccountName: name.Name},
	}
	for _, w := range c.Workloads {
		if k, _ := foreign.GatewayOfPod(w.Pod); key.NameOf(k) == nameOf(o) {
			pod = w.Pod
		}
	}
	g := c.newGateway(c.Native(nameOf(o).Object(object.Gateway)), name, pod)
	g.native = o
	g.Spec.Listeners, g.Spec.TLS = o.Spec.Listeners, o.Spec.TLS
	g.subject.Differs("", "Gateway %s gets its own address and the HTTPRoutes; attach routes of other kinds yourself", nameOf(g))
	for _, r := range migrate.All[*gatewayv1.HTTPRoute](c.Conversion) {
		for _, ref := range r.Spec.ParentRefs {
			attached := ptr.Deref(ref.Kind, "Gateway") == "Gateway" && key.Resolve(r.Namespace, ref.Namespace, ref.Name) == nameOf(o)
			ref.Name = gatewayv1.ObjectName(g.Name)
			if attached && !slices.ContainsFunc(r.Spec.ParentRefs, func(other gatewayv1.ParentReference) bool { return reflect.DeepEqual(ref, other) }) {
				edited := migrate.Edit(c.Conversion, object.HTTPRoute, r)
				edited.Spec.ParentRefs = append(edited.Spec.ParentRefs, ref)
			}
		}
	}
}
