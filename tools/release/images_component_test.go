//go:build component

package main

import (
	"bytes"
	"crypto/x509"
	"debug/elf"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-containerregistry/pkg/authn"
	"github.com/google/go-containerregistry/pkg/name"
	"github.com/google/go-containerregistry/pkg/registry"
	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/remote"
	"github.com/google/go-containerregistry/pkg/v1/tarball"
	"github.com/google/go-containerregistry/pkg/v1/types"
	"github.com/google/go-containerregistry/pkg/v1/validate"
	"sigs.k8s.io/yaml"

	"aether.io/aether/test/framework/must"
)

var machines = map[string]elf.Machine{"amd64": elf.EM_X86_64, "arm64": elf.EM_AARCH64}

func (s tree) savedImage(program, arch string) v1.Image {
	s.t.Helper()
	tag, err := name.NewTag("aether.invalid/" + program + ":v1.2.3")
	must.NoError(s.t, err)
	image, err := tarball.ImageFromPath(s.output("images/linux-"+arch+"/"+program+".tar"), &tag)
	must.NoError(s.t, err)
	return image
}

func (s tree) checkValues(want imageValues) {
	s.t.Helper()
	var got values
	must.NoError(s.t, yaml.UnmarshalStrict(s.read(valuesFile), &got))
	if diff := cmp.Diff(map[string]imageValues{"agent": want}, got.Images); diff != "" {
		s.t.Errorf("values (-want +got):\n%s", diff)
	}
}

func TestImagesCoverEveryProgramAndArchitecture(t *testing.T) {
	s := newTree(t)
	must.NoError(t, s.run("images"))
	s.checkValues(imageValues{Repository: "aether.invalid/aether-agent", Tag: "v1.2.3"})
	for _, program := range []string{"aether-agent", "aetherctl"} {
		for arch := range machines {
			t.Run(program+" "+arch, func(t *testing.T) { checkImage(t, s.savedImage(program, arch), program, arch) })
		}
	}
}

func checkImage(t *testing.T, image v1.Image, program, arch string) {
	t.Helper()
	config, err := image.ConfigFile()
	must.NoError(t, err)
	const label = "org.opencontainers.image."
	want := v1.Config{
		Entrypoint: []string{"/usr/local/bin/" + program}, User: "65532:65532",
		Env:    []string{"PATH=/usr/local/bin:/usr/bin:/bin", "HOME=/tmp"},
		Labels: map[string]string{label + "title": program, label + "version": "v1.2.3", label + "revision": "abc", label + "licenses": "Apache-2.0"},
	}
	if diff := cmp.Diff(want, config.Config); diff != "" || config.Platform().String() != "linux/"+arch {
		t.Errorf("configuration for %s (-want +got):\n%s", config.Platform(), diff)
	}
	layer, err := image.LayerByDiffID(config.RootFS.DiffIDs[0])
	must.NoError(t, err)
	stream, err := layer.Uncompressed()
	must.NoError(t, err)
	defer stream.Close()
	contents, modes := untar(t, stream)
	// These modes let any user ID run the program.
	wantModes := map[string]int64{
		"etc/": 0o755, "etc/ssl/": 0o755, "etc/ssl/certs/": 0o755, "etc/ssl/certs/ca-certificates.crt": 0o644,
		"licenses/": 0o755, "licenses/LICENSE": 0o644, "licenses/THIRD_PARTY_NOTICES": 0o644,
		"usr/": 0o755, "usr/local/": 0o755, "usr/local/bin/": 0o755, "usr/local/bin/" + program: 0o755, "tmp/": 0o1777,
	}
	if program == "aether-agent" {
		wantModes["usr/local/bin/aether-cni"] = 0o755
	}
	if diff := cmp.Diff(wantModes, modes); diff != "" {
		t.Errorf("files (-want +got):\n%s", diff)
	}
	binary, err := elf.NewFile(bytes.NewReader(contents["usr/local/bin/"+program]))
	must.NoError(t, err)
	if binary.Machine != machines[arch] {
		t.Errorf("the binary is for %s", binary.Machine)
	}
	var roots []string
	for block, rest := pem.Decode(contents["etc/ssl/certs/ca-certificates.crt"]); block != nil; block, rest = pem.Decode(rest) {
		root, err := x509.ParseCertificate(block.Bytes)
		must.NoError(t, err)
		roots = append(roots, root.Subject.CommonName)
	}
	for _, root := range []string{"ISRG Root X1", "Amazon Root CA 1", "GTS Root R1", "DigiCert Global Root G2"} {
		if !slices.Contains(roots, root) {
			t.Errorf("the %d CA certificates lack %s", len(roots), root)
		}
	}
}

