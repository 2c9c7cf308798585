// Package session keeps the state of logins in browsers, encrypted, so that every proxy can continue what another
// has begun. It reads and writes cookies and the parameter state, and does no I/O.
package session

import (
	"crypto/cipher"
	"crypto/hkdf"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"fmt"
	"net/http"
	"strings"
	"time"

	"golang.org/x/crypto/chacha20poly1305"

	"aether.io/aether/internal/envoy/auth"
)

// Codec holds the key of one login.
type Codec struct {
	login *auth.Login
	aead  cipher.AEAD
}

// NewCodec returns the Codec of a login. It cannot read what was written for another issuer or client.
func NewCodec(l *auth.Login) (*Codec, error) {
	key, err := hkdf.Expand(sha256.New, l.CookieKey, fmt.Sprintf("session/v1 %q %q", l.Issuer, l.ClientID), chacha20poly1305.KeySize)
	if err != nil {
		return nil, fmt.Errorf("derive the session key: %w", err)
	}
	// Any client can cause encryptions, so the random nonces must be longer than those of AES-GCM.
	aead, err := chacha20poly1305.NewX(key)
	return &Codec{login: l, aead: aead}, err
}

// seal encrypts a value that can be opened only for the same purpose.
func (c *Codec) seal(purpose string, value []byte) string {
	nonce := make([]byte, chacha20poly1305.NonceSizeX)
	_, _ = rand.Read(nonce) // never fails
	return base64.RawURLEncoding.EncodeToString(c.aead.Seal(nonce, nonce, value, []byte(purpose)))
}

func (c *Codec) open(purpose, sealed string) ([]byte, bool) {
	data, err := base64.RawURLEncoding.DecodeString(sealed)
	if err != nil || len(data) < chacha20poly1305.NonceSizeX {
		return nil, false
	}
	value, err := c.aead.Open(nil, data[:chacha20poly1305.NonceSizeX], data[chacha20poly1305.NonceSizeX:], []byte(purpose))
	return value, err == nil
}

// Jar holds the cookies of one request, and collects the changes for its response.
type Jar struct {
	*Codec
	host    string
	domain  string            // the login's cookie domain, if it covers the host
	cookies map[string]string // those of all logins
	changes []string
}

// Jar reads the Cookie headers of a request for a host. It splits them exactly as Envoy's cache of decisions does.
func (c *Codec) Jar(host string, lines []string) *Jar {
	j := &Jar{Codec: c, host: host, cookies: map[string]string{}}
	if domain := c.login.CookieDomain; domain != "" && strings.HasSuffix("."+host, "."+domain) {
		j.domain = domain
	}
	for pair := range strings.SplitSeq(strings.Join(lines, ";"), ";") {
		if name, value, _ := strings.Cut(strings.TrimLeft(pair, " \t"), "="); strings.HasPrefix(name, "aether-") {
			j.cookies[name] = value
		}
	}
	return j
}

// Changes returns the values for Set-Cookie headers.
func (j *Jar) Changes() []string { return j.changes }

// set sets a cookie. Other sites may link to the application, so it cannot be Strict.
func (j *Jar) set(name, value, domain string, age time.Duration) {
	cookie := http.Cookie{
		Name: name, Value: value, Domain: domain, Path: "/", MaxAge: int(age.Seconds()),
		Secure: true, HttpOnly: true, SameSite: http.SameSiteLaxMode,
	}
	if text := cookie.String(); text != "" { // the client may have sent an invalid name
		j.changes = append(j.changes, text)
	}
}

func (j *Jar) remove(name, domain string) { j.set(name, "deleted", domain, -time.Second) }

// tag abbreviates a setting for use in a cookie.
func tag(setting string) string {
	sum := sha256.Sum256([]byte(setting))
	return hex.EncodeToString(sum[:3])
}
