package console

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"aether.io/aether/internal/cli/check"
	"aether.io/aether/internal/cli/instance"
	"aether.io/aether/internal/cli/top"
	"aether.io/aether/internal/diagnose/analyze/code"
	"aether.io/aether/internal/diagnose/failure"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/process/inspect"
)

var cartRoute = inspect.Flow{Gateway: "shop/edge", RouteKind: "HTTPRoute", Route: "shop/cart"}

func times(count uint64, c failure.Cause) top.Cause {
	return top.Cause{Explanation: failure.Explanation{Cause: c}, Count: count, Service: "shop/cart"}
}

// hundred returns a row of 100 requests.
func hundred(f inspect.Flow, causes ...top.Cause) top.RequestRow {
	row := top.RequestRow{Flow: f, Requests: 100, RequestsPerSecond: 10, Causes: causes}
	for _, c := range causes {
		row.Failures += c.Count
	}
	row.SuccessRate = 1 - float64(row.Failures)/100
	return row
}

func TestTrafficDecidesTheStateOfARoute(t *testing.T) {
	report := func(causes ...top.Cause) top.Report {
		return top.Report{Sources: 1, Routes: []top.RequestRow{hundred(cartRoute, causes...)}}
	}
	answering := func(c failure.Cause) top.Report {
		r := report()
		r.Routes[0].ClientErrors = []top.Cause{times(100, c)}
		return r
	}
	for name, c := range map[string]struct {
		report top.Report
		want   badge
		cause  failure.Cause
	}{
		"healthy":                {report(), badge{good, "Serving"}, ""},
		"the application's 404":  {answering(failure.ApplicationNotFound), badge{neutral, "Mostly 404"}, ""},
		"no request":             {top.Report{Sources: 1}, badge{neutral, "Idle"}, ""},
		"400 from a TLS port":    {answering(failure.BackendExpectsTLS), badge{warning, "Warning"}, failure.BackendExpectsTLS},
		"unmeasured":             {top.Report{}, accepted(), ""},
		"a proxy is missing":     {top.Report{Sources: 1, Incomplete: []instance.Gap{{}}}, accepted(), ""},
		"most fail":              {report(times(60, failure.WrongTargetPort), times(9, failure.Timeout)), badge{bad, "Failing"}, failure.WrongTargetPort},
		"few fail":               {report(times(1, failure.Timeout)), badge{warning, "Warning"}, failure.Timeout},
		"an unknown cause":       {report(times(50, failure.Unknown)), badge{bad, "Failing"}, failure.Unknown},
		"some logins":            {report(times(20, failure.AuthDenied)), badge{neutral, "Client errors"}, ""},
		"nobody can log in":      {report(times(100, failure.AuthDenied)), badge{warning, "Warning"}, failure.AuthDenied},
		"logins hide no failure": {report(times(20, failure.AuthDenied), times(9, failure.Timeout)), badge{bad, "Failing"}, failure.Timeout},
	} {
		h := &trafficHistory{Report: c.report, failing: findFailing(c.report, nil, time.Now())}
		h.index()
		r := &route{Key: object.Key{Kind: object.HTTPRoute, Namespace: "shop", Name: "cart"}, state: badge{good, "Serving"}}
		if row := r.with(h); row.State != c.want || append(row.Problems, Problem{})[0].Cause != c.cause {
			t.Errorf("%s: got %v and %+v, want %v and %s", name, row.State, row.Problems, c.want, c.cause)
		}
	}
}

func TestOneClientRevealsAHungBackend(t *testing.T) {
	for cause, want := range map[failure.Cause]failure.Cause{failure.NoResponse: failure.NoResponse, failure.AuthDenied: ""} {
		row := top.RequestRow{Flow: cartRoute, Requests: 1, Failures: 1, Causes: []top.Cause{times(1, cause)}}
		if got := failingRequests(row).Cause; got != want {
			t.Errorf("one request with %s gives the problem %q, want %q", cause, got, want)
		}
	}
}

