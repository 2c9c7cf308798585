package linkerd

import (
	"cmp"
	"encoding/json"
	"reflect"
	"slices"

	"k8s.io/apimachinery/pkg/util/intstr"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/migrate"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/podlabel"
	"aether.io/aether/internal/routing/foreign"
	"aether.io/aether/internal/routing/key"
)

type serverSpec struct {
	PodSelector      *configv1.PodSelector `json:"podSelector"`
	ExternalSelector json.RawMessage       `json:"externalWorkloadSelector" unsupported:"Aether's mesh has no workloads outside Kubernetes"`
	Port             intstr.IntOrString    `json:"port"`
	ProxyProtocol    string                `json:"proxyProtocol"`
	AccessPolicy     string                `json:"accessPolicy"`
}

// server is a port of some pods.
type server struct {
	*migrate.Subject
	serverSpec
	pods   []*pod
	port   int32 // The port is 0 if the Server is not converted.
	unused bool  // It names its port, and selects no workload of its namespace.
	routes []*route
	grants []grant
}

func (c *converter) readServers() {
	for _, subject := range c.Subjects(kindServer) {
		s := &server{Subject: subject}
		c.servers = append(c.servers, s)
		s.Decode(&s.serverSpec)
		switch {
		case s.ExternalSelector != nil:
		case foreign.IsLinkerdPort(s.Port):
			s.Info("spec.port", "belongs to Linkerd's proxy, and needs no replacement")
		case s.PodSelector == nil:
			s.Fallback(migrate.DenyCalls(s.Key.Namespace, configv1.PodSelector{}))
			s.Close("spec.podSelector", "is required")
		default:
			s.pods = c.selectPods(s.Key.Namespace, *s.PodSelector)
			s.unused = c.isUnused(s)
			s.resolvePort()
		}
	}
}

// isRuntimeLabel reports whether a mesh or Kubernetes adds a label to a pod, so that its template lacks it.
func isRuntimeLabel(name string) bool {
	return foreign.IsInjectedLabel(name) || podlabel.IsGenerated(name)
}

// isUnused reports whether the input shows that a Server with a named port selects no pod.
func (c *converter) isUnused(s *server) bool {
	if s.Port.StrVal == "" || len(s.pods) > 0 {
		return false
	}
	selected := migrate.SelectedLabels(migrate.DenyCalls(s.Key.Namespace, *s.PodSelector))
	hasWorkloads := slices.ContainsFunc(c.pods, func(p *pod) bool { return p.Key.Namespace == s.Key.Namespace })
	return hasWorkloads && !slices.ContainsFunc(selected, isRuntimeLabel)
}

// resolvePort sets the port's number, and the denial for the case that the Server cannot be converted.
func (s *server) resolvePort() {
	numbers := []int32{s.Port.IntVal}
	for _, p := range s.pods {
		numbers = append(numbers, p.namedPorts[s.Port.StrVal]...)
	}
	slices.Sort(numbers)
	numbers = slices.DeleteFunc(slices.Compact(numbers), func(n int32) bool { return n == 0 })
	s.Fallback(migrate.DenyCalls(s.Key.Namespace, *s.PodSelector, numbers...))
	usesOtherName := func(p *pod) bool {
		return s.Port.StrVal != "" && slices.Contains(p.ports, numbers[0]) && p.namedPorts[s.Port.StrVal] == nil
	}
	switch {
	case s.unused:
	case len(numbers) == 0:
		s.Close("spec.port", "no selected pod in the input has a port named %q; add the workload, or use the number", s.Port.StrVal)
	case len(numbers) > 1 || slices.ContainsFunc(s.pods, usesOtherName):
		s.Close("spec.port", "the selected pods disagree on the number of port %q; create one Server for each number", s.Port.StrVal)
	default:
		s.port = numbers[0]
	}
}

func (s *server) selectsAny(pods []*pod) bool {
	return slices.ContainsFunc(s.pods, func(p *pod) bool { return slices.Contains(pods, p) })
}

