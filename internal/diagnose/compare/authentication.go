package compare

import (
	"net/url"
	"regexp"
	"slices"
	"strings"
)

// These expressions only rank a difference. A sign-in redirect that they miss is reported as another status or target.
var (
	signInWord      = regexp.MustCompile(`(?i)\b(?:log[-_]?[io]n|sign[-_]?in|o?auth2?|authorize|authenticate|oidc|saml2?|sso)\b`)
	signInParameter = regexp.MustCompile(`(?i)^(?:client_id|samlrequest|rd|next|continue|(?:redirect|return)_?(?:ur[il]|to)?)$`)
)

// lostAuthentication returns a difference if OLD restricted the request in every round, and NEW did not in some round.
func lostAuthentication(base *url.URL, rounds []Round) (Difference, bool) {
	alwaysDenied := !slices.ContainsFunc(rounds, func(r Round) bool { return !r.Old.denies(base) })
	alwaysAsked := !slices.ContainsFunc(rounds, func(r Round) bool { return !r.Old.CertificateRequested })
	for _, r := range rounds {
		d := Difference{Kind: Authentication, Old: r.Old.summary(base), New: r.New.summary(base)}
		switch {
		case alwaysAsked && r.New.Status != 0 && !r.New.CertificateRequested:
			d.Old += ", and asks for a client certificate"
			d.New += ", and asks for none"
			return d, true
		case alwaysDenied && r.New.admits(base):
			return d, true
		}
	}
	return Difference{}, false
}

// denies reports whether the server wants credentials or another client.
func (r Response) denies(base *url.URL) bool {
	switch r.Status {
	case 401, 403, 407:
		return true
	case 0, 400, 495, 496: // nginx completes the handshake, and then rejects the request
		return r.CertificateRequested
	}
	target := r.redirect(base)
	return target != nil && isSignIn(base, target)
}

// admits reports whether a backend may have served the request. A 404 counts, because backends answer so to example paths.
func (r Response) admits(base *url.URL) bool {
	if target := r.redirect(base); target != nil && isSamePage(base, target) {
		return false
	}
	return !r.failed() && r.Status != 429 && !r.denies(base)
}

func isSignIn(base, target *url.URL) bool {
	if isSamePage(base, target) {
		return false
	}
	for name := range target.Query() {
		if signInParameter.MatchString(name) {
			return true
		}
	}
	return signInWord.MatchString(target.Path) || target.Hostname() != base.Hostname() && signInWord.MatchString(target.Hostname())
}

// isSamePage reports whether a redirect changes only the scheme, the port, a leading www or a trailing slash.
func isSamePage(base, target *url.URL) bool {
	page := func(u *url.URL) string {
		return strings.TrimPrefix(u.Hostname(), "www.") + strings.TrimSuffix(u.Path, "/") + "?" + u.RawQuery
	}
	return page(base) == page(target)
}
