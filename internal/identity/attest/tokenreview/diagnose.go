package tokenreview

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/util/validation"

	"aether.io/aether/internal/identity/svid"
)

// Bounds on text that a caller can influence.
const (
	maxAudiences  = 3
	maxNameChars  = 64
	maxErrorChars = 200
	maxDetail     = 400 // bytes, after quoting
)

// claims holds the JWT claims of a ServiceAccount token (RFC 7519). Their signature is never checked, so
// they may only explain a rejection.
type claims struct {
	Subject    string    `json:"sub"`
	Audiences  audiences `json:"aud"`
	Expiry     int64     `json:"exp"` // Unix seconds
	Kubernetes struct {
		Pod struct {
			Name string `json:"name"`
		} `json:"pod"`
	} `json:"kubernetes.io"`
}

// audiences is a JSON string or list of strings.
type audiences []string

func (a *audiences) UnmarshalJSON(text []byte) error {
	var one string
	if json.Unmarshal(text, &one) == nil {
		*a = audiences{one}
		return nil
	}
	return json.Unmarshal(text, (*[]string)(a))
}

// String returns a bounded, quoted list.
func (a audiences) String() string {
	if len(a) == 0 {
		return "no audience"
	}
	var quoted []string
	for _, one := range a[:min(len(a), maxAudiences)] {
		quoted = append(quoted, fmt.Sprintf("%+.*q", maxNameChars, one))
	}
	if more := len(a) - maxAudiences; more > 0 {
		quoted = append(quoted, fmt.Sprintf("and %d more", more))
	}
	return strings.Join(quoted, ", ")
}

func parseClaims(token svid.Token) (c claims, ok bool) {
	parts := strings.SplitN(token.Reveal(), ".", 4)
	if len(parts) != 3 {
		return claims{}, false
	}
	payload, err := base64.RawURLEncoding.DecodeString(parts[1])
	if err != nil || json.Unmarshal(payload, &c) != nil {
		return claims{}, false
	}
	return c, true
}

// workload returns the claimed ServiceAccount and pod. It omits names that Kubernetes would not accept.
func (c claims) workload() svid.Workload {
	w, ok := parseUsername(c.Subject)
	if name := c.Kubernetes.Pod.Name; ok && len(validation.IsDNS1123Subdomain(name)) == 0 {
		w.Pod.Name = name
	}
	return w
}

// diagnose explains why the API server did not authenticate a token for the discovery audience. apiError
// is the error text of the TokenReview.
func diagnose(token svid.Token, apiError string, now time.Time) *svid.TokenError {
	c, ok := parseClaims(token)
	if !ok {
		return &svid.TokenError{Cause: svid.ErrMalformedToken, Detail: "the token is not a JSON Web Token"}
	}
	e := &svid.TokenError{Workload: c.workload()}
	switch expiry := time.Unix(c.Expiry, 0); {
	case !slices.Contains(c.Audiences, Audience):
		e.Cause, e.Detail = svid.ErrWrongAudience, fmt.Sprintf("expected audience %q, but the token has %s", Audience, c.Audiences)
	case c.Expiry > 0 && expiry.Before(now):
		e.Cause, e.Detail = svid.ErrTokenExpired, "the token expired at "+expiry.UTC().Format(time.RFC3339)
	case isPodGone(apiError):
		e.Cause, e.Detail = svid.ErrPodGone, "the token's pod or its ServiceAccount was deleted or replaced"
	case apiError == "":
		e.Detail = "the API server did not accept the token"
	default: // an authentication webhook may echo the token
		e.Detail = fmt.Sprintf("the API server rejected the token: %+.*q", maxErrorChars, strings.ReplaceAll(apiError, token.Reveal(), token.String()))
	}
	e.Detail = e.Detail[:min(len(e.Detail), maxDetail)] // the text is ASCII
	return e
}

// isPodGone recognizes the API server's errors for a token whose pod is missing, deleted or replaced. A
// TokenReview has no error codes. If the wording changes, the rejection only loses its specific reason.
func isPodGone(apiError string) bool {
	return strings.Contains(apiError, `pods "`) && strings.Contains(apiError, "not found") ||
		strings.Contains(apiError, "token has been invalidated") || strings.Contains(apiError, "pod UID (")
}
