package session

import (
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"
)

const (
	// flowLifetime is how long a user may take to log in.
	flowLifetime = time.Hour
	// maxURI limits the path and query that a login returns to. Providers limit the parameter state, which holds them.
	maxURI = 2500
	// secretLength is the length of the text from crypto/rand.
	secretLength = 26
)

// The reasons why a flow cannot be resumed.
var (
	ErrState   = errors.New("the parameter state is invalid")
	ErrExpired = errors.New("the login took too long")
	ErrBrowser = errors.New("the browser did not return the cookie from the start of the login; it needs HTTPS, and cookies enabled")
)

// Flow is one passage of a browser through the provider.
type Flow struct {
	State, Nonce, Verifier string // for the provider; Verifier is that of PKCE
	URI                    string // the path and query to return to
}

func (j *Jar) flowCookie(secret string) string { return j.login.CookiePrefix + "login-" + tag(secret) }

// Begin starts a flow, and binds it to the browser with a secret in a cookie (RFC 6749, 10.12). Later flows reuse
// the cookie, so that abandoned ones leave nothing behind. Simultaneous first flows get a cookie each.
func (j *Jar) Begin(uri string) Flow {
	secret := rand.Text()[:secretLength]
	for name, value := range j.cookies {
		if len(value) == secretLength && !strings.Contains(value, " ") && name == j.flowCookie(value) {
			secret = value
		}
	}
	j.set(j.flowCookie(secret), secret, "", flowLifetime)
	if len(uri) > maxURI {
		if uri, _, _ = strings.Cut(uri, "?"); len(uri) > maxURI {
			uri = "/"
		}
	}
	plain := fmt.Appendf(nil, "%d %s %s", time.Now().Add(flowLifetime).Unix(), secret, uri)
	return newFlow(j.login.CookiePrefix+j.seal("state "+j.host, plain), secret, uri)
}

// Resume returns the flow that a callback belongs to. Its URI is set unless the error is ErrState.
func (j *Jar) Resume(state string) (Flow, error) {
	plain, authentic := j.open("state "+j.host, strings.TrimPrefix(state, j.login.CookiePrefix))
	fields := strings.SplitN(string(plain), " ", 3)
	expiry, err := strconv.ParseInt(fields[0], 10, 64)
	if !authentic || len(fields) != 3 || err != nil {
		return Flow{}, ErrState
	}
	secret, uri := fields[1], fields[2]
	switch {
	case time.Now().Unix() >= expiry:
		return Flow{URI: uri}, ErrExpired
	case !hmac.Equal([]byte(j.cookies[j.flowCookie(secret)]), []byte(secret)):
		return Flow{URI: uri}, ErrBrowser
	}
	return newFlow(state, secret, uri), nil
}

func newFlow(state, secret, uri string) Flow {
	derive := func(purpose string) string {
		mac := hmac.New(sha256.New, []byte(secret))
		mac.Write([]byte(purpose + " " + state))
		return base64.RawURLEncoding.EncodeToString(mac.Sum(nil))
	}
	return Flow{State: state, Nonce: derive("nonce"), Verifier: derive("verifier"), URI: uri}
}