func TestPlatformsNarrowsImages(t *testing.T) {
	s := newTree(t)
	// Unquoted, YAML would read this commit hash as a number.
	must.NoError(t, s.run("-platforms", "linux/arm64 darwin/arm64", "-version", "1234e56", "images"))
	s.checkValues(imageValues{Repository: "aether.invalid/aether-agent", Tag: "1234e56"})
	got, err := fs.Glob(os.DirFS(s.output("images")), "*/*")
	must.NoError(t, err)
	if diff := cmp.Diff([]string{"linux-arm64/aether-agent.tar", "linux-arm64/aetherctl.tar"}, got); diff != "" {
		t.Error(diff)
	}
}

// startRegistry starts a registry that requires the password "correct". It stores the given password
// as "docker login" does, and returns the registry's address.
func startRegistry(t *testing.T, password string) string {
	t.Helper()
	handler := registry.New(registry.Logger(slog.NewLogLogger(slog.DiscardHandler, slog.LevelInfo)))
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if _, got, _ := r.BasicAuth(); got != "correct" {
			w.Header().Set("WWW-Authenticate", `Basic realm="test"`)
			w.WriteHeader(http.StatusUnauthorized)
			return
		}
		handler.ServeHTTP(w, r)
	}))
	t.Cleanup(server.Close)
	address, dir := server.Listener.Addr().String(), t.TempDir()
	config := fmt.Appendf(nil, `{"auths": {%q: {"username": "user", "password": %q}}}`, address, password)
	must.NoError(t, os.WriteFile(filepath.Join(dir, "config.json"), config, 0o600))
	t.Setenv("DOCKER_CONFIG", dir)
	return address
}

func TestPushWritesValuesPinnedByDigest(t *testing.T) {
	prefix := startRegistry(t, "correct") + "/team"
	pushed, other := newTree(t), newTree(t)
	must.NoError(t, pushed.run("-registry", prefix, "images"))
	must.NoError(t, other.run("images"))
	digests := map[string]string{}
	for _, program := range []string{"aether-agent", "aetherctl"} {
		tag, err := name.NewTag(prefix + "/" + program + ":v1.2.3")
		must.NoError(t, err)
		for arch := range machines {
			index, err := remote.Get(tag, remote.WithAuthFromKeychain(authn.DefaultKeychain), remote.WithPlatform(v1.Platform{OS: "linux", Architecture: arch}))
			must.NoError(t, err)
			digests[program] = index.Digest.String()
			image, err := index.Image()
			must.NoError(t, err)
			must.NoError(t, validate.Image(image))
			manifest, err := image.Manifest()
			must.NoError(t, err)
			got := []types.MediaType{index.MediaType, manifest.MediaType, manifest.Config.MediaType, manifest.Layers[0].MediaType}
			if diff := cmp.Diff([]types.MediaType{types.OCIImageIndex, types.OCIManifestSchema1, types.OCIConfigJSON, types.OCILayer}, got); diff != "" {
				t.Errorf("media types of %s for %s (-want +got):\n%s", program, arch, diff)
			}
			saved, err := other.savedImage(program, arch).ConfigName()
			must.NoError(t, err)
			if manifest.Config.Digest != saved {
				t.Errorf("%s for %s has ID %s in the registry and %s in the archive", program, arch, manifest.Config.Digest, saved)
			}
		}
	}
	want := imageValues{Repository: prefix + "/aether-agent", Tag: "v1.2.3", Digest: digests["aether-agent"]}
	pushed.checkValues(want)

	// A second checkout reproduces the digest.
	must.NoError(t, other.run("-registry", prefix+"/", "-platforms", "linux/arm64,linux/amd64", "images"))
	other.checkValues(want)
}

func TestRejectedLoginFailsBeforeCompilingAndLeavesNoValues(t *testing.T) {
	s, address := newTree(t), startRegistry(t, "wrong")
	must.NoError(t, s.run("-platforms", "linux/"+runtime.GOARCH, "images"))
	wantError(t, s.run("-registry", address, "-ldflags", "-invalid", "images"), "cannot push to "+address+"/aether-agent")
	if _, err := os.Stat(s.output(valuesFile)); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("the previous values file remains (%v)", err)
	}
}

func TestChartImageWithoutProgramIsRejected(t *testing.T) {
	s := newTree(t)
	must.NoError(t, os.RemoveAll(filepath.Join(s.root, "cmd/aether-agent")))
	wantError(t, s.run("-platforms", "linux/"+runtime.GOARCH, "images"), "images.agent.repository: there is no program cmd/aether-agent")
}
