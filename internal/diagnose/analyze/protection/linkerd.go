package protection

import (
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/util/intstr"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/slice"
	"aether.io/aether/internal/routing/foreign"
)

// linkerdCheck is a Server, an EgressNetwork, or an authorization whose Server is not in the input.
type linkerdCheck struct {
	Check
	pods labels.Selector
	port uint32 // The port is 0 if it is named or unknown.
}

func (f *finder) readLinkerd() {
	f.linkerd = foreign.ReadLinkerdMesh(f.Objects)
	own := slice.Where(f.Foreign, func(o *foreign.Object) bool { return o.Product == foreign.Linkerd })
	for _, o := range own {
		var spec struct {
			PodSelector, ExternalWorkloadSelector *metav1.LabelSelector
			Port                                  intstr.IntOrString
			AccessPolicy, TrafficPolicy           string
		}
		err := o.Spec(&spec)
		c := linkerdCheck{checkOf(o, "spec", ruleCheck), selectorOf(spec.PodSelector), uint32(spec.Port.IntVal)}
		var protects bool
		switch string(o.Key.Kind) {
		case "Server":
			protects = err != nil || !isOpen(spec.AccessPolicy) && spec.ExternalWorkloadSelector == nil && !foreign.IsLinkerdPort(spec.Port)
		case "EgressNetwork":
			c.Name = egressCheck
			protects = spec.TrafficPolicy != "Allow"
		case "AuthorizationPolicy", "ServerAuthorization":
			protects = !f.Complete && !slices.ContainsFunc(own, func(s *foreign.Object) bool { return s.Key.Kind == "Server" && s.Key.Namespace == o.Key.Namespace })
		}
		if protects {
			f.linkerdChecks = append(f.linkerdChecks, c)
		}
	}
}

func isOpen(policy string) bool { return policy == foreign.LinkerdOpenPolicy || policy == "audit" }

func (f *finder) linkerdSelectors(namespace string) (list []labels.Selector) {
	for _, c := range f.linkerdChecks {
		if c.Origin.Key.Namespace == namespace {
			list = append(list, c.pods)
		}
	}
	return list
}

func (f *finder) checkLinkerdPod(p meshedPod) {
	for _, c := range f.linkerdChecks {
		switch namespace := c.Origin.Key.Namespace; {
		case c.Name == egressCheck && (namespace == p.Namespace || namespace == foreign.LinkerdEgressNamespace):
			p.record(c.Check, p.missingEgress())
		case namespace == p.Namespace && c.pods.Matches(labels.Set(p.Labels)):
			p.record(c.Check, p.missingAllowList(c.Check, c.port))
		}
	}
	strict := p.missingMutualTLS(p.unrelated(), func(uint16) bool { return false })
	if ports, c := f.linkerdAnnotation(p, foreign.LinkerdIdentityAnnotation); ports != "" {
		c.Name = mutualTLSCheck
		p.record(c, strict)
	}
	policy, c := f.linkerdAnnotation(p, foreign.LinkerdPolicyAnnotation)
	if policy == "" {
		policy = f.linkerd.DefaultPolicy
		c = Check{Origin: foreign.Origin{Product: foreign.Linkerd, Key: f.linkerd.Source}, Path: "data.values"}
	}
	c.Name = "default policy " + policy
	switch {
	case isOpen(policy):
	case slices.Contains([]string{"all-authenticated", "cluster-authenticated", "cluster-unauthenticated"}, policy):
		p.record(c, strict)
	default:
		p.record(c, p.missingIsolation(c))
	}
}

// linkerdAnnotation returns an annotation of a pod or else of its namespace, and an unnamed check for it. Linkerd
// copies the annotations of a namespace to its pods.
func (f *finder) linkerdAnnotation(p meshedPod, name string) (value string, c Check) {
	c.Origin = foreign.Origin{Product: foreign.Linkerd, Key: object.Key{Kind: object.Namespace, Name: p.Namespace}}
	c.Path = "metadata.annotations[" + name + "]"
	if o := f.Objects[c.Origin.Key]; o != nil {
		value = o.GetAnnotations()[name]
	}
	if own := p.Annotations[name]; own != "" && own != value {
		return own, Check{Origin: foreign.Origin{Product: foreign.Linkerd, Key: p.Owner}}
	}
	return value, c
}
