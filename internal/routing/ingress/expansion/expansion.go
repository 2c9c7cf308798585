// Package expansion defines what an Ingress expands into, whatever its dialect: ordered rules with their policies,
// and the TLS settings of its hosts. Package route compiles the result like the rules of any other route.
package expansion

import (
	"cmp"

	networkingv1 "k8s.io/api/networking/v1"

	configv1 "aether.io/aether/api/config/v1"
	trafficv1 "aether.io/aether/api/config/v1/traffic"
	"aether.io/aether/internal/envoy/hcm"
	"aether.io/aether/internal/envoy/route"
	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/httprule"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/routepolicy"
)

// Class is an IngressClass of this controller, with its parameters.
type Class struct {
	Name       string
	Parameters key.Name
	Spec       configv1.IngressParametersSpec
	Invalid    string // why the parameters are unusable; Spec is then zero
	// Ungranted means that the default backend lacks its ReferenceGrant.
	Ungranted bool
}

// Gateway returns the Gateway that serves the class.
func (c *Class) Gateway() key.Name {
	return key.Name{Namespace: c.Parameters.Namespace, Name: string(c.Spec.GatewayRef.Name)}
}

// Expander expands one Ingress.
type Expander interface {
	// Hosts returns the hosts of the Ingress.
	Hosts() []Host
	// Rules returns the rules of one of those hosts. Rules of equal rank apply in their order.
	Rules(Site) []Rule
	// Findings returns what the Ingress and the earlier calls have to report. The reasons are those of package report.
	Findings() []condition.Problem
}

// Host is a host that an Ingress serves.
type Host struct {
	Name  string // exact, "*.x" for one label, or "*" for the rules without a host
	Field string
	// Final keeps the host's unmatched requests from reaching broader hosts.
	Final bool
	TLS   TLS
}

// TLS holds the settings for the TLS connections of a host. The zero value leaves them to the listener. For each of
// the three settings, the oldest Ingress that has it decides.
type TLS struct {
	// Declared means that the Ingress decides the certificate, even if none of Secrets is usable.
	Declared bool
	Secrets  []Secret // the first usable one applies

	Clients     Clients
	Passthrough Backend // zero unless a backend terminates TLS
}

// Secret is a candidate for the certificate of a host.
type Secret struct {
	Name   key.Name
	Field  string
	Listed bool // the entry lists the host, so a problem with the Secret is reported
	// AnyName serves the certificate even if it is for other names.
	AnyName bool
}

// Clients makes the handshake ask for a certificate. It accepts any result, and the rules decide.
type Clients struct {
	CA       key.Name // a Secret; zero if no certificate is requested
	MaxDepth uint32
	Label    string // the value of [hcm.ClientsHeader] on such connections
	Headers  []hcm.CertificateHeader
	Field    string
}

// Site is a host on one listener.
type Site struct {
	Host   string
	Secure bool // the listener's protocol is HTTPS
	// Offloaded means that the listener's protocol is HTTP, but that a load balancer has ended TLS for all its requests.
	Offloaded bool
	Forwarded bool // trusted proxies or a PROXY header supply the forwarding headers
	// ReplaceHost means that X-Forwarded-Host is the request's host after routing.
	ReplaceHost bool
	// Portable prefers rules that the Gateway API can express. It omits the dialect's default request headers.
	Portable bool
}

// Env gives a dialect access to other objects.
type Env struct {
	// Exists reports whether a Service exists.
	Exists func(key.Name) bool
	// Headers returns the entries of a ConfigMap, or why they are unusable as headers. The map must not be changed.
	Headers func(key.Name) (map[string]string, error)
	// MatchesClientAddress means that a rule can have a condition on [hcm.ClientAddressHeader].
	MatchesClientAddress bool
	// Serves reports whether a backend exists and has endpoints.
	Serves func(Backend) bool
	// HasTLSPolicy reports whether a BackendTLSPolicy applies to a backend.
	HasTLSPolicy func(Backend) bool
	// Port returns the number of a backend's port, or a problem if there is no such port.
	Port func(Backend) (int32, condition.Problem)
	// CAProblem returns why the CA certificates of a Secret are unusable, or "".
	CAProblem func(key.Name) string
	// ResponseHeadersKiB returns the Gateway's limit for the headers of a response.
	ResponseHeadersKiB func() uint32
	// RequestBuffer returns the size of the largest request body that the Gateway buffers, in bytes.
	RequestBuffer func() uint64
}

