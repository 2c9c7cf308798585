package analyze_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"aether.io/aether/internal/cli/loader"
	"aether.io/aether/internal/diagnose/analyze"
	"aether.io/aether/internal/diagnose/analyze/code"
	"aether.io/aether/internal/model/object"
)

// config returns a configuration in which codes of the given scope are reported.
func config(scope code.Scope) analyze.Config {
	return analyze.Config{
		ControllerName: "config.aether.io/gateway-controller", ReleaseNamespace: "aether-system", Now: time.Now(),
		Complete: scope == code.Complete, Live: scope == code.Cluster, Standalone: scope == code.Standalone,
	}
}

// reader is shared by all tests, because compiling the CRDs is slow.
var reader = sync.OnceValues(func() (*loader.Reader, error) { return loader.New(nil) })

func read(t *testing.T, manifests string) []analyze.Document {
	t.Helper()
	file := filepath.Join(t.TempDir(), "manifests.yaml")
	if err := os.WriteFile(file, []byte(manifests), 0o600); err != nil {
		t.Fatal(err)
	}
	r, err := reader()
	if err != nil {
		t.Fatal(err)
	}
	documents, err := r.Read(t.Context(), []string{file})
	if err != nil {
		t.Fatal(err)
	}
	return documents
}

func run(t *testing.T, c analyze.Config, manifests string) []analyze.Finding {
	t.Helper()
	list, err := analyze.Run(c, read(t, manifests))
	if err != nil {
		t.Fatal(err)
	}
	for i := range list {
		list[i].File = ""
	}
	return list
}

func codes(list []analyze.Finding) []code.ID {
	var out []code.ID
	for _, f := range list {
		out = append(out, f.Code)
	}
	slices.Sort(out)
	return slices.Compact(out)
}

// triggers maps each code without example manifests to a function that triggers it.
var triggers = map[code.ID]func(*testing.T) []analyze.Finding{
	"AET2010": func(*testing.T) []analyze.Finding { // only older controllers set this reason
		c := metav1.Condition{Type: "Accepted", Status: metav1.ConditionFalse, Reason: "HostnameConflict"}
		return []analyze.Finding{analyze.FindingFor(object.Key{Kind: object.GRPCRoute, Name: "rpc"}, c)}
	},
	code.ProtectionUnknown:   unlistedSecurityPolicies,
	code.GatewayClassAssumed: anAssumedGatewayClass,
	code.ClassDeleting:       deletingClass,
	code.Unlisted:            aKindThatIsNotListed,
	code.CertificateExpiring: func(t *testing.T) []analyze.Finding { return aCertificate(t, "shop.example.com", 10*day) },
	code.CertificateExpired:  func(t *testing.T) []analyze.Finding { return aCertificate(t, "shop.example.com", -day) },
	code.CertificateHost:     func(t *testing.T) []analyze.Finding { return aCertificate(t, "blog.example.com", 90*day) },
	code.Uncoded:             aConditionWithoutACode,
	code.IngressVerdict:      theVerdicts,
	code.IngressSummary:      theVerdicts,
	code.ControllerVerdict:   theVerdicts,
	code.IngressClassMissing: theServedClassFindings,
	code.IngressClusterIP:    theServedClassFindings,
	code.IngressRestricted:   theControllerFindings,
	code.ControllerDiffers:   theControllerFindings,
	code.ControllerConverted: theControllerFindings,
	code.ControllerUnknown:   theControllerFindings,
	"AET1104":                aGatewayWithoutAnAddress,
	"AET1110":                aDedicatedGatewayWhileDisabled,
	"AET1215":                aListenerOverQuota,
	"AET2008":                routeOverQuota,
	"AET3201":                anInvalidAccessPolicy,
	code.SuspectPort:         aViewerWithAWrongTargetPort,
	code.UnreadyService:      aMeshedServiceWithoutEndpoints,
	code.AwaitsMesh:          aPolicyThatAwaitsItsNamespace,
	code.Partial:             aViewerWithAWrongTargetPort,
	code.AccessPruned:        aPrunedAllowRule,
}

// anInvalidAccessPolicy has a label key whose prefix is too long, which the CRD cannot check.
func anInvalidAccessPolicy(t *testing.T) []analyze.Finding {
	t.Helper()
	return run(t, config(code.Anywhere), `{apiVersion: config.aether.io/v1, kind: AccessPolicy, metadata: {name: cart, namespace: shop},
  spec: {podSelector: {matchLabels: {`+strings.Repeat("a.", 130)+`io/app: cart}}}}`)
}

func TestEveryCodeIsTriggeredByItsExampleAndNotByTheFix(t *testing.T) {
	for _, c := range code.All() {
		t.Run(string(c.ID), func(t *testing.T) {
			wrong, right := c.Example()
			other := triggers[c.ID]
			if (wrong == "") == (other == nil) {
				t.Fatalf("want an example or a test of its own, and not both")
			}
			if other != nil {
				if list := other(t); !slices.Contains(codes(list), c.ID) {
					t.Errorf("not found: %v", list)
				}
				return
			}
			if list := run(t, config(c.Scope), wrong); !slices.Contains(codes(list), c.ID) {
				t.Errorf("not found in the example: %v", list)
			}
			list := run(t, config(c.Scope), right)
			if slices.Contains(codes(list), c.ID) {
				t.Errorf("found in the fixed example: %v", list)
			}
			for _, f := range list {
				if f.Severity == code.Error {
					t.Errorf("the fixed example has an error: %v", f)
				}
			}
		})
	}
}

func TestCodesAreWellFormed(t *testing.T) {
	seen := map[code.ID]bool{}
	for _, c := range code.All() {
		if seen[c.ID] || len(c.ID) != 7 || !strings.HasPrefix(string(c.ID), "AET") {
			t.Errorf("%s is a duplicate or malformed", c.ID)
		}
		seen[c.ID] = true
		for what, text := range map[string]string{"meaning": c.Meaning, "fix": c.Fix} {
			if !strings.HasSuffix(text, ".") {
				t.Errorf("%s: %s does not end with a period: %q", c.ID, what, text)
			}
		}
		if c.Title == "" || strings.HasSuffix(c.Title, ".") {
			t.Errorf("%s: title %q", c.ID, c.Title)
		}
	}
}

func TestAnEmptyListenerMayStillServeAnInvalidRoute(t *testing.T) {
	const invalid = `---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: shop}
spec: {parentRefs: [{name: web}], rules: [{backendRefs: [{name: shop, port: 80, weight: ten}]}]}
`
	for route, want := range map[string]bool{"": false, invalid: true} {
		list := run(t, config(code.Complete), gatewayOfOne+route)
		n := slices.IndexFunc(list, func(f analyze.Finding) bool { return f.Code == code.NoRoutes })
		if n < 0 || strings.Contains(list[n].Message, "last known good") != want {
			t.Errorf("got %v, want %s with a caveat = %t", list, code.NoRoutes, want)
		}
	}
}
