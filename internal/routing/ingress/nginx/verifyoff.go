package nginx

import (
	"regexp"
	"strconv"
	"strings"

	"aether.io/aether/internal/routing/ingress/expansion"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/report"
)

// verifyOff holds the settings of a host with auth-tls-secret that asks for no client certificates. nginx treats
// each request as one without a certificate.
type verifyOff struct {
	ca                key.Name
	deniesAll         bool // auth-tls-match-cn does not match an empty subject
	passesCertificate bool
}

func (r *reader) verifyOff() *verifyOff {
	secret := r.text("auth-tls-secret")
	if secret == "" || !strings.EqualFold(r.text("auth-tls-verify-client"), "off") {
		return nil
	}
	regex := r.text("auth-tls-match-cn")
	matches, err := regexp.MatchString(regex, "")
	if err != nil {
		r.differs("auth-tls-match-cn", "%q is not a regular expression in the syntax of RE2, so all requests get 403", regex)
	}
	off := &verifyOff{deniesAll: !matches}
	off.passesCertificate, _ = strconv.ParseBool(r.text("auth-tls-pass-certificate-to-upstream")) // as in ingress-nginx
	off.ca, _ = parseReference(r.in.object.Namespace, secret)
	return off
}

// deniesAll reports whether a host needs a subject that no client can have.
func (s *Server) deniesAll() bool {
	return s.clients == nil && s.verifyOff != nil && s.verifyOff.deniesAll
}

// checkVerifyOff reports the cases in which auth-tls-verify-client: off has another result in ingress-nginx.
func (e *expander) checkVerifyOff(host string) {
	in, off := e.ingress, e.ingress.settings().verifyOff
	switch {
	case off == nil:
	case e.servers.Server(host).clients != nil:
		e.note(finding(report.ReasonBehaviorDiffers, in.field("auth-tls-verify-client"), 0, "host %s asks for client certificates, because another Ingress does", host))
	case off.ca.Namespace == in.object.Namespace && e.env.CAProblem(off.ca) != "":
		e.note(finding(report.ReasonBehaviorDiffers, in.field("auth-tls-secret"), 0,
			"Secret %s %s; ingress-nginx can deny requests for that reason, but Aether serves them", off.ca, e.env.CAProblem(off.ca)))
	}
}

// noCertificateHeaders returns the headers that replace a client's own claims about its certificate.
func (x *run) noCertificateHeaders() []header {
	off := x.server.verifyOff
	if off == nil || x.server.clients != nil {
		return nil
	}
	list := []header{{name: verifyHeader}, {name: subjectHeader}, {name: issuerHeader}}
	if x.site.Secure {
		list[0].value = "NONE"
	}
	if off.passesCertificate {
		list = append(list, header{name: certificateHeader})
	}
	return list
}

// checkWithoutCertificate gives the external check of a rule the same certificate headers as its backend.
func (x *run) checkWithoutCertificate(r *expansion.Rule) {
	if r.Auth == nil || r.Auth.External == nil {
		return
	}
	for _, h := range x.noCertificateHeaders() {
		defaultCheckHeader(r.Auth.External, h.name, h.value)
		r.Variant = x.site.Host
		if x.site.Secure {
			r.Variant += ":https"
		}
	}
}
