package probe

import (
	"context"
	"crypto/tls"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"go.uber.org/goleak"

	"aether.io/aether/internal/diagnose/compare"
	"aether.io/aether/test/framework/must"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// serve starts a server, with TLS and HTTP/2 unless config is nil. The address has its port for both schemes.
func serve(t *testing.T, config *tls.Config, handler http.HandlerFunc) Address {
	t.Helper()
	s := httptest.NewUnstartedServer(handler)
	s.TLS, s.EnableHTTP2 = config, true
	if config == nil {
		s.Start()
	} else {
		s.StartTLS()
	}
	t.Cleanup(s.Close)
	u := must.Get(url.Parse(s.URL))(t)
	return must.Get(ParseAddress(fmt.Sprintf("%s,http=%s,https=%[2]s", u.Hostname(), u.Port())))(t)
}

func planOf(t *testing.T, urls string) *compare.Plan {
	t.Helper()
	return must.Get(compare.ParseURLs("urls", urls))(t)
}

func accept(http.ResponseWriter, *http.Request) {}

func TestEndpoints(t *testing.T) {
	for text, want := range map[string]string{
		"LB.test":                 "lb.test:80 lb.test:443 lb.test:81",
		"::1,https=8443":          "[::1]:80 [::1]:8443 [::1]:81",
		"[::1],http=8080,81=8081": "[::1]:8080 [::1]:443 [::1]:8081",
	} {
		a := must.Get(ParseAddress(text))(t)
		var got []string
		for _, u := range []string{"http://a.test", "https://a.test", "http://a.test:81"} {
			got = append(got, a.endpoint(must.Get(url.Parse(u))(t)))
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%s: got %s, want %s", text, got, want)
		}
	}
}

func TestRequestHasItsHostAndLeavesAnEndlessBody(t *testing.T) {
	for want, config := range map[string]*tls.Config{"HTTP/1.1 a.test /a%2Fb?q=1 v": nil, "HTTP/2.0 a.test /a%2Fb?q=1 v a.test": {}} {
		a := serve(t, config, func(w http.ResponseWriter, r *http.Request) {
			w.Header()["Seen"] = []string{r.Proto, r.Host, r.RequestURI, r.Header.Get("X-A")}
			if r.TLS != nil {
				w.Header().Add("Seen", r.TLS.ServerName)
			}
			w.(http.Flusher).Flush()
			<-r.Context().Done()
		})
		r := planOf(t, "http://a.test/a%2Fb?q=1").Requests[0]
		r.Headers = map[string]string{"x-a": "v"}
		if config != nil {
			r.URL.Scheme = "https"
		}
		got := must.Get(Config{Timeout: time.Hour}.client(a).send(t.Context(), r))(t)
		if strings.Join(got.Header["Seen"], " ") != want {
			t.Errorf("got %+v, want %s", got, want)
		}
	}
}

func TestOnlyTheTwoAddressesAreContacted(t *testing.T) {
	third := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { t.Errorf("a third server got %s", r.URL) }))
	defer third.Close()
	redirect := http.RedirectHandler(third.URL, http.StatusFound).ServeHTTP
	c := Config{Old: serve(t, nil, redirect), New: serve(t, nil, redirect)}
	port := must.Get(url.Parse(third.URL))(t).Port()
	c.Old.ports[port] = c.Old.ports["80"]
	c.New.ports[port] = c.New.ports["80"]
	report := Run(t.Context(), c, planOf(t, third.URL))
	if report.Summary != (compare.Summary{Same: 2}) {
		t.Error(ReportText(report))
	}
	// Go never sends loopback requests to HTTP_PROXY, so no local server can observe this.
	if newTransport("a.test", nil).Proxy != nil {
		t.Error("the transport can use a proxy")
	}
}

func TestRejectedHandshakeCountsAsAuthentication(t *testing.T) {
	for _, version := range []uint16{tls.VersionTLS12, tls.VersionTLS13} {
		c := Config{Old: serve(t, &tls.Config{ClientAuth: tls.RequireAnyClientCert, MaxVersion: version}, accept), New: serve(t, &tls.Config{}, accept)}
		report := Run(t.Context(), c, planOf(t, "https://a.test"))
		if report.Summary.LostAuthentication != 2 {
			t.Errorf("%s:\n%s", tls.VersionName(version), ReportText(report))
		}
	}
}

