// Package key defines the keys of ports, route tables, hosts and clusters in the routing graph, and
// their Envoy resource names. The names derive from object names, so they are stable and easy to
// recognize in config dumps, metrics and access logs.
package key

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"aether.io/aether/internal/model/clustername"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/scope"
)

// Name is the namespace and name of an object whose kind is known from context.
type Name struct{ Namespace, Name string }

// NameOf returns the name in an object's key. It is the inverse of [Name.Object].
func NameOf(k object.Key) Name { return Name{Namespace: k.Namespace, Name: k.Name} }

// Resolve resolves a reference with an optional namespace, which defaults to own.
func Resolve[N, M ~string](own string, other *N, named M) Name {
	if other != nil && *other != "" {
		own = string(*other)
	}
	return Name{own, string(named)}
}

// String returns namespace/name.
func (n Name) String() string { return n.Namespace + "/" + n.Name }

// ParseName parses namespace/name and reports whether it is well formed.
func ParseName(s string) (Name, bool) {
	namespace, name, is := strings.Cut(s, "/")
	return Name{Namespace: namespace, Name: name}, is && namespace != "" && name != "" && !strings.Contains(name, "/")
}

// Object returns the key of the object with this name and the given kind.
func (n Name) Object(k object.Kind) object.Key {
	return object.Key{Kind: k, Namespace: n.Namespace, Name: n.Name}
}

// Compare orders by namespace, then name.
func (n Name) Compare(o Name) int {
	return cmp.Or(cmp.Compare(n.Namespace, o.Namespace), cmp.Compare(n.Name, o.Name))
}

// Port is one port of a Gateway. It corresponds to one Envoy listener.
type Port struct {
	Gateway Name
	Port    uint32 // as written in the Gateway spec
	UDP     bool   // TCP and UDP ports with the same number are independent
}

// String returns the Envoy listener name: <namespace>/<gateway>/<port>, then /udp for a UDP port.
func (p Port) String() string {
	if p.UDP {
		return fmt.Sprintf("%s/%d/udp", p.Gateway, p.Port)
	}
	return fmt.Sprintf("%s/%d", p.Gateway, p.Port)
}

// WithUDP returns the UDP port with the same number.
func (p Port) WithUDP() Port { return Port{Gateway: p.Gateway, Port: p.Port, UDP: true} }

// Parent identifies a Gateway, ListenerSet or Service that routes attach to.
type Parent struct {
	Kind object.Kind
	Name
}

// Section is one listener of a Gateway or a ListenerSet.
type Section struct {
	Parent
	Section string
}

// Table identifies a route table. The HTTP listeners of a port share one; each HTTPS or TLS listener
// has its own. The table of a TLS, TCP or UDP listener assigns each host to one route.
type Table struct {
	Port
	Name string // <namespace>/<gateway>/<port>, or for HTTPS …/<section>, or …/<namespace>/<listenerset>/<section>
}

// NewTable returns the route table of a listener. set is zero for a Gateway's own listeners. A numeric
// HTTPS listener name gets a leading dot, so that it cannot collide with an HTTP port's table.
func NewTable(p Port, set Name, section string, secure bool) Table {
	switch {
	case !secure:
		return Table{p, p.String()}
	case set != Name{}:
		return Table{p, p.Gateway.String() + "/" + set.String() + "/" + section}
	case strings.Trim(section, "0123456789") == "":
		section = "." + section
	}
	return Table{p, p.Gateway.String() + "/" + section}
}

// Secure reports whether the table belongs to an HTTPS or TLS listener.
func (t Table) Secure() bool { return t.Name != t.Port.String() }

// Host is one host of one table: exact, "*.x" or "*", in lower case.
type Host struct {
	Table Table
	Host  string
}

// Compare orders by table, then host.
func (h Host) Compare(o Host) int {
	return cmp.Or(cmp.Compare(h.Table.Name, o.Table.Name), cmp.Compare(h.Host, o.Host))
}

