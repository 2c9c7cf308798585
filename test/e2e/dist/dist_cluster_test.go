//go:build cluster

// Package dist_test runs "make images" and "make dist" and uses their output outside the checkout.
package dist_test

import (
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/google/go-containerregistry/pkg/name"
	"github.com/google/go-containerregistry/pkg/registry"
	"github.com/google/go-containerregistry/pkg/v1/remote"

	"aether.io/aether/test/cluster/build"
	"aether.io/aether/test/framework/freeport"
	"aether.io/aether/test/framework/instance"
)

const version = "v9.8.7"

// makeRelease runs make, pushing to a new registry on loopback, and changes to the output directory.
// It returns the repository root and the registry's address.
func makeRelease(t *testing.T, platforms string) (root, address string) {
	t.Helper()
	root, err := build.Root(".")
	check(t, err)
	server := httptest.NewServer(registry.New(registry.Logger(slog.NewLogLogger(slog.DiscardHandler, slog.LevelInfo))))
	t.Cleanup(server.Close)
	address = server.Listener.Addr().String()
	dir, docker := t.TempDir(), t.TempDir()
	check(t, os.WriteFile(filepath.Join(docker, "config.json"), []byte("{}"), 0o600))
	t.Chdir(dir)
	// GOOS and GOARCH must affect neither the build tools nor the output.
	run(t, "env", "MAKEFLAGS=", "DOCKER_CONFIG="+docker, "GOOS=windows", "GOARCH=386",
		"make", "-C", root, "images", "dist", "VERSION="+version, "DIST="+dir, "REGISTRY="+address, "PLATFORMS="+platforms)
	run(t, "sha256sum", "--check", "--strict", "SHA256SUMS")
	return root, address
}

func TestReleaseWorksOutsideTheCheckout(t *testing.T) {
	root, address := makeRelease(t, "linux/"+runtime.GOARCH)
	unpacked, err := filepath.Abs("aether-" + version + "-linux-" + runtime.GOARCH)
	check(t, err)
	run(t, "tar", "-xzf", unpacked+".tar.gz")
	aetherctl, example := filepath.Join(unpacked, "aetherctl"), filepath.Join(unpacked, "examples/quickstart")

	t.Run("version and licenses", func(t *testing.T) {
		contains(t, run(t, aetherctl, "version"), version)
		notices, err := os.ReadFile(filepath.Join(unpacked, "THIRD_PARTY_NOTICES"))
		check(t, err)
		contains(t, string(notices), "Gateway API CustomResourceDefinitions", "= sigs.k8s.io/gateway-api@", "= golang.org/x/sys@")
	})
	t.Run("charts", func(t *testing.T) { checkCharts(t, root, address) })
	t.Run("analyze", func(t *testing.T) {
		t.Setenv("GOMODCACHE", t.TempDir())
		run(t, aetherctl, "analyze", example)
		// Only the Gateway API CRD limits the weight.
		const invalid = "{apiVersion: gateway.networking.k8s.io/v1, kind: HTTPRoute, metadata: {name: a}, spec: {rules: [{backendRefs: [{name: a, port: 80, weight: 2000000}]}]}}"
		check(t, os.WriteFile("invalid.yaml", []byte("---\n"+invalid), 0o600))
		out, err := exec.CommandContext(t.Context(), aetherctl, "analyze", "invalid.yaml").CombinedOutput()
		if err == nil {
			t.Error("analyze accepted an invalid route")
		}
		contains(t, string(out), "weight", "1000000")
	})
	t.Run("standalone", func(t *testing.T) {
		t.Setenv("GOMODCACHE", t.TempDir())
		checkStandalone(t, aetherctl, example)
	})
}

// checkCharts verifies that the packaged charts select the images of the same build.
func checkCharts(t *testing.T, root, address string) {
	t.Helper()
	cache, err := build.Cache()
	check(t, err)
	helm, err := build.Helm(root).Find(cache)
	check(t, err)
	render := func(args ...string) string {
		return run(t, helm, append([]string{"template", "--kube-version=1.30.0", "aether"}, args...)...)
	}
	if render("aether-crds-9.8.7.tgz") != render(filepath.Join(root, "charts/crds")) {
		t.Error("the packaged CRD chart renders differently from its source")
	}
	const mesh = "--set=mesh.enabled=true,mesh.removal.hook=always"
	byDefault, byDigest := render("aether-9.8.7.tgz", mesh), render("aether-9.8.7.tgz", mesh, "--values", "images/values.yaml")
	for _, program := range []string{"aether-controller", "aether-proxy", "aether-agent", "aether-registrar", "aetherctl"} {
		tag, err := name.NewTag(address + "/" + program + ":" + version)
		check(t, err)
		index, err := remote.Head(tag)
		check(t, err)
		contains(t, byDefault, address+"/"+program+"@"+index.Digest.String())
		contains(t, byDigest, address+"/"+program+"@"+index.Digest.String())
	}
	repository, digest := address+"/aether-proxy", "sha256:"+strings.Repeat("1", 64)
	for values, want := range map[string]string{
		"tag=other":                           repository + ":other",
		"digest=" + digest:                    repository + "@" + digest,
		"repository=mirror.test/aether-proxy": "mirror.test/aether-proxy:" + version,

		// With --reuse-values, the defaults are those of the previous chart.
		"repository=aether.io/aether-proxy":      repository + "@sha256:",
		"repository=aether.invalid/aether-proxy": repository + "@sha256:",

		// Values files of "make images" select images that were loaded into the nodes.
		"repository=aether.io/aether-proxy,images.proxy.tag=0.3.0":    "aether.io/aether-proxy:0.3.0",
		"repository=aether.invalid/aether-proxy,images.proxy.tag=dev": "aether.invalid/aether-proxy:dev",
	} {
		contains(t, render("aether-9.8.7.tgz", "--set-string=images.proxy."+values), `image: "`+want)
	}
}

// checkStandalone sends a request through the quickstart example.
func checkStandalone(t *testing.T, aetherctl, example string) {
	t.Helper()
	backend, err := instance.StartBackend("shop", 0)
	check(t, err)
	defer backend.Close()
	file, port := filepath.Join(example, "backends.yaml"), strconv.Itoa(backend.Port)
	text, err := os.ReadFile(file)
	check(t, err)
	check(t, os.WriteFile(file, []byte(strings.NewReplacer("18081", port, "18082", port).Replace(string(text))), 0o600))
	offset, err := freeport.Offset(8080)
	check(t, err)
	in, err := instance.Start(t.Context(), instance.Config{Aetherctl: aetherctl, Envoy: os.Getenv("AETHER_ENVOY"), Dir: example, StateDir: t.TempDir(), Offset: offset})
	check(t, err)
	if code, body := in.Get(t.Context(), &http.Client{Timeout: time.Minute}, 8080, "shop.example.com", "/"); code != http.StatusOK || body != "shop" {
		t.Errorf("got %d %q, want the backend's response\n%s", code, body, in.Dump())
	}
	check(t, in.Stop())
}

func run(t *testing.T, program string, args ...string) string {
	t.Helper()
	out, err := exec.CommandContext(t.Context(), program, args...).CombinedOutput()
	if err != nil {
		t.Fatalf("%s %s: %v\n%s", program, strings.Join(args, " "), err, out)
	}
	return string(out)
}

func contains(t *testing.T, text string, wanted ...string) {
	t.Helper()
	for _, want := range wanted {
		if !strings.Contains(text, want) {
			t.Errorf("missing %q in:\n%.2000s", want, text)
		}
	}
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