// Backend is a Service port.
type Backend struct {
	Service  key.Name
	Port     int32 // if it is 0 and PortName is empty, the Service's first port
	PortName string
	// OrTarget also selects a port by its targetPort. The first port that matches in either way applies.
	// The proxy then also connects to the targetPort of an ExternalName Service.
	OrTarget  bool
	ClusterIP bool // prefer the Service's cluster IP to its endpoints
	Weight    uint32
	Field     string // its field in the Ingress, or empty if another object names it
	// Ungranted marks the default backend of a class without its ReferenceGrant. It has no usable port.
	Ungranted bool
}

// BackendOf returns the Service of a backend field, or false for a resource backend.
func BackendOf(namespace string, b *networkingv1.IngressBackend, field string) (Backend, bool) {
	if b == nil || b.Service == nil {
		return Backend{}, false
	}
	s := b.Service
	return Backend{Service: key.Name{Namespace: namespace, Name: s.Name}, Port: s.Port.Number, PortName: s.Port.Name, Weight: 1, Field: field + ".service"}, true
}

// DefaultBackend returns the default backend of a class, or false if it has none.
func (c *Class) DefaultBackend() (Backend, bool) {
	b := c.Spec.DefaultBackend
	if b == nil {
		return Backend{}, false
	}
	service := key.Name{Namespace: cmp.Or(string(b.Namespace), c.Parameters.Namespace), Name: string(b.Name)}
	return Backend{Service: service, Port: b.Port, Weight: 1, Ungranted: c.Ungranted}, true
}

// Rule is one match and its action. A rule without backends, a redirect or a response answers 503.
type Rule struct {
	// Name is the rule's origin in logs: "R.P" for spec.rules[R].http.paths[P], or one of the constants below.
	Name string

	Path     route.PathMatch
	Patterns []Pattern
	Headers  []route.HeaderMatch
	// Rank orders the rule among all those of its host. It is that of an equivalent HTTPRoute match.
	Rank httprule.Rank

	route.Filters
	Direct   *route.Direct
	Backends []Backend
	HTTP2    bool // the backends need HTTP/2
	Unlogged bool // access logs omit the requests
	Upstream Upstream

	Policies
}

// Names of the rules that come from no path of the Ingress.
const (
	DefaultRule = "default" // takes the requests that nothing else matches, whatever the hostnames of other routes
	ServerRule  = "server"  // comes from a setting for the whole host
	AliasRule   = "www"     // redirects to another host
)

// Pattern is a further condition on the decoded path.
type Pattern struct {
	Regex  string // must match the whole path
	Invert bool
}

// Policies holds the policies of a rule, without their targets. They are immutable, and rules may share them.
type Policies struct {
	Owner    key.Name // the Ingress whose settings these are; its namespace has the Secrets
	Auth     *configv1.AuthPolicySpec
	Firewall *configv1.Firewall
	Traffic  *trafficv1.TrafficPolicySpec
	// Variant distinguishes the external checks that one Ingress has on different hosts.
	Variant string
	// AnswersFirst lets a redirect or an empty response skip an inherited external check. See [routepolicy.Site].
	AnswersFirst bool
	// Public keeps the rule from inheriting authentication and external checks. Address lists and binding policies
	// still apply.
	Public  bool
	Options routepolicy.Options
	// Fields maps the JSON name of a setting to the field of the Ingress that it comes from.
	Fields map[string]string
}
