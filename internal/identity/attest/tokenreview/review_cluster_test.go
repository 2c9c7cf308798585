//go:build cluster

package tokenreview_test

import (
	"crypto/ecdsa"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	authenticationv1 "k8s.io/api/authentication/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	coreclient "k8s.io/client-go/kubernetes/typed/core/v1"
	"k8s.io/client-go/util/keyutil"

	"aether.io/aether/internal/identity/attest/tokenreview"
	"aether.io/aether/internal/identity/svid"
	"aether.io/aether/test/cluster/apiserver"
)

const namespace = "default"

// cluster creates ServiceAccounts, pods and tokens on a test API server.
type cluster struct {
	t    *testing.T
	core coreclient.CoreV1Interface
}

func (c cluster) account(name string) {
	c.t.Helper()
	if _, err := c.core.ServiceAccounts(namespace).Create(c.t.Context(), &corev1.ServiceAccount{ObjectMeta: metav1.ObjectMeta{Name: name}}, metav1.CreateOptions{}); err != nil {
		c.t.Fatal(err)
	}
}

func (c cluster) pod(name, account string) *corev1.Pod {
	c.t.Helper()
	pod, err := c.core.Pods(namespace).Create(c.t.Context(), &corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{Name: name},
		Spec: corev1.PodSpec{
			ServiceAccountName: account, NodeName: "node-1", AutomountServiceAccountToken: new(bool),
			Containers: []corev1.Container{{Name: "c", Image: "i"}},
		},
	}, metav1.CreateOptions{})
	if err != nil {
		c.t.Fatal(err)
	}
	return pod
}

// token requests a ServiceAccount token, bound to pod if pod is not nil.
func (c cluster) token(account string, pod *corev1.Pod, audience string) svid.Token {
	c.t.Helper()
	req := &authenticationv1.TokenRequest{Spec: authenticationv1.TokenRequestSpec{Audiences: []string{audience}}}
	if pod != nil {
		req.Spec.BoundObjectRef = &authenticationv1.BoundObjectReference{Kind: "Pod", APIVersion: "v1", Name: pod.Name, UID: pod.UID}
	}
	out, err := c.core.ServiceAccounts(namespace).CreateToken(c.t.Context(), account, req, metav1.CreateOptions{})
	if err != nil {
		c.t.Fatal(err)
	}
	return svid.TokenFromString(out.Status.Token)
}

func (c cluster) remove(pod string) {
	c.t.Helper()
	if err := c.core.Pods(namespace).Delete(c.t.Context(), pod, metav1.DeleteOptions{GracePeriodSeconds: new(int64)}); err != nil {
		c.t.Fatal(err)
	}
}

// backdate returns the token that the test's API server would have issued earlier. The TokenRequest API
// issues no token that expires in less than ten minutes.
func backdate(t *testing.T, server *apiserver.Server, token svid.Token, by time.Duration) svid.Token {
	t.Helper()
	parts := strings.Split(token.Reveal(), ".")
	payload, err := base64.RawURLEncoding.DecodeString(parts[1])
	if err != nil {
		t.Fatal(err)
	}
	payload = regexp.MustCompile(`"(exp|iat|nbf)":\d+`).ReplaceAllFunc(payload, func(claim []byte) []byte {
		name, value, _ := strings.Cut(string(claim), ":")
		seconds, _ := strconv.Atoi(value)
		return fmt.Appendf(nil, "%s:%d", name, seconds-int(by.Seconds()))
	})
	key, err := keyutil.PrivateKeyFromFile(server.Dir + "/pki/service-accounts.key")
	if err != nil {
		t.Fatal(err)
	}
	signed := parts[0] + "." + base64.RawURLEncoding.EncodeToString(payload)
	digest := sha256.Sum256([]byte(signed))
	r, s, err := ecdsa.Sign(rand.Reader, key.(*ecdsa.PrivateKey), digest[:])
	if err != nil {
		t.Fatal(err)
	}
	signature := append(r.FillBytes(make([]byte, 32)), s.FillBytes(make([]byte, 32))...) // ES256
	return svid.TokenFromString(signed + "." + base64.RawURLEncoding.EncodeToString(signature))
}

// rejection is a token and the expected explanation of its rejection.
type rejection struct {
	token             svid.Token
	cause             error
	principal, detail string // substrings
}

