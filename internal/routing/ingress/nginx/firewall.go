package nginx

import (
	"strings"

	networkingv1 "k8s.io/api/networking/v1"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/routing/seclang"
)

// These annotations configure ModSecurity. The first two are also keys of the ConfigMap.
const (
	enableFirewall  = "enable-modsecurity"
	firewallSnippet = "modsecurity-snippet"
	enableCoreRules = "enable-owasp-core-rules"
)

// readFirewall converts the settings of ModSecurity. The class's defaults stand for nginx's http block, so an
// Ingress adds to their snippet and cannot unload their rules. ModSecurity only detects unless a snippet turns it on.
func (r *reader) readFirewall() {
	class := newReader(&networkingv1.Ingress{}, r.in.class)
	r.in.classFirewall = class.firewall(false)
	r.in.firewall = r.firewall(class.flag(enableCoreRules, false))
}

func (r *reader) firewall(inheritsRules bool) *configv1.Firewall {
	c := seclang.Config{Firewall: configv1.Firewall{Mode: configv1.FirewallAudit}}
	for _, snippet := range []string{r.in.class.Spec.DefaultAnnotations[firewallSnippet], r.values[firewallSnippet]} {
		if snippet == "" || canonical(strings.TrimSpace(snippet)) == "false" {
			continue
		}
		err := c.Read(snippet)
		if err != nil {
			r.deny(firewallSnippet, "%v", err)
			return nil
		}
	}
	enabled := r.flag(enableFirewall, false)
	hasRules := r.flag(enableCoreRules, false) || inheritsRules || c.CoreRules
	const needsBoth = "the firewall needs both " + enableFirewall + " and the OWASP Core Rule Set"
	switch {
	case c.Mode == configv1.FirewallDisabled, !enabled && r.text(enableFirewall) != "":
	case enabled && hasRules:
		r.differs(enableFirewall, "in mode %s, %s", c.Mode, seclang.Differences)
		return &c.Firewall
	case c.Mode == configv1.FirewallEnforce: // The Ingress may rely on a ConfigMap that was not converted.
		r.deny(firewallSnippet, "SecRuleEngine is On, but "+needsBoth)
	case enabled:
		r.differs(enableFirewall, "no request is inspected, because "+needsBoth)
	case hasRules:
		r.differs(enableCoreRules, "no request is inspected, because "+needsBoth)
	}
	return nil
}

// firewall returns the firewall of a location, or nil. Annotations do not reach the locations of a server snippet.
func (l *location) firewall() *configv1.Firewall {
	if l.kind == fromSnippet {
		return l.ingress.classFirewall
	}
	return l.ingress.firewall
}

// firewall converts the keys of ModSecurity into default annotations. ingress-nginx ignores them unless it is enabled.
func (r *configReader) firewall() {
	enabled := r.flag(enableFirewall, false)
	if !enabled {
		return
	}
	annotations := map[string]string{enableFirewall: "true"}
	hasRules := r.flag("enable-owasp-modsecurity-crs", false)
	if hasRules {
		annotations[enableCoreRules] = "true"
	}
	reportAt := enableFirewall
	if snippet := r.text(firewallSnippet); snippet != "" {
		annotations[firewallSnippet] = snippet
		reportAt = firewallSnippet
	}
	r.addDefaults(reportAt, annotations)
}
