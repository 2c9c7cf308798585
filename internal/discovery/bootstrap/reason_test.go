package bootstrap_test

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"aether.io/aether/internal/discovery"
	"aether.io/aether/internal/discovery/bootstrap"
	"aether.io/aether/internal/identity/deny"
	"aether.io/aether/internal/identity/svid"
)

// verdicts is an attester that rejects each token with a fixed error.
type verdicts map[string]*svid.TokenError

func (v verdicts) Attest(_ context.Context, token svid.Token) (svid.Workload, error) {
	return svid.Workload{}, v[token.Reveal()]
}

func TestTokenRejectionsAreExplainedOnlyToTheOperator(t *testing.T) {
	const id = "spiffe://cluster.local/ns/shop/sa/web"
	account := svid.Workload{Namespace: "shop", ServiceAccount: "web"}
	pod := svid.Workload{Namespace: "shop", ServiceAccount: "web", Pod: svid.Pod{Name: "web-1"}}
	tokens := verdicts{
		"unverified " + id + " (pod web-1, 127.0.0.1) WrongAudience 1": {Cause: svid.ErrWrongAudience, Workload: pod},
		"unverified " + id + " (127.0.0.1) TokenExpired 1":             {Cause: svid.ErrTokenExpired, Workload: account},
		"unknown (127.0.0.1) MalformedToken 1":                         {Cause: svid.ErrMalformedToken},
		"unknown (127.0.0.1) Unauthenticated 1":                        {},
		id + " UnboundToken 1":                                         {Cause: svid.ErrUnboundToken, Workload: account, Verified: true},
		id + " (pod web-1) PodGone 1":                                  {Cause: svid.ErrPodGone, Workload: pod, Verified: true},
	}
	events := &rejections{}
	r := newRig(t, func(c *bootstrap.Config) { c.Attester, c.Events = tokens, events })
	client := r.dial()
	var want []string
	for event, verdict := range tokens {
		verdict.Detail = "the details"
		want = append(want, event)
		_, err := client.Bootstrap(callContext(t), request(t, svid.TokenFromString(event)))
		if st := status.Convert(err); st.Code() != codes.Unauthenticated || st.Message() != "not authenticated" || len(st.Details()) > 0 {
			t.Errorf("%s: the caller got %v", event, err)
		}
		audit := r.server.Audit()
		if e := audit[len(audit)-1]; e.Error != verdict.Detail || e.Reason.Fix() == "" || (e.Identity != "") != verdict.Verified {
			t.Errorf("%s: audit entry %+v", event, e)
		}
	}
	r.stop()
	if diff := cmp.Diff(want, events.events); diff != "" {
		t.Errorf("events: %s", diff)
	}
	if diff := cmp.Diff(map[string]float64{"refused Unauthenticated": float64(len(tokens))}, r.counts()); diff != "" {
		t.Errorf("metric: %s", diff)
	}
}

func TestChangingClaimsDoNotCauseMoreEvents(t *testing.T) {
	tokens := verdicts{}
	for i := range 10 {
		tokens[fmt.Sprint(i)] = &svid.TokenError{Cause: svid.ErrWrongAudience, Workload: svid.Workload{Namespace: "shop", ServiceAccount: fmt.Sprint("web", i)}}
	}
	events := &rejections{}
	r := newRig(t, func(c *bootstrap.Config) { c.Attester, c.Events = tokens, events })
	client := r.dial()
	for token := range tokens {
		_, err := client.Bootstrap(callContext(t), request(t, svid.TokenFromString(token)))
		wantCode(t, err, codes.Unauthenticated)
	}
	r.stop()
	if len(events.events) != 1 {
		t.Errorf("one address caused %d Events, want 1: %q", len(events.events), events.events)
	}
}

func TestDeniedWorkloadGetsNoSVID(t *testing.T) {
	first, second, edge := proxy(), entry(release, svid.SharedProxyAccount, "proxy-2"), entry("shop", "edge-coxswain", "edge-1")
	list := deny.NewList(
		deny.Target{Kind: deny.PodUID, Value: first.Identity.Pod.UID},
		deny.Target{Kind: deny.SPIFFEID, Value: "spiffe://cluster.local/ns/shop/sa/edge-coxswain"})
	r := newRig(t, func(c *bootstrap.Config) { c.Denials = func() deny.List { return list } }, first, second, edge)
	client := r.dial()
	for _, token := range []svid.Token{first.Token, edge.Token} {
		_, err := client.Bootstrap(callContext(t), request(t, token))
		wantCode(t, err, codes.PermissionDenied)
		if !discovery.IsDenied(err) {
			t.Errorf("the client cannot recognize the denial: %v", err)
		}
	}
	if _, err := client.Bootstrap(callContext(t), request(t, second.Token)); err != nil {
		t.Errorf("another pod of the ServiceAccount: %v", err)
	}
	if e := r.server.Audit()[0]; e.Reason != bootstrap.ReasonDenied || !strings.Contains(e.Error, first.Identity.Pod.UID) {
		t.Errorf("audit: %+v", e)
	}
	if diff := cmp.Diff(map[string]float64{"refused Denied": 2, "issued ": 1}, r.counts()); diff != "" {
		t.Error(diff)
	}
}
