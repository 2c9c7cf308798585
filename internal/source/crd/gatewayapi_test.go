package crd

import (
	"errors"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"aether.io/aether/test/framework/programs"
)

func TestGatewayModuleMatchesGoMod(t *testing.T) {
	programs.Track(t, "go.mod")
	out, err := exec.Command("go", "list", "-m", "-f", "{{.Path}}@{{.Version}}", "sigs.k8s.io/gateway-api").Output()
	if got := strings.TrimSpace(string(out)); err != nil || got != gatewayModule {
		t.Errorf("go.mod requires %q (%v), but the module cache is searched for %q", got, err, gatewayModule)
	}
}

func TestModuleCacheServesTheSameKinds(t *testing.T) {
	files, err := findStandardChannel(moduleDirs)
	if err != nil {
		t.Fatal(err)
	}
	v, err := Own()
	if err != nil {
		t.Fatal(err)
	}
	if err := v.addAll(files, "."); err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(validator(t).served, v.served); diff != "" {
		t.Errorf("served versions (-this build +module cache):\n%s", diff)
	}
}

func TestMissingModuleNamesTheFix(t *testing.T) {
	_, err := findStandardChannel(slices.Values([]string{t.TempDir()}))
	if !errors.Is(err, ErrMissing) || !strings.Contains(err.Error(), "go mod download "+gatewayModule) {
		t.Errorf("got %v", err)
	}
}
