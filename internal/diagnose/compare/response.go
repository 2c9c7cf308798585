package compare

import (
	"crypto/x509"
	"net/textproto"
	"net/url"
	"strconv"
	"strings"
)

// Response is the outcome of one request to one address.
type Response struct {
	Status   int    // 0 if no response arrived
	Failure  string // why no response arrived; it quotes nothing that the server sent
	Protocol string // such as HTTP/2.0
	Header   textproto.MIMEHeader
	Peer     string // the IP address and port that accepted the connection

	Certificates         []*x509.Certificate // the server's chain, leaf first
	CertificateRequested bool                // the server asked for a client certificate
}

// Round holds the responses of both addresses to one request.
type Round struct{ Old, New Response }

// Limited reports whether a limit on concurrent requests can explain a round: both addresses responded, and at least one
// with 503, as for an Ingress, or with 429, as for a route.
func (r Round) Limited() bool {
	rejects := func(r Response) bool { return r.Status == 429 || r.Status == 503 }
	return r.Old.Status != 0 && r.New.Status != 0 && (rejects(r.Old) || rejects(r.New))
}

// failed reports whether the response shows nothing about the configuration of the path.
func (r Response) failed() bool { return r.Status == 0 || r.Status >= 500 }

// redirect returns the absolute target of a redirect without a default port, or nil.
func (r Response) redirect(base *url.URL) *url.URL {
	location := r.Header.Get("Location")
	if r.Status/100 != 3 || location == "" {
		return nil
	}
	target, err := base.Parse(location)
	if err != nil {
		return nil
	}
	target.Host = strings.TrimSuffix(strings.ToLower(target.Host), ":"+DefaultPort(target.Scheme))
	if target.Path == "" {
		target.Path = "/"
	}
	return target
}

// summary returns the status with the target of a redirect, or else the failure.
func (r Response) summary(base *url.URL) string {
	if r.Status == 0 {
		return "no response (" + printable(r.Failure) + ")"
	}
	text := strconv.Itoa(r.Status)
	if target := r.redirect(base); target != nil {
		text += " to " + redact(target.String())
	}
	return text
}
