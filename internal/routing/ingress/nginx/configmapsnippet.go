package nginx

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	crossplane "github.com/nginxinc/nginx-go-crossplane"

	"aether.io/aether/internal/envoy/check"
	"aether.io/aether/internal/routing/httprule"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/report"
)

// quote returns an argument of a directive.
func quote(text string) string {
	return `"` + strings.NewReplacer(`\`, `\\`, `"`, `\"`, "\n", `\n`, "\r", `\r`).Replace(text) + `"`
}

// directiveText formats a parsed directive that has no block.
func directiveText(d *crossplane.Directive) string {
	words := []string{d.Directive}
	for _, arg := range d.Args {
		words = append(words, quote(unescape.Replace(arg)))
	}
	return strings.Join(words, " ") + ";"
}

// enclose moves the directives of the common snippet from an index on into a block.
func (r *configReader) enclose(name string, first int) {
	if lines := r.snippet[first:]; len(lines) > 0 {
		r.snippet = append(r.snippet[:first], name+" {\n  "+strings.Join(lines, "\n  ")+"\n}")
	}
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

const missingHeaders = "the proxy's own answers outside the paths of an Ingress, such as the 404 for an unknown host, can lack the headers"

func (r *configReader) headers() {
	r.allowedHeaders()
	first := len(r.snippet)
	for _, name := range r.list("hide-headers") {
		if httprule.Manages(strings.ToLower(name), false) {
			r.report(report.ReasonSettingIgnored, "hide-headers", "the proxy manages the header %s itself", name)
		} else {
			r.add("hide-headers", "proxy_hide_header "+quote(name)+";")
		}
	}
	firstAdded := len(r.snippet)
	r.headersFrom("add-headers", r.differs, func(name, value string) string { return "more_set_headers " + quote(name+": "+value) + ";" })
	if len(r.snippet) > firstAdded {
		r.differs("add-headers", missingHeaders)
	}
	r.enclose("http", first)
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

// serverSnippet converts the key server-snippet, unless it decides which requests reach a backend.
func (r *configReader) serverSnippet() {
	const name = "server-snippet"
	text := r.text(name)
	if text == "" || strings.EqualFold(text, "false") {
		return
	}
	in := r.try(name, map[string]string{name: text})
	if in == nil {
		return
	}
	if b := in.settings().snippet; b.restricts() || len(b.statements) > 0 {
		r.unsupported(name, "only directives that change responses are converted; move the others to the key location-snippet, or to annotations")
		return
	}
	directives, _ := parseSnippet(text, true) // it has been read
	first := len(r.snippet)
	for _, d := range directives {
		if slices.Contains(inheritedDirectives, d.Directive) {
			r.snippet = append(r.snippet, directiveText(d))
		}
	}
	if len(r.snippet) > first {
		r.differs(name, missingHeaders)
	}
	r.enclose("server", first)
}