func TestFailuresAreNamed(t *testing.T) {
	for want, c := range map[string]struct {
		url     string
		timeout time.Duration
		handler http.HandlerFunc
	}{
		"timeout":                   {"http://a.test", 50 * time.Millisecond, func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() }},
		"the port does not use TLS": {"https://a.test", time.Minute, accept},
		"connection closed":         {"http://a.test", time.Minute, func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }},
		"HTTP or TLS protocol error": {"http://a.test", time.Minute, func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Set-Cookie", "secret=\x1b")
		}},
	} {
		got := must.Get(Config{Timeout: c.timeout}.client(serve(t, nil, c.handler)).send(t.Context(), planOf(t, c.url).Requests[0]))(t)
		if got.Failure != want {
			t.Errorf("got %+v, want the failure %q", got, want)
		}
	}
}

func TestRateLimitHoldsBackTheSecondRequest(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), time.Hour) // the limiter fails at once if it must wait longer
	defer cancel()
	report := Run(ctx, Config{Old: serve(t, nil, accept), New: serve(t, nil, accept), Rate: 1e-5}, planOf(t, "http://a.test"))
	if report.Summary != (compare.Summary{Same: 1, Unknown: 1}) {
		t.Error(ReportText(report))
	}
}

func TestInterruptKeepsFinishedResults(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	var urls string
	for n := range maxInFlight { // the last URL starts only after others have finished
		urls += fmt.Sprintf("http://a.test/%d\n", n)
	}
	interrupting := serve(t, nil, func(_ http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/last" {
			cancel()
			<-r.Context().Done()
		}
	})
	report := Run(ctx, Config{Old: serve(t, nil, accept), New: interrupting, Rate: 1000}, planOf(t, urls+"http://a.test/last"))
	if s := report.Summary; !report.Interrupted || s.Same == 0 || s.Unknown < 2 || s.Different > 0 {
		t.Errorf("interrupted: %t\n%s", report.Interrupted, ReportText(report))
	}
}

func TestRejectedRequestIsRepeatedAlone(t *testing.T) {
	for status, rounds := range map[int]int32{http.StatusServiceUnavailable: 2, http.StatusTooManyRequests: 1} {
		var active, rejected atomic.Int32
		release := make(chan struct{})
		limited := serve(t, nil, func(w http.ResponseWriter, r *http.Request) {
			n := active.Add(1)
			defer active.Add(-1)
			if n == 1 { // the first request lasts for all rounds of the second
				select {
				case <-release:
				case <-r.Context().Done():
				}
				return
			}
			w.WriteHeader(status)
			n = rejected.Add(1)
			if n == rounds {
				close(release)
			}
		})
		report := Run(t.Context(), Config{Old: serve(t, nil, accept), New: limited, Rate: 1000}, planOf(t, "http://a.test"))
		text := ReportText(report)
		if report.Summary != (compare.Summary{Same: 2}) || report.Interrupted || !strings.Contains(text, "during concurrent requests") {
			t.Errorf("%d:\n%s", status, text)
		}
	}
}

func TestLasting503IsADifference(t *testing.T) {
	broken := serve(t, nil, func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusServiceUnavailable) })
	report := Run(t.Context(), Config{Old: serve(t, nil, accept), New: broken, Rate: 1000}, planOf(t, "http://a.test"))
	if report.Summary != (compare.Summary{Different: 2}) || report.Interrupted {
		t.Error(ReportText(report))
	}
}

func TestCommonHeaderDoesNotHideARareOne(t *testing.T) {
	var urls string
	for n := range 20 {
		urls += fmt.Sprintf("http://a.test/%d\n", n)
	}
	old := serve(t, nil, func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Vary", "Accept-Encoding")
		if r.URL.Path == "/19" {
			w.Header().Set("X-Frame-Options", "DENY")
		}
	})
	got := ReportText(Run(t.Context(), Config{Old: old, New: serve(t, nil, accept), Rate: 1000}, planOf(t, urls)))
	if !strings.HasPrefix(got, "DIFFERENT header x-frame-options") || !strings.Contains(got, "40 requests in all") || strings.Count(got, "http://") != 1+maxHeaderExamples {
		t.Error(got)
	}
}
