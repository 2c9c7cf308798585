//go:build component

package auth_test

import (
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"testing"

	"aether.io/aether/test/framework/must"
)

// describeCheck responds with the status in Authorization, and describes the check in X-Check.
func describeCheck(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("X-Check", strings.TrimSpace(fmt.Sprintln(r.Method, r.Host+r.RequestURI, r.ContentLength, r.Header["X-Original-Url"], r.Header["X-Custom"])))
	w.Header().Set("X-Unlisted", "1")
	w.Header()["Set-Cookie"] = []string{"a=1", "b=2"}
	status, _ := strconv.Atoi(r.Header.Get("Authorization"))
	w.WriteHeader(status)
}

func TestForwardAuthentication(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	r.apply(t, service(t, "check", http.HandlerFunc(describeCheck)))
	const page, escaped = "http://forward.test/a%2Fb?x=1&y=2", "%2Fa%252Fb%3Fx%3D1%26y%3D2"
	for name, c := range map[string]struct {
		fields        string
		answer, want  int
		check, custom string
		location      string
	}{
		"202 denies by default": {fields: "method: GET", answer: 202, want: 202},
		"202 allows":            {fields: "allowAny2xx: true", answer: 202, want: 200, check: "POST forward.test/a%2Fb?x=1&y=2"},
		"a fixed method":        {fields: "method: GET, pathPrefix: /v1/", answer: 200, want: 200, check: "GET forward.test/v1/a%2Fb?x=1&y=2"},
		"a query":               {fields: `path: "/check?allowed_groups=ops"`, answer: 200, want: 200, check: "POST forward.test/check?allowed_groups=ops"},
		"a URL":                 {fields: `url: "http://auth.test/check?a=b%20c"`, answer: 200, want: 200, check: "POST auth.test/check?a=b%20c"},
		"all headers":           {fields: "allRequestHeaders: true, path: /", answer: 200, want: 200, check: "POST forward.test/", custom: "1"},
		"sign-in":               {fields: "signInURL: /start", answer: 401, want: 302, location: "/start?rd=http%3A%2F%2Fforward.test" + escaped},
		"sign-in with variables": {
			fields: `signInURL: "https://$host/start?rd=$escaped_request_uri&m=$request_method"`, answer: 401, want: 302,
			location: "https://forward.test/start?rd=" + escaped + "&m=POST",
		},
		"403 needs no sign-in": {fields: "signInURL: /start", answer: 403, want: 403},
		"a redirect denies":    {fields: "allowAny2xx: true", answer: 302, want: 302},
		"a failure":            {fields: "allowAny2xx: true", answer: 500, want: 503},
		"an unknown variable":  {fields: `signInURL: "/start?a=$arg_a"`, answer: 200, want: 500},
	} {
		t.Run(name, func(t *testing.T) {
			r.apply(t, protected("forward", `external: {protocol: HTTP, backendRef: {name: check, port: 80}, identityHeaders: [X-Check], `+c.fields+`}`))
			req := must.Get(http.NewRequestWithContext(t.Context(), http.MethodPost, page, strings.NewReader("body")))(t)
			req.Header = http.Header{"Authorization": {strconv.Itoa(c.answer)}, "X-Original-Url": {"http://public.test/"}, "X-Custom": {"1"}, "X-Check": {"forged"}}
			got := r.do(t, req)
			if got.status != c.want || got.header.Get("Location") != c.location || c.want < 500 && len(got.header["Set-Cookie"]) != 2 {
				t.Fatalf("status %d with %v, want %d", got.status, got.header, c.want)
			}
			if (got.seen.Body == "body") != (c.want == 200) {
				t.Fatalf("the backend received the body %q", got.seen.Body)
			}
			if c.want == 200 {
				got.expectReceived(t, "x-check", fmt.Sprintf("%s 0 [%s] [%s]", c.check, page, c.custom))
				got.expectReceived(t, "x-unlisted", "")
			}
		})
	}
	r.apply(t, protected("forward", `external: {protocol: HTTP, backendRef: {name: check, port: 80}, method: GET}`))
	req := must.Get(http.NewRequestWithContext(t.Context(), http.MethodGet, page, http.NoBody))(t)
	req.URL.Opaque, req.Header = "/100%", http.Header{"Authorization": {"418"}}
	if got := r.do(t, req); got.status != http.StatusTeapot {
		t.Errorf("a path with a stray %% gets %d, want the service's answer", got.status)
	}
	t.Run("repeated headers", func(t *testing.T) { testRepeatedHeaders(t, r) })
}

// Envoy makes the check of the host envoy.test, and the auth service that of service.test.
func testRepeatedHeaders(t *testing.T, r *rig) {
	const policy = `external: {protocol: HTTP, backendRef: {name: repeat, port: 80}, requestHeaders: [X-Custom], %s}`
	r.apply(t, service(t, "repeat", http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		w.Header()["X-Groups"] = []string{"staff", "ops"}
		w.Header()["Www-Authenticate"] = []string{"Basic", "Bearer"}
		w.Header().Set("X-Envoy-Auth-Headers-To-Remove", "x-custom, Authorization")
		describeCheck(w, req)
	})), protected("envoy", fmt.Sprintf(policy, "")),
		protected("service", fmt.Sprintf(policy, "identityHeaders: [X-Groups, X-Role, Authorization]")))
	request := func(host string, status int) response {
		return r.expect(t, status, "http://"+host+".test/a%2Fb//c;d?x=%20&y", headers{
			"Authorization": strconv.Itoa(status), "X-Groups": "root", "x-groups": "admin", "X-Role": "root", "X-Custom": "1", "x-custom": "2",
		})
	}
	got := request("service", 200)
	for name, want := range (headers{"x-groups": "staff,ops", "x-role": "", "authorization": "", "x-custom": "1\n2"}) {
		got.expectReceived(t, name, want)
	}
	for _, status := range []int{200, 302, 401} {
		result := func(host string) string {
			h := request(host, status).header
			return strings.ReplaceAll(fmt.Sprintf("%q", [][]string{h["Set-Cookie"], h["Www-Authenticate"], h["X-Groups"], h["X-Check"]}), host, "")
		}
		if want, got := result("envoy"), result("service"); got != want || !strings.Contains(got, `["a=1" "b=2"]`) {
			t.Errorf("status %d: the client gets %s, but %s from Envoy's check", status, got, want)
		}
	}
}