// Service identifies a cluster: a Service port and the options for connecting to it.
type Service struct {
	Service Name
	Port    uint32
	Gateway Name // the Gateway whose client certificate or settings apply; zero if the cluster is shared
	HTTP2   bool // use HTTP/2 although the port's appProtocol does not select it
	// RouteRetry selects a cluster without the default retry policy, for routes with a retry backoff.
	RouteRetry bool
	// Lookup selects the cluster of an ExternalName Service for requests that the proxy originates.
	Lookup bool
	// Unverified selects TLS that accepts any certificate, for a port without a BackendTLSPolicy.
	Unverified bool
	// Policy is the policy whose cluster settings apply, or zero.
	Policy object.Key
	// Merged has ~<namespace>/<name> for each policy that supplies the settings which Policy lacks.
	Merged string
	// Suffix holds the connection settings that the route itself selects.
	Suffix clustername.Suffix

	Traffic Traffic
}

// Traffic is the kind of traffic that a route sends to a Service port.
type Traffic uint8

// The kinds of traffic.
const (
	Requests  Traffic = iota // HTTP requests
	Stream                   // the bytes of a TCP connection, as the client sent them
	Decrypted                // the bytes within a terminated TLS connection, which a BackendTLSPolicy encrypts again
	Datagrams                // UDP datagrams
)

// UsesBackendTLS reports whether a BackendTLSPolicy applies to the traffic.
func (t Traffic) UsesBackendTLS() bool { return t == Requests || t == Decrypted }

// Cluster returns the Envoy cluster name.
func (s Service) Cluster() string {
	transports := [...]clustername.Transport{
		Requests: clustername.HTTP, Stream: clustername.TCP, Decrypted: clustername.TLS, Datagrams: clustername.UDP,
	}
	name := clustername.Name{
		Namespace: s.Service.Namespace, Service: s.Service.Name, Port: s.Port, Transport: transports[s.Traffic],
		HTTP2: s.HTTP2, Unverified: s.Unverified, Lookup: s.Lookup, Retry: s.RouteRetry, Suffix: s.Suffix,
	}
	if s.Gateway != (Name{}) {
		name.Gateway = s.Gateway.String()
	}
	if s.Policy != (object.Key{}) {
		name.Policies = s.Policy.Namespace + "/" + s.Policy.Name + s.Merged
	}
	return name.String()
}

// WithPolicies selects the cluster settings of one or more policies of a kind, in order of precedence.
func (s Service) WithPolicies(policies []object.Key) Service {
	s.Policy, s.Merged = policies[0], ""
	for _, k := range policies[1:] {
		s.Merged += clustername.PolicySeparator + k.Namespace + "/" + k.Name
	}
	return s
}

// Policies returns the argument of [Service.WithPolicies]. Policy must be set.
func (s Service) Policies() []object.Key {
	list := []object.Key{s.Policy}
	for _, text := range strings.Split(s.Merged, clustername.PolicySeparator)[1:] {
		namespace, name, _ := strings.Cut(text, "/")
		list = append(list, object.Key{Kind: s.Policy.Kind, Namespace: namespace, Name: name})
	}
	return list
}

// Base returns the Service port and its traffic, without the options that cannot affect its validity.
func (s Service) Base() Service {
	kept := clustername.Options{TLS: s.Suffix.Options().TLS}
	return Service{Service: s.Service, Port: s.Port, Traffic: s.Traffic, Unverified: s.Unverified, Suffix: kept.Suffix()}
}

// Compare orders by the cluster's name.
func (s Service) Compare(o Service) int { return cmp.Compare(s.Cluster(), o.Cluster()) }

// Scoped qualifies a key with the scope of the proxies that receive it.
type Scoped[K comparable] struct {
	Scope scope.Scope
	Of    K
}

// Sorted returns the keys of m, sorted by compare.
func Sorted[K comparable, V any](m map[K]V, compare func(a, b K) int) []K {
	keys := make([]K, 0, len(m))
	for k := range m {
		keys = append(keys, k)
	}
	slices.SortFunc(keys, compare)
	return keys
}

// Oldest returns the name with the earliest creation time, breaking ties by namespace and name. It
// returns the zero Name for an empty map.
func Oldest(created map[Name]int64) Name {
	var first Name
	for i, n := range Sorted(created, Name.Compare) {
		if i == 0 || created[n] < created[first] {
			first = n
		}
	}
	return first
}
