package main

import (
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"aether.io/aether/internal/routing"
)

func TestSharedProxyMemoryIsAQuantity(t *testing.T) {
	for name, c := range map[string]struct {
		args []string
		want int64
		why  string // expected error; empty if valid
	}{
		"the default":                  {nil, routing.DefaultSharedMemory, ""},
		"a quantity":                   {[]string{"--shared-proxy-memory=1Gi"}, 1 << 30, ""},
		"a number as charts render it": {[]string{"--shared-proxy-memory=4.02653184e+08"}, 402653184, ""},
		"zero means unlimited":         {[]string{"--shared-proxy-memory=0"}, 0, ""},
		"not a quantity":               {[]string{"--shared-proxy-memory=much"}, 0, `--shared-proxy-memory "much"`},
		"negative quantity":            {[]string{"--shared-proxy-memory=-1Mi"}, 0, `--shared-proxy-memory "-1Mi"`},
	} {
		t.Run(name, func(t *testing.T) {
			var f flags
			cmd := &cobra.Command{}
			f.register(cmd)
			if err := cmd.ParseFlags(c.args); err != nil {
				t.Fatal(err)
			}
			switch err := f.check(); {
			case c.why == "" && err != nil:
				t.Error(err)
			case c.why == "" && f.common.SharedProxyMemory != c.want:
				t.Errorf("%d bytes, want %d", f.common.SharedProxyMemory, c.want)
			case c.why != "" && (err == nil || !strings.Contains(err.Error(), c.why)):
				t.Errorf("error %v, want it to mention %s", err, c.why)
			}
		})
	}
}

func parseFlags(t *testing.T, args ...string) flags {
	t.Helper()
	var f flags
	cmd := &cobra.Command{}
	f.register(cmd)
	if err := cmd.ParseFlags(args); err != nil {
		t.Fatal(err)
	}
	return f
}

func TestExcludedRuntimeClassesAreAList(t *testing.T) {
	f := parseFlags(t, "--mesh-excluded-runtime-classes=gvisor,kata")
	if got := f.common.MeshExcludedRuntimeClasses; !slices.Equal(got, []string{"gvisor", "kata"}) {
		t.Errorf("got %q, want gvisor and kata", got)
	}
}

func TestWatchedNamespacesIncludeReleaseNamespace(t *testing.T) {
	for name, c := range map[string]struct {
		args []string
		want []string
	}{
		"all":                                   {nil, nil},
		"all, if none are given":                {[]string{"--watch-namespaces="}, nil},
		"release namespace is added and sorted": {[]string{"--watch-namespaces=shop,billing"}, []string{"aether-system", "billing", "shop"}},
		"duplicates are removed":                {[]string{"--watch-namespaces=shop,aether-system,shop"}, []string{"aether-system", "shop"}},
		"only the release namespace":            {[]string{"--watch-namespaces=edge", "--release-namespace=edge"}, []string{"edge"}},
	} {
		f := parseFlags(t, c.args...)
		if got := f.watched(); !slices.Equal(got, c.want) || (got == nil) != (c.want == nil) {
			t.Errorf("%s: %v, want %v", name, got, c.want)
		}
		if err := f.check(); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestInvalidNamesAreRejected(t *testing.T) {
	var many []string
	for i := range 66 {
		many = append(many, "n"+strings.Repeat("x", i))
	}
	for arg, want := range map[string]string{
		"--gateway-class=A b":                           `--gateway-class "A b" is not a valid object name`,
		"--startup-taint=a:NoSchedule":                  `--startup-taint "a:NoSchedule" is not a valid taint key`,
		"--mesh-http=ondemand":                          `--mesh-http "ondemand" is neither declared nor on-demand`,
		"--detach-draining-agents":                      "--detach-draining-agents needs --mesh-enabled",
		"--startup-taint=a":                             "--startup-taint needs --mesh-enabled",
		"--gateway-class=":                              `--gateway-class "" is not a valid object name`,
		"--watch-namespaces=Shop":                       `--watch-namespaces: "Shop" is not a valid namespace name`,
		"--watch-namespaces=" + strings.Join(many, ","): "--watch-namespaces: 67 namespaces, including the release namespace, exceed the limit of 65",
	} {
		f := parseFlags(t, arg)
		if err := f.check(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%.40s: %v, want %s", arg, err, want)
		}
	}
}
