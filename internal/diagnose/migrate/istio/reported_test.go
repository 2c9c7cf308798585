package istio_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// The result may allow a call that Istio denies only if the report names that case on the responsible object and field.
// This file removes the reported conditions from an installation. Istio must then allow the call.

// excuse holds a call and the installation without the conditions that are reported for it.
type excuse struct {
	installation
	call
	report     converted
	cases      []string // These findings were used.
	eitherPath bool     // The report says that calls to the Service and to the pod are decided alike.
}

func (e *excuse) useFinding(subject, field, text string) bool {
	for line := range strings.Lines(e.report.text) {
		if strings.HasPrefix(line, "# warning: "+subject) && strings.Contains(line, field+": allows more than Istio: ") && strings.Contains(line, text) {
			e.cases = append(e.cases, text)
			return true
		}
	}
	return false
}

func subjectOf(kind string, w workload, i int) string {
	return fmt.Sprintf("%s/%s/p%d:", kind, w.namespace, i)
}

// without returns a rule that has no condition on an attribute.
func (r rule) without(name string) rule {
	r.When = slices.DeleteFunc(slices.Clone(r.When), func(w condition) bool { return w.Key == name })
	r.From = slices.Clone(r.From)
	for i, entry := range r.From {
		source := maps.Clone(entry["source"])
		delete(source, name)
		r.From[i] = map[string]fields{"source": source}
	}
	return r
}

// relaxRule returns false for a denial that is reported as weaker.
func (e *excuse) relaxRule(subject, field, action string, r rule) (rule, bool) {
	for _, c := range []struct {
		applies         bool
		text, attribute string
	}{
		{len(e.roles) > 1, "repeated header", "request.headers[x-role]"},
		{slices.Equal(e.roles, []string{""}), "empty header", "request.headers[x-role]"},
		{e.claims != nil && e.claims["sub"] == nil, "without the claim sub", "requestPrincipals"},
		{e.claims != nil && e.boolean, "as a boolean", "request.auth.claims[verified]"},
		{slices.Contains(e.claims["scp"], "read write"), "one of its words", "request.auth.claims[scp]"},
	} {
		switch reported := c.applies && e.useFinding(subject, field, c.text); {
		case reported && action == "ALLOW":
			r = r.without(c.attribute)
		case reported:
			return r, false
		}
	}
	return r, true
}

func (e *excuse) relaxAuthorizations() {
	otherPath := "to a pod IP"
	if e.servicePort != 0 {
		otherPath = "deny their waypoint"
	}
	e.authorizations = slices.Clone(e.authorizations)
	for i, a := range e.authorizations {
		if !a.selects(e.to) {
			continue
		}
		subject := subjectOf("AuthorizationPolicy", a.workload, i)
		e.authorizations[i].rules = nil
		for j, r := range a.rules {
			relaxed, kept := e.relaxRule(subject, fmt.Sprintf("spec.rules[%d]", j), a.action, r)
			if kept {
				e.authorizations[i].rules = append(e.authorizations[i].rules, relaxed)
			}
		}
		e.eitherPath = e.eitherPath || e.useFinding(subject, "spec.rules", otherPath)
	}
}

// dropToken removes a token that is reported as unverified.
func (e *excuse) dropToken() {
	for i, r := range e.issuers {
		subject := subjectOf("RequestAuthentication", r.workload, i)
		ignored := r.reads(e.call) && (e.place == inQuery && e.useFinding(subject, "spec.jwtRules[0]", "query parameter") ||
			e.place == inLaterCookie && !e.trusts(e.call) && e.useFinding(subject, "spec.jwtRules[0]", "another cookie") ||
			e.port == undeclaredPort && e.useFinding(subject, "spec.jwtRules", "only on the ports"))
		if ignored {
			e.claims = nil
		}
	}
}

func (e *excuse) restoreIdentity() {
	e.disabledForCart = e.disabledForCart && !e.useFinding("DestinationRule/shop/cart:", "spec.trafficPolicy.tls", "despite DISABLE")
	e.jobOptsOut = e.jobOptsOut && !e.useFinding("Pod/ops/job:", "", "opt out")
	reported := e.sidecar != nil && e.useFinding("Sidecar/"+e.sidecar.namespace+"/default:", "spec.egress", "unlisted Services")
	if reported {
		e.sidecar = nil
	}
}

// warnsOfLaterPod reports whether the pod is not in the input, and one of its policies warns of such pods.
func (e *excuse) warnsOfLaterPod() (found bool) {
	if e.to.labels["later"] == "" {
		return false
	}
	check := func(kind string, w workload, i int) {
		found = found || w.selects(e.to) && e.useFinding(subjectOf(kind, w, i), "spec", "a later pod")
	}
	for i, a := range e.authorizations {
		check("AuthorizationPolicy", a.workload, i)
	}
	for i, r := range e.issuers {
		check("RequestAuthentication", r.workload, i)
	}
	for i, p := range e.peers {
		check("PeerAuthentication", p.workload, i)
	}
	return found
}

// explain returns the findings that account for a call that only Aether allows, or nil.
func (report converted) explain(in installation, c call) []string {
	e := &excuse{installation: in, call: c, report: report}
	e.dropToken()
	e.restoreIdentity()
	e.relaxAuthorizations()
	other := e.call
	other.servicePort = 80 - other.servicePort
	explained := e.allows(e.call) || e.eitherPath && e.allows(other) || e.warnsOfLaterPod()
	if !explained {
		return nil
	}
	return e.cases
}
