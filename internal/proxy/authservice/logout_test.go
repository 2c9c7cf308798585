package authservice

import (
	"testing"

	"aether.io/aether/internal/envoy/auth"
)

func TestOnlyCognitoGetsItsLogoutParameter(t *testing.T) {
	const after, cognito = "https://shop.test/", "https://cognito-idp.eu-west-1.amazonaws.com/eu-west-1_pool"
	for _, c := range []struct{ issuer, endpoint, want string }{
		{cognito, "", after},
		{cognito, "https://login.test/logout?logout_uri=other", ""},
		{"https://login.test/", "", ""},
	} {
		l := &login{Login: &auth.Login{Provider: auth.Provider{Issuer: c.issuer}, EndSessionEndpoint: c.endpoint}}
		if got := l.logoutParameters("token", after); got["logout_uri"] != c.want || got["post_logout_redirect_uri"] != after {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}
