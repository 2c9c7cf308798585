package compare

import (
	"crypto/sha256"
	"crypto/x509"
	"fmt"
	"net/url"
	"strconv"
	"strings"
	"time"
)

// Texts that stand for a value.
const (
	absent = "(absent)"
	hidden = "(value not shown)"
)

// property names one compared part of a response.
type property struct {
	kind Kind
	name string
}

func (p property) String() string { return printable(strings.TrimSpace(string(p.kind) + " " + p.name)) }

// value is the normalized value of a property. The zero value means that the response lacks the property.
type value struct {
	compared string
	shown    string // empty only in the zero value
	mayVary  bool   // a new value for each request is no reason for doubt
}

func (v value) equal(other value) bool {
	return v.compared == other.compared && (v.shown == "") == (other.shown == "")
}

type properties map[property]value

func public(text string) value {
	if text == "" {
		return value{shown: "(empty)"}
	}
	return value{compared: text, shown: redact(text)}
}

func private(text string) value { return value{compared: text, shown: hidden, mayVary: true} }

func statusProperties(base *url.URL, r Response) properties {
	return properties{{kind: Status}: {compared: strconv.Itoa(r.Status), shown: r.summary(base)}}
}

func clientCertificateProperties(r Response) properties {
	if !r.CertificateRequested {
		return nil
	}
	return properties{{Certificate, "of the client"}: public("requested")}
}

// chainProperties needs at least one certificate.
func chainProperties(host string, chain []*x509.Certificate) properties {
	out, leaf := properties{}, chain[0]
	if leaf.VerifyHostname(host) != nil { // each proxy has its own fallback certificate, and clients reject both
		out[property{kind: Certificate}] = public("not valid for the host")
		return out
	}
	out[property{kind: Certificate}] = certificateValue(leaf)
	for n, issuer := range chain[1:] {
		out[property{Certificate, fmt.Sprintf("%d of the chain", n+2)}] = certificateValue(issuer)
	}
	return out
}

func certificateValue(c *x509.Certificate) value {
	sum := sha256.Sum256(c.Raw)
	shown := fmt.Sprintf("SHA-256 %x, issued by %q, expires %s", sum[:8], c.Issuer, c.NotAfter.UTC().Format(time.DateOnly))
	return value{compared: string(sum[:]), shown: printable(shown)}
}

// addRedirect adds each query parameter separately, so that a random state does not hide another client_id.
func (ps properties) addRedirect(target url.URL) {
	parameters, err := url.ParseQuery(target.RawQuery)
	if err != nil {
		ps[property{kind: Redirect}] = public(target.String())
		return
	}
	for name, values := range parameters {
		v := private(fmt.Sprintf("%q", values))
		if strings.HasPrefix(values[0], "http://") || strings.HasPrefix(values[0], "https://") {
			v.shown = redact(values[0])
		}
		if !parameterName.MatchString(name) || values[0] == "" { // the name itself can be a token
			continue
		}
		ps[property{Redirect, "parameter " + name}] = v
		delete(parameters, name)
	}
	target.RawQuery = parameters.Encode()
	ps[property{kind: Redirect}] = public(sessionInPath.ReplaceAllString(target.String(), "${1}*"))
}