func TestAProblemOutlastsItsTrafficButNotARecovery(t *testing.T) {
	start := time.Now()
	first := findFailing(top.Report{Routes: []top.RequestRow{hundred(cartRoute, times(100, failure.Timeout))}}, nil, start)
	quiet := findFailing(top.Report{}, findFailing(top.Report{}, first, start), start.Add(failureRetention))
	if len(quiet) != 1 || strings.Count(quiet[0].Traffic, "until") != 1 {
		t.Errorf("without traffic: %+v", quiet)
	}
	if late := findFailing(top.Report{}, quiet, start.Add(failureRetention+time.Second)); len(late) > 0 {
		t.Errorf("after the retention: %+v", late)
	}
	if fixed := findFailing(top.Report{Routes: []top.RequestRow{hundred(cartRoute)}}, first, start); len(fixed) > 0 {
		t.Errorf("after a recovery: %+v", fixed)
	}
}

func TestEachFailureIsListedOnce(t *testing.T) {
	denied, crashing := times(100, failure.AccessDenied), times(100, failure.PodCrashing)
	r := top.Report{
		Routes: []top.RequestRow{hundred(cartRoute, crashing), hundred(inspect.Flow{RouteKind: "HTTPRoute", Route: "shop/inner"}, denied)},
		Services: []top.RequestRow{
			hundred(inspect.Flow{Gateway: "shop/edge", Service: "shop/cart", Port: 80}, crashing),
			hundred(inspect.Flow{Client: "shop/web", Service: "shop/cart", Port: 80}, denied),
		},
		TCP: []top.ConnectionRow{{
			Flow: inspect.Flow{Client: "shop/web", Service: "shop/db", Port: 5432, TCP: true}, FailedPerSecond: 1, Causes: []top.Cause{times(10, failure.ConnectionRefused)},
		}},
		Denials: []top.DenialRow{
			{Flow: inspect.Flow{Client: "shop/web", Peer: "shop/cart", Port: 8080}, Cause: &denied.Explanation},
			{Flow: inspect.Flow{Client: "shop/job", Peer: "shop/cart", Port: 8080}, Audited: true},
			{Flow: inspect.Flow{Address: "10.0.0.9", Peer: "shop/cart", Port: 8080}, PerSecond: 2, Cause: &failure.Explanation{Cause: failure.PlaintextRefused}},
		},
	}
	found := []Problem{{Warning: true, Object: "HTTPRoute/shop/cart", Cause: failure.PodCrashing}}
	var got []string
	for _, p := range withTraffic(found, distinctProblems(findFailing(r, nil, time.Now()))) {
		got = append(got, fmt.Sprintf("%s %s %s: %s", p.severity().Text, p.Object, p.Cause, p.Traffic))
	}
	want := []string{
		"Failing HTTPRoute/shop/cart PodCrashing: 100% of 10.0 req/s from Gateway shop/edge",
		"Failing Service/shop/cart AccessDenied: 100% of 10.0 req/s from shop/web to port 80",
		"Failing Service/shop/db ConnectionRefused: 100% of 1.0 conn/s from shop/web to port 5432",
		"Failing ServiceAccount/shop/cart PlaintextRefused: 2.0/s denied from 10.0.0.9 to port 8080",
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func TestAnAuditedCallShowsItsFailuresToo(t *testing.T) {
	row := hundred(inspect.Flow{}, times(10, failure.ApplicationError))
	e := drawGraph([]*call{{To: party{serviceParty, "shop/cart"}, HTTP: &row, Audited: 2}}, "shop", "").Edges[0]
	if e.Detail != "10% failed" || e.Also.Text != "2.0/s audited" {
		t.Errorf("the label has %q and %q", e.Detail, e.Also.Text)
	}
}

func TestAnExpiredCertificateIsListedOnce(t *testing.T) {
	checks := []check.Check{{Result: check.Failed, Findings: []check.Finding{
		{Message: "the Gateway certificate in Secret shop/tls expired", GatewaySecret: "shop/tls"},
		{Message: "the Gateway certificate in Secret shop/tls-2 expired", GatewaySecret: "shop/tls-2"},
	}}}
	got := checkProblems(checks, []Problem{{Object: "Secret/shop/tls", Code: code.CertificateExpired}})
	if len(got) != 1 || !strings.Contains(got[0].Message, "tls-2") {
		t.Errorf("got %+v, want only the Secret that the analysis lacks", got)
	}
}
