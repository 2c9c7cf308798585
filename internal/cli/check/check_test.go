package check

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// outcome maps check names to fragments of their text, separated by " … ". The text starts with the result.
type outcome map[string]string

// mismatch returns how a report differs from an outcome, or "". Other checks must not fail or warn.
func mismatch(report Report, want outcome) string {
	found := 0
	for _, c := range report.Checks {
		text := fmt.Sprintf("%s %s %s %v", c.Result, c.Reason, c.Message, c.Findings)
		fragments, named := want[c.Name]
		if !named {
			if c.Result == Failed || c.Result == Warning {
				return "unexpected " + c.Name + ": " + text
			}
			continue
		}
		found++
		for n, fragment := range strings.Split(fragments, " … ") {
			if !strings.Contains(text, fragment) || n == 0 && !strings.HasPrefix(text, fragment) {
				return fmt.Sprintf("%s lacks %q: %s", c.Name, fragment, text)
			}
		}
		if slices.ContainsFunc(c.Findings, func(f Finding) bool { return f.Fix == "" }) {
			return c.Name + " has a finding without a fix: " + text
		}
	}
	if found != len(want) {
		return "the outcome names an unknown check"
	}
	return ""
}

func TestResults(t *testing.T) {
	forbidden := errors.New("forbidden")
	check := func(name string, f func(*verdict)) definition {
		return definition{name, func(_ *facts, v *verdict) { v.ok("fine"); f(v) }}
	}
	got := evaluate(&facts{}, []definition{
		check("root", func(v *verdict) {
			v.warn("minor").fix("later")
			v.fail("broken").about("b").fix("repair")
			v.fail("broken").about("a").fix("repair")
		}),
		check("effect", func(v *verdict) { v.fail("broken").causedBy("root") }),
		check("indirect", func(v *verdict) { v.fail("broken").causedBy("effect") }),
		check("warned", func(v *verdict) { v.warn("minor").fix("later"); v.fail("broken").causedBy("root") }),
		check("own", func(v *verdict) { v.known(forbidden); v.fail("broken").fix("repair").causedBy("warned") }),
		check("partial", func(v *verdict) { v.known(nil, forbidden) }),
		check("off", func(v *verdict) { v.notApplicable("disabled") }),
		check("healthy", func(*verdict) {}),
	})
	var text strings.Builder
	if err := got.Print(&text); err != nil {
		t.Fatal(err)
	}
	want := `failed   root                 a, b: broken
                                fix: repair
                              minor
                                fix: later
skipped  effect               fix root first
skipped  indirect             fix root first
warning  warned               minor
                                fix: later
failed   own                  broken
                                fix: repair
                              not checked: forbidden
skipped  partial              forbidden
skipped  off                  disabled
ok       healthy              fine

1 ok, 1 warning, 2 failed, 4 skipped
The result is incomplete: 2 checks could not run in full.
`
	if diff := cmp.Diff(want, text.String()); diff != "" || got.Passed || got.Complete {
		t.Errorf("passed %t, complete %t, -want +got:\n%s", got.Passed, got.Complete, diff)
	}
}

func TestUntrustedTextIsBoundedAndEscaped(t *testing.T) {
	report := evaluate(&facts{}, []definition{{"noisy", func(_ *facts, v *verdict) {
		for n := range 1000 {
			v.fail("%d\x1b[2J\nok %s", n, strings.Repeat("x", 1<<16)).fix("none")
		}
	}}})
	var text strings.Builder
	if err := report.Print(&text); err != nil {
		t.Fatal(err)
	}
	if got := text.String(); len(got) > 2*maxFindings*maxMessage || strings.ContainsAny(got, "\x1b") || strings.Contains(got, "\nok") || !strings.Contains(got, "and 980 more findings") {
		t.Errorf("%d bytes: %.300q", len(got), got)
	}
}

func TestSampleCoversEveryWorkload(t *testing.T) {
	var pods []*pod
	add := func(namespace string, ready bool) {
		pods = append(pods, &pod{Pod: corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: namespace}}, ready: ready})
	}
	for range 100 {
		add("large", true)
		add("large", false)
	}
	add("small", false)
	var got []string
	for _, p := range sample(pods)[:3] {
		got = append(got, fmt.Sprint(p.Namespace, " ", p.ready))
	}
	if diff := cmp.Diff([]string{"large false", "small false", "large true"}, got); diff != "" {
		t.Error(diff)
	}
}

func TestKubernetesVersion(t *testing.T) {
	for version, want := range map[string]string{
		"v1.29.9-eks-a737599": "failed … upgrade the cluster to Kubernetes 1.30", "v1.30.0-gke.1": "ok", "v1.34.1+k3s1": "ok", "unknown": "skipped CannotRun",
	} {
		if why := mismatch(evaluate(&facts{version: version}, clusterChecks()[:1]), outcome{kubernetesVersion: want}); why != "" {
			t.Errorf("%s: %s", version, why)
		}
	}
	if chart, err := os.ReadFile("../../../charts/aether/Chart.yaml"); err != nil || !strings.Contains(string(chart), `kubeVersion: ">= `+oldestKubernetes+".") {
		t.Errorf("the chart's kubeVersion is not %s: %v", oldestKubernetes, err)
	}
}

func TestEveryCheckIsDocumented(t *testing.T) {
	page, err := os.ReadFile("../../../docs/reference/installation-checks.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, d := range append(installedChecks(), preChecks()...) {
		if !strings.Contains(string(page), "| `"+d.name+"` |") {
			t.Errorf("the reference has no row for %s", d.name)
		}
	}
}
