package nginx

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	networkingv1 "k8s.io/api/networking/v1"
	"k8s.io/utils/ptr"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/ingress/expansion"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/report"
)

// The ConfigMap keys that limit the annotations of Ingresses.
const (
	SnippetsKey       = "allow-snippet-annotations"
	RiskKey           = "annotations-risk-level"
	CrossNamespaceKey = "allow-cross-namespace-resources"
)

// The risks of ingress-nginx v1.15. Snippets are critical, and all other annotations have a low risk.
var (
	risks = []configv1.AnnotationRisk{configv1.AnnotationRiskLow, configv1.AnnotationRiskMedium, configv1.AnnotationRiskHigh, configv1.AnnotationRiskCritical}

	highRisk = strings.Fields(`auth-signin auth-tls-error-page auth-tls-match-cn auth-url mirror-host mirror-target
		modsecurity-transaction-id proxy-ssl-name server-alias upstream-hash-by`)
	mediumRisk = strings.Fields(`affinity-mode allowlist-source-range app-root auth-cache-duration auth-cache-key auth-proxy-set-headers
		auth-realm auth-request-redirect auth-response-headers auth-secret auth-signin-redirect-param auth-tls-secret auth-tls-verify-client
		canary-by-cookie canary-by-header canary-by-header-pattern canary-by-header-value cors-allow-headers cors-allow-methods
		cors-allow-origin cors-expose-headers custom-headers denylist-source-range fastcgi-index fastcgi-params-configmap force-ssl-redirect
		opentelemetry-operation-name permanent-redirect preserve-trailing-slash proxy-body-size proxy-cookie-domain proxy-cookie-path
		proxy-next-upstream proxy-redirect-from proxy-redirect-to proxy-ssl-ciphers proxy-ssl-secret rewrite-target session-cookie-domain
		session-cookie-expires session-cookie-max-age session-cookie-name session-cookie-path temporal-redirect whitelist-source-range
		x-forwarded-prefix`)
)

// SnippetAnnotations returns the names of the annotations that hold nginx directives.
func SnippetAnnotations() []string {
	return []string{"auth-snippet", "configuration-snippet", "modsecurity-snippet", "server-snippet", "stream-snippet"}
}

func riskOf(name string) configv1.AnnotationRisk {
	switch {
	case slices.Contains(SnippetAnnotations(), name):
		return configv1.AnnotationRiskCritical
	case slices.Contains(highRisk, name):
		return configv1.AnnotationRiskHigh
	case slices.Contains(mediumRisk, name):
		return configv1.AnnotationRiskMedium
	}
	return configv1.AnnotationRiskLow
}

// Exceeds reports whether a risk is above a limit. For both, the empty value stands for Critical.
func Exceeds(risk, limit configv1.AnnotationRisk) bool {
	const unset = configv1.AnnotationRiskCritical
	return slices.Index(risks, cmp.Or(risk, unset)) > slices.Index(risks, cmp.Or(limit, unset))
}

// tooRisky returns the first annotation above the class's limit, or "". As in ingress-nginx, an empty value counts.
func (r *reader) tooRisky() string {
	limit := r.in.class.Spec.MaxAnnotationRisk
	if limit == "" {
		return ""
	}
	for _, name := range key.Sorted(r.values, strings.Compare) {
		if Exceeds(riskOf(name), limit) {
			return name
		}
	}
	return ""
}

const riskMessage = "the annotation has the risk %s, which exceeds maxAnnotationRisk of IngressParameters %s"

// Rejection returns why a class does not serve an Ingress at all, or zero. An Ingress that restricts access answers
// 503 instead, because a broader path of another Ingress could otherwise take its requests.
func Rejection(o *networkingv1.Ingress, class *expansion.Class) condition.Problem {
	r := newReader(o, class)
	risky := r.tooRisky()
	if risky == "" {
		return condition.Problem{}
	}
	for _, name := range key.Sorted(r.values, strings.Compare) {
		if restricts, _ := r.restricts(name); restricts {
			return condition.Problem{}
		}
	}
	return condition.Problemf(gatewayv1.RouteReasonUnsupportedValue, "%s: "+riskMessage+"; remove it", r.field(risky), riskOf(risky), class.Parameters)
}

// dropForbidden removes the annotations that the class forbids.
func (r *reader) dropForbidden() {
	class, risky := r.in.class, r.tooRisky()
	if risky != "" {
		r.deny(risky, riskMessage, riskOf(risky), class.Parameters)
		delete(r.values, "server-alias")
	} else if ptr.Deref(class.Spec.AllowSnippets, true) {
		return
	}
	for _, name := range SnippetAnnotations() {
		if risky == "" && strings.TrimSpace(r.values[name]) != "" {
			r.report(report.ReasonSettingIgnored, name, "the snippet has no effect, because allowSnippets is false in IngressParameters %s", class.Parameters)
		}
		delete(r.values, name)
	}
}

// inspected matches the paths that fail the deep inspection of ingress-nginx.
var inspected = regexp.MustCompile(`(?s)(?:alias|root).*;|_by_lua|/var/run/secrets|/etc/(?:group|ingress-controller|nginx|passwd|shadow)`)

// checkInspection reports the paths for which ingress-nginx does not serve an Ingress.
func (r *reader) checkInspection() {
	for i, rule := range r.in.object.Spec.Rules {
		for j, path := range ptr.Deref(rule.HTTP, networkingv1.HTTPIngressRuleValue{}).Paths {
			if text := inspected.FindString(path.Path); text != "" {
				p := condition.Problemf(report.ReasonBehaviorDiffers, "the Ingress is served, although --deep-inspect makes ingress-nginx ignore it because of %q; delete it if it is unused", text)
				r.in.findings = append(r.in.findings, remark{Problem: p.At("spec.rules[%d].http.paths[%d].path", i, j)})
			}
		}
	}
}

// reference reads an annotation that names a Secret or a ConfigMap. If it returns false, all paths answer 503.
func (r *reader) reference(name string, kind object.Kind) (key.Name, bool) {
	text, own := r.text(name), r.in.object.Namespace
	switch n, valid := parseReference(own, text); {
	case !valid:
		r.deny(name, "%q must name a %s as NAME or NAMESPACE/NAME", text, kind)
	case n.Namespace != own && !r.in.class.Spec.AllowCrossNamespaceResources:
		r.deny(name, "%q must name a %s in namespace %s unless the IngressParameters have allowCrossNamespaceResources", text, kind, own)
	default:
		return n, true
	}
	return key.Name{}, false
}

// parseReference reads name or namespace/name.
func parseReference(namespace, text string) (key.Name, bool) {
	if strings.Contains(text, "/") {
		return key.ParseName(text)
	}
	return key.Name{Namespace: namespace, Name: text}, text != ""
}

// permissions converts the keys that limit annotations. An invalid value gives the strictest limit.
func (r *configReader) permissions() {
	r.Ingress.AllowCrossNamespaceResources = r.flag(CrossNamespaceKey, false)
	if _, exists := r.data[SnippetsKey]; exists && !r.flag(SnippetsKey, false) {
		r.Ingress.AllowSnippets = new(false)
	}
	text, exists := r.data[RiskKey]
	if !exists {
		return
	}
	i := slices.IndexFunc(risks, func(risk configv1.AnnotationRisk) bool { return strings.EqualFold(string(risk), text) })
	if i < 0 {
		r.report(report.ReasonSettingIgnored, RiskKey, "%q is not a risk, so the limit is Low, as in ingress-nginx", text)
	}
	r.Ingress.MaxAnnotationRisk = risks[max(i, 0)]
}
