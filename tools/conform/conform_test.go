package main

import (
	"errors"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/google/go-cmp/cmp"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"
	"sigs.k8s.io/yaml"

	"aether.io/aether/internal/routing"
)

func TestBackendImagesAreFoundInManifests(t *testing.T) {
	file := func(text string) *fstest.MapFile { return &fstest.MapFile{Data: []byte(text)} }
	for name, test := range map[string]struct {
		files fstest.MapFS
		want  map[string]string
		err   string
	}{
		"every tag of a known image": {
			fstest.MapFS{
				"base/manifests.yaml": file("      - image: " + echo + ":v1\n        image: '" + echo + ":v3'\n"),
				"tests/a.yaml":        file("image: " + echo + ":v2"), "tests/b.yaml": file("image: example.test/other:v1"),
				"mesh/c.yaml": file("image: " + meshEcho + ":v4"),
			},
			map[string]string{echo + ":v1": echo, echo + ":v2": echo, echo + ":v3": echo, meshEcho + ":v4": meshEcho},
			"",
		},
		"unknown image in the base manifests": {fstest.MapFS{"base/manifests.yaml": file("image: example.test/other:v1")}, nil, "base/manifests.yaml needs image example.test/other:v1"},
		"no known image":                      {fstest.MapFS{"base/manifests.yaml": file("kind: Namespace")}, nil, "have no image"},
	} {
		t.Run(name, func(t *testing.T) {
			got, err := backends(test.files)
			if diff := cmp.Diff(test.want, got); diff != "" {
				t.Error(diff)
			}
			if test.err == "" && err != nil || test.err != "" && (err == nil || !strings.Contains(err.Error(), test.err)) {
				t.Errorf("error %v, want %q", err, test.err)
			}
		})
	}
}

func TestSuiteOutputIsParsed(t *testing.T) {
	got, err := readResults(strings.NewReader("=== RUN   TestConformance\nconformance: PASS A\n    conformance: PASS no\nconformance: SKIP B\n" +
		"    \tMessages: no address\nconformance: FAIL C\n"))
	want := results{passed: []string{"A"}, skipped: []string{"B"}, failed: []string{"C"}, failures: []string{"Messages: no address"}}
	if err != nil || !cmp.Equal(got, want, cmp.AllowUnexported(results{})) {
		t.Errorf("got %+v, %v, want %+v", got, err, want)
	}
}

func TestEveryTestMustRunOnce(t *testing.T) {
	if err := errors.Join(checkShared(results{skipped: dedicatedTests}), checkDedicated(results{passed: dedicatedTests})); err != nil {
		t.Error(err)
	}
	if err := checkShared(results{skipped: []string{dedicatedTests[0], "MeshPorts"}}); err == nil || !strings.HasSuffix(err.Error(), ": MeshPorts") {
		t.Errorf("got %v, want an error that names MeshPorts", err)
	}
	if err := checkDedicated(results{passed: dedicatedTests[1:]}); err == nil || !strings.HasSuffix(err.Error(), ": "+dedicatedTests[0]) {
		t.Errorf("got %v, want an error that names %s", err, dedicatedTests[0])
	}
}

func TestUsableAddressIsLastInPool(t *testing.T) {
	if got := usable.String(); got != "198.19.64.255" {
		t.Errorf("usable is %s", got)
	}
}

// reported returns a passing report with one unsupported feature, modified by change.
func reported(change func(core, extended map[string]any)) []byte {
	var supported []string
	for _, f := range routing.NewestFeatures() {
		if f.Name != "Gateway" && f.Name != "HTTPRoute" && f.Name != "ReferenceGrant" {
			supported = append(supported, string(f.Name))
		}
	}
	good := func() map[string]any {
		return map[string]any{"result": "success", "statistics": map[string]any{"Passed": 3, "Failed": 0, "Skipped": 0}}
	}
	core, extended := good(), good()
	extended["supportedFeatures"], extended["unsupportedFeatures"] = supported, []string{"Telepathy"}
	change(core, extended)
	mesh := good()
	mesh["supportedFeatures"] = meshFeatures()
	text, err := yaml.Marshal(map[string]any{"profiles": []map[string]any{
		{"name": "GATEWAY-HTTP", "core": core, "extended": extended},
		{"name": "GATEWAY-GRPC", "core": core, "extended": extended},
		{"name": "GATEWAY-TLS", "core": core, "extended": extended},
		{"name": "GATEWAY-TCP", "core": core, "extended": extended},
		{"name": "GATEWAY-UDP", "core": core, "extended": extended},
		{"name": "MESH-HTTP", "core": good(), "extended": mesh},
		{"name": "MESH-GRPC", "core": good()},
	}})
	if err != nil {
		panic(err) // marshaling these maps cannot fail
	}
	return text
}

func TestReportMustMatchClaimedFeatures(t *testing.T) {
	for name, test := range map[string]struct {
		change func(core, extended map[string]any)
		want   string // expected error; empty means none
	}{
		"good": {func(_, _ map[string]any) {}, ""},
		"a failure": {func(core, _ map[string]any) {
			core["result"], core["statistics"] = "failure", map[string]any{"Passed": 3, "Failed": 1}
		}, "GATEWAY-HTTP, core: failure, 3 passed, 1 failed, 0 skipped"},
		"a skipped test": {func(_, extended map[string]any) {
			extended["statistics"] = map[string]any{"Passed": 3, "Skipped": 1}
		}, "GATEWAY-HTTP, extended: success, 3 passed, 0 failed, 1 skipped"},
		"nothing ran": {func(core, _ map[string]any) { core["statistics"] = map[string]any{} }, "GATEWAY-HTTP, core: success, 0 passed"},
		"a claim that was not tested": {func(_, extended map[string]any) {
			list := extended["supportedFeatures"].([]string)
			extended["supportedFeatures"], extended["unsupportedFeatures"] = list[1:], list[:1]
		}, "claimed and not tested: [" + string(first()) + "]"},
		"a tested feature that is not claimed": {func(_, extended map[string]any) {
			extended["supportedFeatures"] = append(extended["supportedFeatures"].([]string), "Telepathy")
		}, "tested and not claimed: [Telepathy]"},
	} {
		t.Run(name, func(t *testing.T) {
			err := check(reported(test.change))
			if test.want == "" && err != nil || test.want != "" && (err == nil || !strings.Contains(err.Error(), test.want)) {
				t.Errorf("got %v, want %q", err, test.want)
			}
		})
	}
	if err := check([]byte("profiles: []")); err == nil {
		t.Error("a report without profiles was accepted")
	}
}

// first returns the first supported feature, which is an extended one.
func first() gatewayv1.FeatureName { return routing.NewestFeatures()[0].Name }
