package console

import (
	"crypto/subtle"
	"net"
	"net/http"
	"net/netip"
	"strings"
	"sync/atomic"
)

// contentPolicy allows only the console's own files, and no way for a script to turn text into markup.
const contentPolicy = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; form-action 'self'; " +
	"base-uri 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'; trusted-types 'none'"

// guard keeps other users of the machine and other web sites out. The token is the first segment of each path,
// because a browser would send a cookie to every port of the host.
type guard struct {
	token  string
	ticket string // exchanged for the token once
	used   atomic.Bool
}

// protect passes the requests that have the token to next, without that segment.
func (g *guard) protect(next http.Handler) http.Handler {
	next = http.StripPrefix("/"+g.token, next)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		for name, value := range map[string]string{
			"Content-Security-Policy": contentPolicy, "X-Content-Type-Options": "nosniff", "Referrer-Policy": "no-referrer", "Cache-Control": "no-store",
			"Cross-Origin-Opener-Policy": "same-origin", "Cross-Origin-Resource-Policy": "same-origin",
		} {
			w.Header().Set(name, value)
		}
		first, _, hasPage := strings.Cut(strings.TrimPrefix(r.URL.Path, "/"), "/")
		switch origin := r.Header.Get("Origin"); {
		case !isLoopback(r.Host): // another site's name may resolve to this address
			http.Error(w, "The console answers only at localhost or a loopback address.", http.StatusForbidden)
		case origin != "" && origin != "http://"+r.Host:
			http.Error(w, "The console does not answer requests from other sites.", http.StatusForbidden)
		case equal(first, g.token) && hasPage:
			next.ServeHTTP(w, r)
		case equal(first, g.token), equal(first, g.ticket) && !g.used.Swap(true):
			http.Redirect(w, r, "/"+g.token+"/", http.StatusSeeOther)
		default:
			http.Error(w, `Open the address that "aetherctl console" has printed. It changes on each start.`, http.StatusForbidden)
		}
	})
}

func equal(given, secret string) bool {
	return subtle.ConstantTimeCompare([]byte(given), []byte(secret)) == 1
}

// isLoopback accepts any port, because an SSH tunnel may change it.
func isLoopback(authority string) bool {
	host, _, err := net.SplitHostPort(authority)
	if err != nil {
		host = strings.Trim(authority, "[]")
	}
	address, _ := netip.ParseAddr(host) // the zero value is not a loopback address
	return strings.EqualFold(host, "localhost") || address.IsLoopback()
}