func checkRejections(t *testing.T, attest func(svid.Token) (svid.Workload, error), cases map[string]rejection) {
	t.Helper()
	for name, want := range cases {
		_, err := attest(want.token)
		got, ok := errors.AsType[*svid.TokenError](err)
		if !ok {
			t.Errorf("%s: %v, want a rejection", name, err)
			continue
		}
		principal := map[bool]string{false: "claimed ", true: "verified "}[got.Verified] + got.Workload.ServiceAccount + " " + got.Workload.Pod.Name
		if !errors.Is(got.Cause, want.cause) || !strings.Contains(principal, want.principal) || !strings.Contains(got.Detail, want.detail) {
			t.Errorf("%s: %v for %s: %s; want %v for %s: %s", name, got.Cause, principal, got.Detail, want.cause, want.principal, want.detail)
		}
		if len(want.token.Reveal()) > 8 && strings.Contains(err.Error(), want.token.Reveal()) {
			t.Errorf("%s: the error contains the token", name)
		}
	}
}

func TestOnlyTokensOfRunningPodsAreAccepted(t *testing.T) {
	server := apiserver.Start(t)
	core, err := coreclient.NewForConfig(server.Config)
	if err != nil {
		t.Fatal(err)
	}
	c := cluster{t, core}
	c.account("web")
	c.account("other")
	pod := c.pod("web-1", "web")
	good := c.token("web", pod, tokenreview.Audience)

	// Use a new Reviewer for each case, so that no cached result is shared.
	attest := func(token svid.Token) (svid.Workload, error) {
		t.Helper()
		r, err := tokenreview.New(tokenreview.Config{Client: server.Config})
		if err != nil {
			t.Fatal(err)
		}
		return r.Attest(t.Context(), token)
	}
	workload, err := attest(good)
	if err != nil {
		t.Fatal(err)
	}
	if workload.Namespace != namespace || workload.ServiceAccount != "web" || workload.Pod.Name != "web-1" || workload.Pod.UID != string(pod.UID) || workload.Pod.Node != "node-1" {
		t.Errorf("unexpected workload %+v", workload)
	}
	finished := c.pod("finished", "web")
	finishedToken := c.token("web", finished, tokenreview.Audience)
	if _, err := c.core.Pods(namespace).Patch(t.Context(), "finished", types.MergePatchType, []byte(`{"status":{"phase":"Succeeded"}}`), metav1.PatchOptions{}, "status"); err != nil {
		t.Fatal(err)
	}
	gone := c.pod("gone", "web")
	goneToken := c.token("web", gone, tokenreview.Audience)
	c.remove("gone")
	replaced := c.pod("replaced", "web")
	replacedToken := c.token("web", replaced, tokenreview.Audience)
	c.remove("replaced")
	c.pod("replaced", "web")
	text := good.Reveal()
	checkRejections(t, attest, map[string]rejection{
		"nothing":                             {svid.TokenFromString(""), svid.ErrMalformedToken, "", "empty"},
		"a malformed token":                   {svid.TokenFromString("x"), svid.ErrMalformedToken, "", "not a JSON Web Token"},
		"a token whose signature was changed": {svid.TokenFromString(text[:len(text)-8] + "AAAAAAAA"), nil, "claimed web web-1", "the API server rejected"},
		"a token for the API server":          {c.token("web", pod, "https://kubernetes.default.svc"), svid.ErrWrongAudience, "claimed web web-1", "kubernetes.default"},
		"a token for another audience":        {c.token("web", pod, "other"), svid.ErrWrongAudience, "claimed web web-1", `"coxswain-discovery", but the token has "other"`},
		"an expired token":                    {backdate(t, server, good, 2*time.Hour), svid.ErrTokenExpired, "claimed web web-1", "expired at"},
		"a token that is bound to no pod":     {c.token("web", nil, tokenreview.Audience), svid.ErrUnboundToken, "verified web", "not bound"},
		"a token of a pod that is gone":       {goneToken, svid.ErrPodGone, "web gone", "pod"},
		"a token of a pod that was replaced":  {replacedToken, svid.ErrPodGone, "web replaced", "replaced"},
		"a token of a pod that has finished":  {finishedToken, svid.ErrPodGone, "verified web finished", "Succeeded"},
	})
	if _, err := attest(backdate(t, server, good, time.Minute)); err != nil {
		t.Errorf("a backdated token that has not expired: %v", err)
	}

	// An API server outage must not be reported as an invalid token.
	r, err := tokenreview.New(tokenreview.Config{Client: server.Config})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := r.Attest(t.Context(), good); err != nil {
		t.Fatal(err)
	}
	if err := server.Stop(apiserver.APIServer); err != nil {
		t.Fatal(err)
	}
	if _, err := r.Attest(t.Context(), good); err != nil {
		t.Errorf("the cached result was not used: %v", err)
	}
	late, err := tokenreview.New(tokenreview.Config{Client: server.Config, Now: time.Now})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := late.Attest(t.Context(), good); err == nil || errors.Is(err, svid.ErrUnauthenticated) {
		t.Errorf("without an API server: %v", err)
	}
}
