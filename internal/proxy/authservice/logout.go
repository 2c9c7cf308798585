package authservice

import (
	"cmp"
	"context"
	"net/http"
	"regexp"
)

// maxLogoutHint limits the ID token in a logout's URL, because many servers refuse a request line above 8 KiB.
const maxLogoutHint = 7500

// logOut ends the session, also at the provider (OpenID Connect RP-Initiated Logout 1.0).
func (v visit) logOut(ctx context.Context) answer {
	s, _ := v.jar.Session()
	v.jar.Clear()
	metadata, err := v.client.Metadata(ctx, v.Provider)
	if err != nil {
		return providerFailed(err)
	}
	endpoint, after := cmp.Or(v.EndSessionEndpoint, metadata.EndSession), cmp.Or(v.PostLogoutURL, v.absolute("/"))
	if endpoint == "" {
		return redirect(http.StatusFound, after)
	}
	return toProvider("end_session_endpoint", endpoint, v.logoutParameters(s.IDToken, after))
}

// cognitoIssuer matches the issuers of Amazon Cognito, whose end session endpoint needs a parameter of its own.
var cognitoIssuer = regexp.MustCompile(`^https://(issuer-)?cognito-idp\.[a-z0-9-]+\.amazonaws\.com/`)

func (l *login) logoutParameters(idToken, after string) map[string]string {
	parameters := map[string]string{"client_id": l.ClientID, "post_logout_redirect_uri": after}
	if len(idToken) <= maxLogoutHint { // otherwise the provider asks the user to confirm
		parameters["id_token_hint"] = idToken
	}
	if l.EndSessionEndpoint == "" && cognitoIssuer.MatchString(l.Issuer) { // an endpoint in the policy has its own query
		parameters["logout_uri"] = after
	}
	return parameters
}
