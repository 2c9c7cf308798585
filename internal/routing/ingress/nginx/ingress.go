// Package nginx implements the dialect IngressNginx. It holds all that Aether knows about nginx and ingress-nginx.
//
// [Read] converts the annotations and snippets of one Ingress into settings and a program. [Merge] combines the
// Ingresses of a host into a [Server]. The expander then follows the program for each location, along every
// outcome of its conditions, and returns a rule for each. Nothing from a snippet runs on a request (ADR 0079).
package nginx

import (
	"slices"
	"strings"

	networkingv1 "k8s.io/api/networking/v1"
	"k8s.io/utils/ptr"

	configv1 "aether.io/aether/api/config/v1"
	trafficv1 "aether.io/aether/api/config/v1/traffic"
	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/hostname"
	"aether.io/aether/internal/routing/ingress/expansion"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/report"
)

// Ingress is an Ingress with its annotations read. It is immutable, and can be compared with reflect.DeepEqual.
type Ingress struct {
	object   *networkingv1.Ingress
	class    *expansion.Class
	findings []remark
	// denied makes all paths answer 503. blocked also distrusts their regular expressions.
	denied, blocked bool

	// Settings for the Ingress's own paths.
	regex        bool
	rewrite      *statement // rewrite-target, without its pattern
	target       string     // the text of rewrite-target
	prefixHeader string
	relative     bool // redirects to a path have no scheme and host
	ownHost      bool // upstream-vhost decides the Host, even behind a proxy
	unlogged     bool
	toHTTPS      httpsRedirect
	snippet      *block // configuration-snippet, then the class's snippet and the redirect annotations
	access       []accessRule
	auth         *authentication
	identity     map[string]string // see [reader.identityVariables]
	cors         *cors
	edits        edits
	upstream     upstream
	clusterIP    bool
	traffic      *trafficv1.TrafficPolicySpec // without body, error pages and rewrites
	maxBody      uint64
	streams      bool // request bodies are not buffered
	errorCodes   []int32
	intercepts   bool
	headersFrom  string // the ConfigMap of custom-headers
	denials      *block // see [leadingDenials]
	enclosing    enclosing
	canary       *canary

	firewall, classFirewall *configv1.Firewall

	passwordNamespace string // that of auth-secret, if it is another

	host *hostSettings // nil if there are none
}

// hostSettings holds the annotations that concern a whole host.
type hostSettings struct {
	snippet     *block
	appRoot     string
	clients     *clients
	verifyOff   *verifyOff
	passthrough bool
	aliases     []string
	www         bool
}

// Read reads an Ingress. If blocked is not zero, it is the reason why all paths must answer 503.
func Read(o *networkingv1.Ingress, class *expansion.Class, blocked condition.Problem) *Ingress {
	r := newReader(o, class)
	in := r.in
	in.clusterIP = r.serviceUpstream()
	in.canary = r.canary() // first, because it takes any denial for an invalid canary
	r.dropForbidden()
	r.checkInspection()
	if in.canary != nil {
		r.ignoreOnCanary()
		in.denied = in.denied || !blocked.IsZero()
		return in
	}
	r.readPaths()
	r.readAccess()
	r.readFirewall()
	r.readTraffic()
	in.intercepts, in.headersFrom = r.intercepts(), r.headersFrom()
	r.checkSignInPages()
	r.readHost()
	r.checkAnnotations()
	if !blocked.IsZero() {
		in.denied, in.blocked = true, true
		in.findings = append(in.findings, remark{Problem: blocked})
		if in.host != nil && in.host.snippet != nil { // it may have protected the paths of other Ingresses
			in.host.snippet = &block{unsupported: true}
		}
	}
	return in
}

func (in *Ingress) name() key.Name {
	return key.Name{Namespace: in.object.Namespace, Name: in.object.Name}
}

func (in *Ingress) settings() hostSettings { return ptr.Deref(in.host, hostSettings{}) }

// Hosts returns the hosts to whose servers the Ingress contributes.
func (in *Ingress) Hosts() []string {
	var hosts []string
	for _, r := range in.object.Spec.Rules {
		hosts = append(hosts, expansion.HostName(r.Host))
	}
	if len(hosts) == 0 && in.object.Spec.DefaultBackend != nil {
		return []string{hostname.Any}
	}
	slices.Sort(hosts)
	return slices.Compact(hosts)
}

// Tuning returns the TrafficPolicy settings that select clusters, or nil.
func (in *Ingress) Tuning() *trafficv1.TrafficPolicySpec { return in.traffic }

// Unread returns findings for the annotations of ingress-nginx on an Ingress of another dialect. Those that restrict
// access have the reason UnsupportedSetting.
func Unread(o *networkingv1.Ingress, class *expansion.Class) (findings []condition.Problem) {
	const fix = "set dialect: IngressNginx in IngressParameters %s, or remove the annotation"
	r := newReader(o, class)
	for _, name := range key.Sorted(r.values, strings.Compare) {
		p := condition.Problemf(report.ReasonBehaviorDiffers, "the dialect Standard ignores annotations; "+fix, class.Parameters)
		switch restricts, known := r.restricts(name); {
		case restricts:
			p = condition.Problemf(report.ReasonUnsupportedSetting, "the annotation can restrict access, but the dialect Standard has no annotations, so all paths answer 503; "+fix, class.Parameters)
		case !known:
			continue
		}
		findings = append(findings, p.At("%s", r.field(name)))
	}
	return findings
}

// restricts reports whether ignoring an annotation could admit more requests, and whether that has any effect.
func (r *reader) restricts(name string) (restricts, matters bool) {
	switch name {
	case "whitelist-source-range", "allowlist-source-range":
		rules := r.ranges(name, true)
		open := len(rules) == 0 && !r.in.denied || allowsAll(append(rules, accessRule{all: true}))
		return !open, !open
	case "configuration-snippet", "server-snippet":
		b := r.snippet(name, r.text(name), name == "server-snippet")
		return b.restricts(), b != nil
	case "auth-tls-verify-client", "enable-modsecurity", "enable-owasp-core-rules":
		return !slices.Contains([]string{"", "off", "false"}, strings.ToLower(r.text(name))), true
	}
	guards := []string{"auth-type", "auth-secret", "auth-url", "auth-tls-secret", "denylist-source-range", "modsecurity-snippet"}
	return slices.Contains(guards, name) && r.text(name) != "", true
}

// Secrets returns the Secrets that the annotations of an Ingress may name, under any prefix.
func Secrets(o *networkingv1.Ingress) (names []key.Name) {
	for name, value := range o.Annotations {
		if strings.HasSuffix(name, "/auth-secret") || strings.HasSuffix(name, "/auth-tls-secret") || strings.HasSuffix(name, "/proxy-ssl-secret") {
			if n, valid := parseReference(o.Namespace, strings.TrimSpace(value)); valid {
				names = append(names, n)
			}
		}
	}
	slices.SortFunc(names, key.Name.Compare)
	return names
}
