package ingressnginx

import (
	"regexp"
	"strings"
)

// checkedReturn matches a return with a body or an error status. Unlike a redirect, it follows the Gateway's checks.
var checkedReturn = regexp.MustCompile(`(?m)(?:^|[;{}])\s*return\s+["']?(?:[45]\d\d|30[04-69]|2\d\d["']?\s+["']?[^\s;"']|2\d\d["']?\s+["']\s)`)

// globalCheck reports the settings that work differently once global-auth-url is a policy of the Gateway.
func (x *ingressCheck) globalCheck() {
	if x.c.data["global-auth-url"] == "" {
		return
	}
	for _, name := range []string{"configuration-snippet", "server-snippet"} {
		if snippet, field := x.annotation(name); checkedReturn.MatchString(snippet) {
			x.report(Differs, field, "a request must pass global-auth-url before a return with a body or an error status; serve public content from a Service, with enable-global-auth: false")
		}
	}
	secret, _ := x.annotation("auth-tls-secret")
	if mode, field := x.annotation("auth-tls-verify-client"); secret != "" && strings.EqualFold(mode, "off") {
		x.report(Differs, field, "the check of global-auth-url gets the client's own ssl-client-* headers; if the service reads them, repeat the check in the annotation auth-url")
	}
}
