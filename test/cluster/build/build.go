// Package build provides the binaries that tests need: third-party programs and earlier revisions of
// Aether. A third-party program is installed from conda-forge where possible (see conda.go). Otherwise
// it is built from a separate Go module, which keeps its dependencies out of the product's go.mod, and
// cached at
//
//	<cache>/cluster/<name>-<key>/<name>
//
// where key is a hash of the module's files, the flags, the Go version and the platform.
package build

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
)

// ErrNotBuilt means that a program is not in the cache.
var ErrNotBuilt = errors.New("not built: run `make cluster-programs`")

// GoFlags is the environment entry with the Makefile's compiler flags. Builds that use it share compiled packages.
const GoFlags = "GOFLAGS=-trimpath -buildvcs=false -gcflags=all=-dwarf=false"

// Program describes how to obtain a third-party binary.
type Program struct {
	Name    string // file name of the binary
	Dir     string // directory of the Go module that builds it
	Package string // main package; empty means the module's root package
	LDFlags string // added to -s -w
	GCFlags string // passed to the compiler
	C       bool   // uses cgo, so it needs a C compiler and static C libraries

	prebuilt condaPackages // preferred to the source build, if set
}

// CoreDNS returns the cluster's DNS server. root is the repository root.
func CoreDNS(root string) Program {
	return Program{Name: "coredns", Dir: filepath.Join(root, "test/cluster/coredns"), prebuilt: condaCoreDNS}
}

// helmVersion is stamped into the source build. A test checks that it matches go.mod.
const helmVersion = "4.3.2"

// Helm returns the Helm CLI. root is the repository root.
func Helm(root string) Program {
	const module = "helm.sh/helm/v4"
	return Program{
		Name: "helm", Dir: filepath.Join(root, "tools/helm"), Package: module + "/cmd/helm",
		LDFlags: "-X " + module + "/internal/version.version=v" + helmVersion, prebuilt: condaHelm,
	}
}

// SPIRE returns a binary that combines the SPIRE server, the agent and the SPIFFE CSI driver. It needs
// cgo for SQLite. root is the repository root.
func SPIRE(root string) Program {
	return Program{Name: "spire", Dir: filepath.Join(root, "test/cluster/spire/program"), C: true}
}

// CertManager returns a binary that runs cert-manager's controllers, or its acmesolver. root is the repository root.
func CertManager(root string) Program {
	return Program{Name: "cert-manager", Dir: filepath.Join(root, "test/cluster/certmanager")}
}

// Collector returns the OpenTelemetry Collector that tests export to. root is the repository root.
func Collector(root string) Program {
	return Program{Name: "collector", Dir: filepath.Join(root, "tools/collector")}
}

// DNSPlan returns a program that runs the sources and the planner of external-dns. root is the repository root.
func DNSPlan(root string) Program {
	return Program{Name: "dnsplan", Dir: filepath.Join(root, "tools/dnsplan")}
}

// EnvoyGateway returns the controller of Envoy Gateway. It is not optimized, which shortens its build. root is the
// repository root.
func EnvoyGateway(root string) Program {
	return Program{
		Name: "envoy-gateway", Dir: filepath.Join(root, "tools/envoygateway"), Package: "github.com/envoyproxy/gateway/cmd/envoy-gateway",
		GCFlags: "all=-N -l -dwarf=false",
	}
}

// MeshEcho returns the "server" or the "client" of Istio's echo application, which the Gateway API mesh
// conformance tests use. root is the repository root.
func MeshEcho(root, command string) Program {
	return Program{Name: "echo-" + command, Dir: filepath.Join(root, "test/conformance/echo"), Package: "istio.io/istio/pkg/test/echo/cmd/" + command}
}

// Root returns the root of the repository that contains dir.
func Root(dir string) (string, error) {
	abs, err := filepath.Abs(dir)
	if err != nil {
		return "", err
	}
	for d := abs; ; d = filepath.Dir(d) {
		if _, err := os.Stat(filepath.Join(d, "tools", "gen", "go.mod")); err == nil {
			return d, nil
		}
		if d == filepath.Dir(d) {
			return "", fmt.Errorf("%s is not in the repository", abs)
		}
	}
}

// Cache returns the directory for downloaded and built tools.
func Cache() (string, error) {
	if dir := os.Getenv("AETHER_CACHE"); dir != "" {
		return filepath.Abs(dir)
	}
	dir, err := os.UserCacheDir()
	if err != nil {
		return "", fmt.Errorf("find the cache (set AETHER_CACHE): %w", err)
	}
	return filepath.Join(dir, "aether"), nil
}

// Tool returns the path of a helper command from test/cluster that the Makefile builds, or
// ErrNotBuilt. root is the repository root.
func Tool(root, name string) (string, error) {
	path := filepath.Join(root, ".build/cluster-tools", name)
	if _, err := os.Stat(path); err != nil {
		return "", fmt.Errorf("%s: %w", name, ErrNotBuilt)
	}
	return path, nil
}

// Find returns the program's path, or ErrNotBuilt.
func (p Program) Find(cache string) (string, error) {
	if p.prebuilt.enabled() {
		return p.prebuilt.find(cache, p.Name)
	}
	path, err := p.path(cache)
	if err != nil {
		return "", err
	}
	if _, err := os.Stat(path); err != nil {
		return "", fmt.Errorf("%s: %w", p.Name, ErrNotBuilt)
	}
	return path, nil
}

