package meshcheck

import (
	"cmp"
	"fmt"
	"net/url"
	"slices"
	"strconv"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/diagnose/analyze/code"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/podpolicy"
)

// readsRequests reports whether a rule makes the mesh parse its ports as HTTP.
func readsRequests(r configv1.AccessPolicyRule) bool {
	return len(r.HTTP)+len(r.GRPC) > 0 || r.JWT != nil || r.NotJWT != nil || r.Action == configv1.AccessExternal
}

// lintCheckServers reports the issuers and authorization services that no EgressPolicy of the pods allows. It takes
// only https URLs without a Service to be outside the cluster.
func (x *checker) lintCheckServers(k object.Key, p podpolicy.Policy, spec configv1.AccessPolicySpec) {
	lint := func(path string, text configv1.AuthURL, service string) {
		u, err := url.Parse(string(text))
		if err != nil || u.Scheme != "https" || service != "" {
			return
		}
		if name := x.denyingEgress(k.Namespace, p, u); name != "" {
			x.report(k, code.AccessCheckBlocked, path, "the agent connects to %s as the pod, but EgressPolicy %s may select the same pods and does not allow that; add the hostname there", u.Host, name)
		}
	}
	for i, issuer := range cmp.Or(spec.JWT, &configv1.AccessJWT{}).Providers {
		if remote := issuer.Keys.Remote; issuer.Keys.Inline == "" {
			lint(fmt.Sprintf("spec.jwt.providers[%d]", i), cmp.Or(remote.URL, issuer.DiscoveryURL, configv1.AuthURL(issuer.Issuer)), cmp.Or(remote.BackendRef.Name, issuer.BackendRef.Name))
		}
	}
	if spec.External != nil {
		lint("spec.external.url", spec.External.URL, spec.External.BackendRef.Name)
	}
}

// denyingEgress names an EgressPolicy that may select the pods of p, unless such a policy may allow an https URL.
func (x *checker) denyingEgress(namespace string, p podpolicy.Policy, u *url.URL) (name string) {
	port, _ := strconv.Atoi(cmp.Or(u.Port(), "443")) // a URL's port has only digits
	mayAllow := func(d mesh.Outside) bool {
		return d.Matches(u.Hostname(), uint32(port)) || !d.IsName() && (d.Port == 0 || d.Port == uint32(port))
	}
	for _, egress := range x.Policies(object.EgressPolicy, namespace) {
		switch {
		case !mayOverlap(p.Selector, egress.Selector):
		case slices.ContainsFunc(egress.Outside, mayAllow):
			return ""
		default:
			name = cmp.Or(name, egress.Name)
		}
	}
	return name
}
