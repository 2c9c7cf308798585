package failure

import (
	"strings"

	"aether.io/aether/internal/envoy/firewall"
)

func (q inquiry) byFirewall() Explanation {
	details, found := strings.CutPrefix(q.reason.Details, firewall.DetailsPrefix)
	result, rule, _ := strings.Cut(strings.TrimSuffix(details, "}"), "{")
	switch {
	case !found:
		return Explanation{}
	case firewall.Result(result) == firewall.Overloaded:
		return certain(FirewallOverloaded, "the firewall has no capacity to inspect the request").
			withFix("add proxies or CPUs, lower bodyLimitKiB in the InspectionPolicy, or add a rate limit")
	case rule == "":
		return certain(FirewallDenied, "the request's body did not reach the firewall in time").withFix("for a streamed request, set bodyLimitKiB to 0 in the InspectionPolicy")
	}
	return certain(FirewallDenied, "firewall rule %s rejects the request", rule).
		withFix("if the request is legitimate, add the rule to excludedRules in the route's InspectionPolicy; aetherctl tap lists all rules that match")
}
