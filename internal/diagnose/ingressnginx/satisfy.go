package ingressnginx

import "strconv"

// globalAlternative reports satisfy: any beside the global external check. That check becomes a policy of the Gateway,
// which the checks of an Ingress cannot stand in for.
func (x *ingressCheck) globalAlternative() {
	satisfy, field := x.annotation("satisfy")
	own, _ := x.annotation("auth-url")
	text, _ := x.annotation("enable-global-auth")
	global, err := strconv.ParseBool(text)
	if satisfy == "any" && own == "" && x.c.data["global-auth-url"] != "" && (global || err != nil) {
		x.report(Differs, field, "a request must pass global-auth-url as well as a check of the Ingress; repeat the global check in the annotation auth-url")
	}
}
