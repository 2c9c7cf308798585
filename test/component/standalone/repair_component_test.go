//go:build component

package standalone_test

import (
	"crypto/x509"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"aether.io/aether/internal/discovery/health"
	"aether.io/aether/internal/process/inspect"
	"aether.io/aether/test/framework/keypair"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/wait"
)

// runAdvice runs the shell command that ends a problem in the output of "aetherctl status".
func (w *rig) runAdvice() {
	w.t.Helper()
	var command string
	wait.For(w.t, "status names a command", func() error {
		out := w.aetherctl("status")
		_, rest, found := strings.Cut(out, ", run: ")
		command, _, _ = strings.Cut(rest, "\n")
		return wait.Expect(found, "got %s", out)
	})
	wait.Contains(w.t, command, w.Output)
	if out, err := exec.CommandContext(w.t.Context(), "sh", "-c", command).CombinedOutput(); err != nil {
		w.t.Fatalf("%s: %v\n%s", command, err, out)
	}
}

func TestTheCommandInTheMessageRepairsTheCA(t *testing.T) {
	write := func(t *testing.T, dir string, cert, key []byte) {
		must.NoError(t, os.WriteFile(filepath.Join(dir, "tls.crt"), cert, 0o600))
		must.NoError(t, os.WriteFile(filepath.Join(dir, "tls.key"), key, 0o600))
	}
	for name, damage := range map[string]func(t *testing.T, dir string){
		"zeroed files":   func(t *testing.T, dir string) { write(t, dir, make([]byte, 600), make([]byte, 200)) },
		"a missing key":  func(t *testing.T, dir string) { must.NoError(t, os.Remove(filepath.Join(dir, "tls.key"))) },
		"an exposed key": func(t *testing.T, dir string) { must.NoError(t, os.Chmod(filepath.Join(dir, "tls.key"), 0o644)) },
		"a CA from a clock that was ahead": func(t *testing.T, dir string) {
			early := keypair.New(t, &x509.Certificate{
				IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign,
				NotBefore: time.Now().AddDate(1, 0, 0), NotAfter: time.Now().AddDate(11, 0, 0),
			}, nil)
			write(t, dir, early.CertPEM(), early.KeyPEM(t))
		},
	} {
		t.Run(name, func(t *testing.T) {
			dir, state := filepath.Join(t.TempDir(), "manifests"), filepath.Join(t.TempDir(), "it's state")
			first := startIn(t, dir, state, map[string]string{"gateway.yaml": gateway, "a.yaml": backend(t, "a"), "route.yaml": route("one", "a")})
			first.waitForResponse("one.example.com", http.StatusOK, "a")
			must.NoError(t, first.Stop())
			damage(t, first.State.CA())

			w := startIn(t, dir, state, map[string]string{"two.yaml": route("two", "a")})
			w.runAdvice()
			w.waitForResponse("two.example.com", http.StatusOK, "a")
		})
	}
}

func TestProxyWithACutStoreIsDegraded(t *testing.T) {
	w := start(t, map[string]string{"gateway.yaml": gateway, "a.yaml": backend(t, "a"), "route.yaml": route("one", "a")})
	w.write("two.yaml", route("two", "a"))
	w.waitForResponse("two.example.com", http.StatusOK, "a")
	w.conditionBecomes("httproute/default/two.yaml", "config.aether.io/Programmed", "True")
	must.Get(w.Signal("controller", syscall.SIGSTOP))(t)
	defer func() { must.Get(w.Signal("controller", syscall.SIGCONT))(t) }()
	store := filepath.Join(w.State.LastGood(), "last-good")
	must.NoError(t, os.Truncate(store, must.Get(os.Stat(store))(t).Size()-20))
	w.killAndAwaitRestart("proxy")

	proxy := inspect.NewClient(w.State.ProxySocket())
	defer proxy.Close()
	wait.For(t, "the proxy is Degraded", func() error {
		var s health.State
		err := proxy.Get(t.Context(), inspect.ReadyPath, &s)
		return wait.Expect(err == nil && s.State == health.Degraded, "got %+v, %v", s, err)
	})
	for _, host := range []string{"one.example.com", "two.example.com"} {
		if code, body := w.get(host); code != http.StatusOK {
			t.Errorf("%s: %d %s", host, code, body)
		}
	}
}
