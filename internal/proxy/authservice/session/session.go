package session

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"aether.io/aether/internal/envoy/auth"
)

// A session has the cookies <prefix>session-<tag of the domain>-<index>. Their joined values are
// <tag of the logout path>.<sealed session> and a final dot, so that a leftover cookie is not read.
const (
	// Browsers store 4,096 bytes for the name and value of a cookie, and Envoy accepts 60 KiB of headers.
	chunkSize = 3900
	maxChunks = 8

	// idleLifetime is how long after its expiry a session can be refreshed.
	idleLifetime = 7 * 24 * time.Hour
	// retryWindow is how long a client may wait for the session that another proxy has refreshed.
	retryWindow = 5 * time.Second
)

// Session holds the tokens of a user. The ID token was verified when it arrived.
type Session struct {
	Expiry                             time.Time // when the session needs a refresh
	IDToken, AccessToken, RefreshToken string
	UserInfo                           string // further claims as a JSON object, or ""
}

func (j *Jar) chunkName(index int) string {
	return fmt.Sprintf("%s%s-%s-%d", j.login.CookiePrefix, auth.SessionCookie, tag(j.domain), index)
}

func (j *Jar) sessionPurpose() string { return "session " + cmp.Or(j.domain, "host "+j.host) }

// Session returns the request's session, which may need a refresh.
func (j *Jar) Session() (Session, bool) {
	var joined strings.Builder
	for i := range maxChunks {
		joined.WriteString(j.cookies[j.chunkName(i)])
	}
	_, rest, _ := strings.Cut(joined.String(), ".")
	sealed, _, _ := strings.Cut(rest, ".")
	data, authentic := j.open(j.sessionPurpose(), sealed)
	if !authentic {
		return Session{}, false
	}
	s, err := decode(data)
	return s, err == nil && time.Since(s.Expiry) < idleLifetime
}

// Save replaces the session.
func (j *Jar) Save(s Session) error {
	data, err := encode(s)
	if err != nil {
		return fmt.Errorf("encode the session: %w", err)
	}
	rest := tag(j.login.LogoutPath) + "." + j.seal(j.sessionPurpose(), data) + "."
	if len(rest) > maxChunks*chunkSize {
		return fmt.Errorf("the tokens need %d bytes of cookies, but the limit is %d; request fewer claims", len(rest), maxChunks*chunkSize)
	}
	for i := range maxChunks {
		name, size := j.chunkName(i), min(len(rest), chunkSize)
		if size > 0 {
			j.set(name, rest[:size], j.domain, time.Until(s.Expiry)+idleLifetime)
		} else if j.cookies[name] != "" {
			j.remove(name, j.domain)
		}
		rest = rest[size:]
	}
	return nil
}

// Clear deletes the cookies of this login, and of the other logins that have the same logout path.
func (j *Jar) Clear() {
	ended := map[string]bool{j.login.CookiePrefix: true}
	prefix := func(name string) string { return name[:min(len(name), len(j.login.CookiePrefix))] }
	for name, value := range j.cookies {
		if strings.HasPrefix(value, tag(j.login.LogoutPath)+".") {
			ended[prefix(name)] = true
		}
	}
	for _, name := range slices.Sorted(maps.Keys(j.cookies)) {
		if ended[prefix(name)] {
			j.remove(name, j.domainOf(name))
		}
	}
}

// domainOf returns the domain for which a cookie was set, or "" for the host alone. Browsers do not send it.
func (j *Jar) domainOf(name string) string {
	domain := j.host
	for domain != "" && !strings.Contains(name, auth.SessionCookie+"-"+tag(domain)) {
		_, domain, _ = strings.Cut(domain, ".")
	}
	return domain
}

// MayRetry reports whether the client should repeat its request, because the provider has refused to refresh a
// session. It allows that for a few seconds after the first refusal.
func (j *Jar) MayRetry(s Session) bool {
	name, which := j.login.CookiePrefix+"retry", tag(s.RefreshToken)+"-"
	deadline, began := strings.CutPrefix(j.cookies[name], which)
	if !began {
		j.set(name, which+strconv.FormatInt(time.Now().Add(retryWindow).Unix(), 10), "", time.Hour)
		return true
	}
	seconds, err := strconv.ParseInt(deadline, 10, 64)
	return err == nil && time.Now().Unix() < seconds
}

// RecordFailure notes that the provider was unavailable for the refresh of a session, and returns when that first
// happened. A client that forges the time only gets to the login sooner.
func (j *Jar) RecordFailure(s Session) (first time.Time) {
	name, which := j.login.CookiePrefix+"failed", fmt.Sprint(s.Expiry.Unix(), "-")
	text, recorded := strings.CutPrefix(j.cookies[name], which)
	seconds, err := strconv.ParseInt(text, 10, 64)
	if !recorded || err != nil {
		seconds = time.Now().Unix()
		j.set(name, which+strconv.FormatInt(seconds, 10), "", idleLifetime)
	}
	return time.Unix(seconds, 0)
}
