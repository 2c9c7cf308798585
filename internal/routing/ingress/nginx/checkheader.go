package nginx

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/envoy/auth"
	"aether.io/aether/internal/routing/report"
)

// The limits of external.setHeaders in an AuthPolicy.
const (
	maxCheckHeaders = 32
	maxCheckValue   = 4096 // bytes
)

// sentHeaders holds the values that every external check already has.
var sentHeaders = map[string][]string{
	"x-forwarded-method": {"$request_method"}, "x-original-method": {"$request_method"},
	"x-forwarded-host": {"$host", "$http_host", "$best_http_host"}, "x-forwarded-proto": {"$scheme", "$pass_access_scheme"},
	"x-forwarded-uri": {"$request_uri"}, "x-original-uri": {"$request_uri"}, "x-auth-request-redirect": {"$request_uri"},
	"x-original-url": {"$scheme://$http_host$request_uri", "$scheme://$host$request_uri"},
	"x-real-ip":      {"$remote_addr"}, "x-forwarded-for": {"$remote_addr", "$proxy_add_x_forwarded_for"},
	"content-length": {""}, "connection": {""},
}

// controllerHeaders lists the headers of a check for which a snippet adds a second line to that of ingress-nginx.
var controllerHeaders = strings.Fields("x-auth-request-redirect x-forwarded-for x-original-method x-original-url x-real-ip x-request-id x-sent-from")

// checkVariables holds the variables that have another name in an AuthPolicy.
var checkVariables = map[string]string{ //nolint:gosec // pass_port is not a password
	"best_http_host": "${http_host}", "pass_access_scheme": "${scheme}", "pass_port": "${http_x_forwarded_port}",
	"req_id": "${http_x_request_id}", "request_id": "${http_x_request_id}",
	"proxy_add_x_forwarded_for": "${http_x_forwarded_for}", "full_x_forwarded_for": "${http_x_forwarded_for}",
	"http_x_forwarded_for": "${http_x_original_forwarded_for}", "http_x_forwarded_host": "${http_x_original_forwarded_host}",
}

// readCheckHeaders adds the headers of auth-request-redirect and auth-snippet to an external check.
func (r *reader) readCheckHeaders(check *configv1.ExternalAuth) {
	if text := r.text("auth-request-redirect"); text != "" {
		if err := setCheckHeader(check, "x-auth-request-redirect", text); err != nil {
			r.differs("auth-request-redirect", "the header X-Auth-Request-Redirect holds the request's path, because %v", err)
		}
	}
	const name = "auth-snippet"
	directives, err := parseSnippet(r.text(name), false)
	if err != nil {
		r.deny(name, "%v", err)
	}
	for _, d := range directives {
		switch {
		case d.Directive == "proxy_set_header":
			r.readCheckHeader(check, d.Line, d.Args)
		case isHarmless(d.Directive):
			r.report(report.ReasonSettingIgnored, name, "line %d: %s has no effect", d.Line, d.Directive)
		case aboutFailures.MatchString(d.Directive):
			r.differs(name, "line %d: %s is not supported, and checks are sent without it", d.Line, d.Directive)
		default:
			r.deny(name, "line %d: only proxy_set_header is supported", d.Line)
		}
	}
}

// readCheckHeader reads a proxy_set_header directive of auth-snippet.
func (r *reader) readCheckHeader(check *configv1.ExternalAuth, line int, args []string) {
	name, text := strings.ToLower(args[0]), unescape.Replace(args[1])
	if slices.Contains(controllerHeaders, name) && !slices.Contains(sentHeaders[name], text) {
		// Services differ in the line that they read, so neither value alone is safe.
		r.deny("auth-snippet", "line %d: ingress-nginx sets %s too, and a check cannot have two values", line, name)
		return
	}
	if err := setCheckHeader(check, name, text); err != nil {
		r.deny("auth-snippet", "line %d: %v", line, err)
	}
}

func setCheckHeader(check *configv1.ExternalAuth, name, text string) error {
	h := configv1.ExternalAuthHeader{Name: configv1.AuthHeaderName(name)}
	h.Value = variableSyntax.ReplaceAllStringFunc(text, func(variable string) string {
		return cmp.Or(checkVariables[variableName(variable)], strings.ToLower(variable))
	})
	switch err := auth.ValidateHeader(name, h.Value); {
	case slices.Contains(sentHeaders[name], text):
	case err != nil:
		return err
	case slices.ContainsFunc(check.SetHeaders, func(o configv1.ExternalAuthHeader) bool { return o.Name == h.Name }):
		return fmt.Errorf("the header %s is set twice", name)
	case len(check.SetHeaders) == maxCheckHeaders || len(h.Value) > maxCheckValue:
		return fmt.Errorf("a check can have %d further headers of up to %d bytes", maxCheckHeaders, maxCheckValue)
	default:
		check.SetHeaders = append(check.SetHeaders, h)
	}
	return nil
}

// AddControllerHeaders gives the check of an AuthPolicy the headers that the check of an Ingress has without a setting.
func AddControllerHeaders(check *configv1.ExternalAuth) {
	defaultCheckHeader(check, "x-scheme", "$scheme")
	defaultCheckHeader(check, "x-sent-from", auth.SentFrom)
}

// defaultCheckHeader sets a header of a check, unless a snippet has set it.
func defaultCheckHeader(check *configv1.ExternalAuth, name, text string) {
	h := configv1.ExternalAuthHeader{Name: configv1.AuthHeaderName(name), Value: text}
	if !slices.ContainsFunc(check.SetHeaders, func(o configv1.ExternalAuthHeader) bool { return o.Name == h.Name }) {
		check.SetHeaders = append(slices.Clip(check.SetHeaders), h)
	}
}