// denyLaterPods protects the pods that an unused Server may select later, for which the number of its port is unknown.
func (s *server) denyLaterPods() {
	policy := migrate.DenyCalls(s.Key.Namespace, *s.PodSelector)
	s.Add(object.AccessPolicy, key.NameOf(s.Key), policy)
	s.Differs("spec.port", "no pod in the input is selected, so port %q has no number and the policy denies all calls to later pods; if such a pod exists or is planned, add its workload and convert again", s.Port.StrVal)
	for _, g := range s.grants {
		g.Differs("", "allows no calls to later pods of %s, which selects no pod in the input", s.Key)
	}
}

func (c *converter) convertServer(s *server) {
	if s.unused {
		s.denyLaterPods()
		return
	}
	if s.port == 0 {
		return
	}
	policy := &configv1.AccessPolicy{Spec: configv1.AccessPolicySpec{PodSelector: *s.PodSelector}}
	s.Add(object.AccessPolicy, key.NameOf(s.Key), policy)
	for _, other := range c.servers {
		sameSelector := other.Key.Namespace == s.Key.Namespace && reflect.DeepEqual(other.PodSelector, s.PodSelector)
		if other != s && other.port == s.port && (sameSelector || other.selectsAny(s.pods)) {
			s.Close("spec", "%s selects the same port of the same pods; remove one of them", other.Key)
		}
	}
	if s.ProxyProtocol != "" && s.ProxyProtocol != "unknown" {
		s.Info("spec.proxyProtocol", "Aether takes the protocol from the Service's port")
	}
	for _, p := range s.pods {
		p.noteProbes(s.Subject, "spec.port", s.port)
		if s.Port.StrVal != "" && p.namedPorts[s.Port.StrVal] == nil && p.levelOf(s.port) != allClients {
			s.Differs("spec.port", widens+"the rules also apply to port %d of selected pods that have no port named %q", s.port, s.Port.StrVal)
		}
	}
	byDefault := readLevel(s.Subject, "spec.accessPolicy", cmp.Or(s.AccessPolicy, "deny"))
	s.grants = append(s.grants, grant{Subject: s.Subject, clients: c.clientsOf(byDefault)})
	s.addRules(policy)
	c.openOtherPorts(s.Subject, policy)
	if policy.Spec.Rules == nil && policy.Spec.PlaintextPorts != nil { // Such a policy does not isolate its pods.
		isolation := &configv1.AccessPolicy{Spec: configv1.AccessPolicySpec{PodSelector: *s.PodSelector}}
		s.Add(object.AccessPolicy, key.Name{Namespace: s.Key.Namespace, Name: s.Key.Name + "-isolation"}, isolation)
	}
}

func (s *server) addRules(policy *configv1.AccessPolicy) {
	spec := &policy.Spec
	var open networks
	for _, g := range s.grants {
		if len(g.meshed)+len(g.plaintext) == 0 {
			continue
		}
		requests, all := s.requests(g)
		if len(g.meshed) > 0 && (all || len(requests) > 0) {
			spec.Rules = append(spec.Rules, configv1.AccessPolicyRule{Action: configv1.AccessAllow, From: g.meshed, Ports: []int32{s.port}, HTTP: requests})
		}
		if all {
			open = append(open, g.plaintext...)
		} else if len(g.plaintext) > 0 {
			g.Differs("", plaintextRefused, s.port)
		}
	}
	switch {
	case len(open) == 0:
	case slices.ContainsFunc(spec.Rules, func(r configv1.AccessPolicyRule) bool { return r.HTTP != nil }):
		s.Differs("", plaintextRefused, s.port)
	default:
		spec.PlaintextPorts = append(spec.PlaintextPorts, open.entry(s.port))
	}
}

const plaintextRefused = "port %d refuses callers outside the mesh, except the kubelet's probes, because it has rules for requests"
