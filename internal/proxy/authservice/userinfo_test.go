package authservice

import (
	"encoding/base64"
	"strings"
	"testing"

	"aether.io/aether/internal/envoy/auth"
	"aether.io/aether/internal/proxy/authservice/session"
)

func TestMissingClaimsNameTheCause(t *testing.T) {
	const distributed = `{"_claim_names": {"groups": "src1"}}`
	l := &login{rules: claimRules{Claims: auth.Claims{Required: []auth.RequiredClaim{{Path: []string{"groups"}}}}}}
	for name, c := range map[string]struct {
		id, userInfo string
		cause        error
		want         string
	}{
		"not sent":                    {id: "{}", want: "check scopes"},
		"distributed in the ID token": {id: distributed, want: `"groups" as a distributed`},
		"distributed in UserInfo":     {id: "{}", userInfo: distributed, want: `"groups" as a distributed`},
		"UserInfo fails":              {id: "{}", cause: errUnavailable, want: "unavailable"},
	} {
		s := session.Session{IDToken: "." + base64.RawURLEncoding.EncodeToString([]byte(c.id)) + ".", UserInfo: c.userInfo}
		if err := l.checkComplete(s, c.cause); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: got %v, want %q", name, err, c.want)
		}
	}
}