// Make returns the program's path. If the program is not cached, Make installs or builds it and writes
// progress to out. Concurrent callers wait for the first. An interrupted build resumes from Go's build
// cache.
func (p Program) Make(ctx context.Context, cache string, out io.Writer) (string, error) {
	if p.prebuilt.enabled() {
		if err := p.prebuilt.install(ctx, cache, out); err != nil {
			return "", err
		}
		return p.Find(cache)
	}
	path, err := p.path(cache)
	if err != nil {
		return "", err
	}
	dir := filepath.Dir(path)
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return "", err
	}
	unlock, err := lock(filepath.Join(dir, ".lock"))
	if err != nil {
		return "", err
	}
	defer unlock()
	if _, err := os.Stat(path); err == nil {
		return path, nil
	}
	tmp := path + ".new" // protected by the lock
	defer os.Remove(tmp)
	if err := p.compile(ctx, out, p.flags(), tmp); err != nil {
		return "", fmt.Errorf("build %s: %w", p.Name, err)
	}
	return path, os.Rename(tmp, path)
}

// flags returns the go build flags. Programs with cgo are linked statically, so they must avoid libc's
// name lookups, which load shared libraries at run time.
func (p Program) flags() []string {
	ld := strings.TrimSpace("-s -w " + p.LDFlags)
	flags := []string{"-trimpath"}
	if p.GCFlags != "" {
		flags = append(flags, "-gcflags", p.GCFlags)
	}
	if !p.C {
		return append(flags, "-ldflags", ld)
	}
	return append(flags, "-tags", "netgo,osusergo,sqlite_omit_load_extension", "-ldflags", ld+" -linkmode external -extldflags -static")
}

// compile runs go build and reports its progress.
func (p Program) compile(ctx context.Context, out io.Writer, flags []string, target string) error {
	stale := p.goCommand(ctx, append([]string{"list", "-deps", "-f", "{{if .Stale}}{{.ImportPath}}{{end}}"}, append(flags, p.target())...)...)
	var stderr bytes.Buffer
	stale.Stderr = &stderr
	list, err := stale.Output()
	if err != nil {
		return fmt.Errorf("go list: %w\n%s", err, stderr.String())
	}
	m := newMeter(out, p.Name, len(strings.Fields(string(list))))
	defer m.stop()
	cmd := p.goCommand(ctx, append([]string{"build", "-v", "-o", target}, append(flags, p.target())...)...)
	cmd.Stderr = m
	if err := cmd.Run(); err != nil {
		return fmt.Errorf("go build: %w\n%s", err, m.diagnostics())
	}
	return nil
}

func (p Program) target() string { return cmp.Or(p.Package, ".") }

// goCommand returns a go command that runs in the program's module and ignores the caller's workspace
// and GOFLAGS. The binary must be static because it goes into container images.
func (p Program) goCommand(ctx context.Context, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, "go", args...)
	cmd.Dir = p.Dir
	cgo := "CGO_ENABLED=0"
	if p.C {
		cgo = "CGO_ENABLED=1"
	}
	cmd.Env = append(os.Environ(), cgo, GoFlags, "GOWORK=off")
	cmd.Cancel = func() error { return cmd.Process.Signal(os.Interrupt) } // lets go remove its temporary files
	return cmd
}

// path returns the cache location of the source build, which may not exist yet.
func (p Program) path(cache string) (string, error) {
	h := sha256.New()
	fmt.Fprintln(h, runtime.Version(), runtime.GOOS, runtime.GOARCH, p.LDFlags)
	if p.Package != "" {
		fmt.Fprintln(h, p.Package)
	}
	if p.C || p.GCFlags != "" {
		fmt.Fprintln(h, p.flags())
	}
	files, err := filepath.Glob(filepath.Join(p.Dir, "*"))
	if err != nil {
		return "", err
	}
	found := false
	for _, f := range files { // sorted
		name := filepath.Base(f)
		if name != "go.mod" && name != "go.sum" && filepath.Ext(name) != ".go" || strings.HasSuffix(name, "_test.go") {
			continue
		}
		found = true
		data, err := os.ReadFile(f)
		if err != nil {
			return "", err
		}
		fmt.Fprintf(h, "%s %x\n", name, sha256.Sum256(data))
	}
	if !found {
		return "", fmt.Errorf("%s has no Go module", p.Dir)
	}
	key := hex.EncodeToString(h.Sum(nil))[:16]
	return filepath.Join(cache, "cluster", p.Name+"-"+key, p.Name), nil
}

// lock takes an exclusive lock on the file at path, waiting if necessary.
func lock(path string) (unlock func(), err error) {
	f, err := os.OpenFile(path, os.O_CREATE|os.O_RDWR, 0o644)
	if err != nil {
		return nil, err
	}
	if err := syscall.Flock(int(f.Fd()), syscall.LOCK_EX); err != nil {
		return nil, errors.Join(fmt.Errorf("lock %s: %w", path, err), f.Close())
	}
	return func() { _ = f.Close() }, nil
}
