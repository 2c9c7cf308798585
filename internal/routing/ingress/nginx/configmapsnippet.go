package nginx

import (
	"fmt"
	"regexp"
	"strings"

	"aether.io/aether/internal/envoy/check"
	"aether.io/aether/internal/routing/httprule"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/report"
)

// quote returns an argument of a directive.
func quote(text string) string {
	return `"` + strings.NewReplacer(`\`, `\\`, `"`, `\"`, "\n", `\n`, "\r", `\r`).Replace(text) + `"`
}

// add adds directives to the common snippet, if they are supported.
func (r *configReader) add(name, directives string) {
	if r.try(name, map[string]string{"configuration-snippet": directives}) != nil {
		r.snippet = append(r.snippet, directives)
	}
}

func (r *configReader) blocks() {
	r.Blocked = r.ranges("block-cidrs")
	r.block("block-user-agents", "$http_user_agent")
	r.block("block-referers", "$http_referer")
}

// block converts the entries of an nginx map: regular expressions after ~ or ~*, and else texts in any case.
func (r *configReader) block(name, variable string) {
	const maxLength = 1000
	var groups []string
	for _, item := range r.list(name) {
		item = strings.Trim(item, `"'`)
		regex := "(?i:^" + regexp.QuoteMeta(item) + "$)"
		if rest, is := strings.CutPrefix(item, "~*"); is {
			regex = "(?i:" + rest + ")"
		} else if rest, is := strings.CutPrefix(item, "~"); is {
			regex = "(?:" + rest + ")"
		}
		if last := len(groups) - 1; last >= 0 && len(groups[last])+len(regex) < maxLength && check.Regex(whole(groups[last]+"|"+regex, false)) == nil {
			groups[last] += "|" + regex
		} else {
			groups = append(groups, regex)
		}
	}
	for _, regex := range groups {
		r.add(name, fmt.Sprintf("if (%s ~ %s) { return 403; }", variable, quote(regex)))
	}
}

func (r *configReader) headers() {
	r.allowedHeaders()
	for _, name := range r.list("hide-headers") {
		if httprule.Manages(strings.ToLower(name), false) {
			r.report(report.ReasonSettingIgnored, "hide-headers", "the proxy manages the header %s itself", name)
		} else {
			r.add("hide-headers", "proxy_hide_header "+quote(name)+";")
		}
	}
	r.headersFrom("add-headers", r.differs, func(name, value string) string { return "more_set_headers " + quote(name+": "+value) + ";" })
	// A backend may trust a request header because the proxy replaces it.
	r.headersFrom("proxy-set-headers", r.unsupported, func(name, value string) string { return "proxy_set_header " + quote(name) + " " + quote(value) + ";" })
	if r.flag("proxy-add-original-uri-header", false) {
		r.add("proxy-add-original-uri-header", "proxy_set_header X-Original-URI $request_uri;")
	}
}

// headersFrom converts the headers in the ConfigMap that a key names.
func (r *configReader) headersFrom(name string, fail func(name, format string, args ...any), directive func(name, value string) string) {
	text := r.text(name)
	if text == "" {
		return
	}
	from, valid := key.ParseName(text)
	if !valid {
		fail(name, "%q is not the namespace and name of a ConfigMap", text)
		return
	}
	switch o, err := r.fetch(from); {
	case err != nil:
		fail(name, "ConfigMap %s cannot be read: %v", from, err)
	case o == nil:
		fail(name, "ConfigMap %s is not in the input", from)
	default:
		for _, header := range key.Sorted(o.Data, strings.Compare) {
			r.add(name, directive(header, o.Data[header]))
		}
	}
}

func (r *configReader) locationSnippet() {
	if text := r.text("location-snippet"); text != "" {
		r.add("location-snippet", text)
	}
}
