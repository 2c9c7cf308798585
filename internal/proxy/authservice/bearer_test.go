package authservice

import (
	"encoding/base64"
	"net/http"
	"testing"

	"aether.io/aether/internal/envoy/auth"
)

// The bearer has no keys, so each request must be denied before its signature is read.
func TestATokenInTheQueryMustBeTheOnlyOne(t *testing.T) {
	b := &bearer{Token: &auth.Token{Providers: []auth.Provider{{Issuer: "query", InQuery: true}, {Issuer: "header"}}}}
	token := "e30." + base64.RawURLEncoding.EncodeToString([]byte(`{"iss": "header"}`)) + ".x"
	for name, c := range map[string]struct {
		query, authorization string
		want                 int
	}{
		"twice":              {"access_token=a&access_token=b", "", http.StatusForbidden},
		"after a semicolon":  {"access_token=a;access_token=b", "", http.StatusForbidden},
		"an escaped name":    {"access_token=a&access%5Ftoken=b", "", http.StatusForbidden},
		"a malformed value":  {"access_token=%zz&access_token=b", "", http.StatusForbidden},
		"also in the header": {"access_token=a", "Bearer b", http.StatusForbidden},
		"of another issuer":  {"access_token=" + token, "", http.StatusUnauthorized},
	} {
		r := requestFor("/?" + c.query)
		r.header.Set(auth.Authorization, c.authorization)
		if a := b.check(t.Context(), r); a.allowed || a.status != c.want {
			t.Errorf("%s: got allowed=%t and %d, want %d", name, a.allowed, a.status, c.want)
		}
	}
}
