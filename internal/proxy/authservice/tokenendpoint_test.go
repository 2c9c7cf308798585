package authservice

import (
	"net/http"
	"strings"
	"testing"

	"golang.org/x/oauth2"

	"aether.io/aether/internal/envoy/auth"
)

func TestTokenErrorsKeepTheReasonButNoCredential(t *testing.T) {
	l := &login{Login: &auth.Login{ClientSecret: []byte("hunter2/+")}}
	for _, code := range []string{"invalid_client", "invalid_grant"} {
		got := l.classify(&oauth2.RetrieveError{
			Response: &http.Response{StatusCode: http.StatusBadRequest}, ErrorCode: code,
			ErrorDescription: "E7000: The secret hunter2/+ (hunter2%2F%2B) has expired.\nToken: " + strings.Repeat("hunter2", 5),
		}).Error()
		if !strings.Contains(got, "E7000: The secret [redacted]") || strings.Contains(got, "hunter2") || strings.Contains(got, "\n") {
			t.Errorf("the error is %q", got)
		}
	}
}
