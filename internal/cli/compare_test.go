package cli

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

// comparedServer starts a server, and returns it as an argument of compare.
func comparedServer(t *testing.T, handler http.HandlerFunc) string {
	t.Helper()
	s := httptest.NewServer(handler)
	t.Cleanup(s.Close)
	return strings.Replace(s.Listener.Addr().String(), ":", ",http=", 1)
}

func TestCompareOutputAndExitStatus(t *testing.T) {
	side := func(name string) string {
		return comparedServer(t, func(w http.ResponseWriter, r *http.Request) {
			switch {
			case r.URL.Path == "/broken":
				w.WriteHeader(http.StatusBadGateway)
			case r.URL.Path == "/header":
				w.Header().Set("X-Side", name)
			case r.URL.Path == "/admin" && name == "old":
				w.WriteHeader(http.StatusUnauthorized)
			}
		})
	}
	command := fmt.Sprintf("compare %s %s --urls - --rate 1000 ", side("old"), side("new"))
	for name, c := range map[string]struct {
		paths, flags string
		status       int
		start        string
	}{
		"same":                      {"/", "", 0, "2 same, 0 different"},
		"lost authentication first": {"/header /admin?key=k", "", 1, "LOST AUTHENTICATION\n  OLD: 401\n  NEW: 200\n  GET, HEAD http://a.test/admin?key=* (standard input:3)\n"},
		"hidden value":              {"/header", "--fail-on never", 0, "DIFFERENT header x-side\n  OLD: (value not shown)"},
		"shown value":               {"/header", "--show-header X-Side", 1, "DIFFERENT header x-side\n  OLD: old"},
		"ignored header":            {"/header", "--ignore-header X-Side", 0, "2 same"},
		"unknown":                   {"/ /broken", "", 1, "UNKNOWN: both fail"},
		"accepted unknown":          {"/ /broken", "--fail-on different", 0, "UNKNOWN: both fail"},
		"nothing compared":          {"/broken", "--fail-on never", 2, "UNKNOWN: both fail"},
	} {
		out, status, err := execute(t, strings.ReplaceAll(c.paths, "/", "\nhttp://a.test/"), strings.Fields(command+c.flags)...)
		if status != c.status || !strings.HasPrefix(out, c.start) {
			t.Errorf("%s: exit status %d (%v), want %d and the start %q:\n%s", name, status, err, c.status, c.start, out)
		}
	}
}

func TestCompareDryRunReadsAClusterAndSendsNothing(t *testing.T) {
	unused := func(_ http.ResponseWriter, r *http.Request) { t.Errorf("got a request for %s", r.URL) }
	cluster := apiServer(t, map[string][]string{"/apis/networking.k8s.io/v1/ingresses": {fmt.Sprintf(migratedIngress, "")}})
	out, _, err := execute(t, "", "compare", comparedServer(t, unused), comparedServer(t, unused), "-A", "--scheme", "http", "--dry-run", "--kubeconfig", cluster)
	for _, want := range []string{"GET, HEAD http://shop.example.com/ (Ingress/shop/web spec.rules[0].http.paths[0])", "HTTPRoute: cannot be listed"} {
		if err != nil || !strings.Contains(out, want) {
			t.Errorf("got %v, want %q in:\n%s", err, want, out)
		}
	}
}

func TestCompareRejectsBadArguments(t *testing.T) {
	for args, want := range map[string]string{
		"a":                          "specify two addresses",
		"a b":                        "nothing to compare",
		"a a -":                      "the same address",
		"a:80 b -":                   "invalid address OLD",
		"a https://b -":              "invalid address NEW",
		"a b,https=0 -":              `"https=0" is not a port mapping`,
		"a b,http=1,80=2 -":          "port 80 is mapped twice",
		"a b - -A":                   "cannot be combined with file arguments",
		"a b --urls - --host a":      "--host applies to objects",
		"a b --urls -":               "no URLs found in standard input",
		"a b --urls absent.txt":      "absent.txt",
		"a b - --rate NaN":           "invalid --rate",
		"a b - --timeout 0s":         "not positive",
		"a b - --scheme ftp":         "invalid --scheme",
		"a b - --host a/b":           "invalid --host",
		"a b - --fail-on error":      "invalid --fail-on",
		"a b - --ignore-header x-a:": "invalid header name",
	} {
		wantError(t, "compare --dry-run "+args, want)
	}
}
