//go:build component && long

package ingress_test

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"time"

	"aether.io/aether/test/cluster"
	"aether.io/aether/test/cluster/build"
	"aether.io/aether/test/framework/freeport"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/wait"
)

// workerTimeout is the time after which gunicorn kills a worker that is still busy with a request.
const workerTimeout = 10 * time.Second

func TestLongDjango(t *testing.T) {
	must.NoError(t, cluster.InstallCommands(t.Context(), map[string]string{"curl": "curl"}, t.Output()))
	r := newRig(t, "")
	r.apply(t, serviceAt("default", "django", startDjango(t)), ingress{name: "shop", paths: to("/", "django")}.String(),
		ingress{name: "streamed", paths: to("/", "django"), annotations: values{"proxy-request-buffering": "off"}}.String())
	port := r.offset + 80

	for u, want := range map[upload]string{{"shop", 500_000, true}: "500000", {"streamed", 10, true}: "0"} {
		if got := u.to(t, port); got != want {
			t.Errorf("%+v: Django read %s bytes, want %s", u, got, want)
		}
	}
	expectDenial(t, r.offset+443, "--http1.1")
	expectDenial(t, r.offset+443, "--http2")

	const parts, partSize = 40, 10_000
	clients := []net.Conn{dialRaw(t, port), dialRaw(t, port)} // one for each worker
	for _, c := range clients {
		fmt.Fprintf(c, "POST / HTTP/1.1\r\nHost: shop.test\r\nContent-Length: %d\r\n\r\n", parts*partSize)
	}
	pace := time.NewTicker(workerTimeout * 3 / 2 / parts)
	defer pace.Stop()
	for range parts {
		<-pace.C
		if got := must.Get(r.send(t, request{url: "http://shop.test/"}))(t); got.status != http.StatusOK {
			t.Fatalf("a request beside slow uploads got %d", got.status)
		}
		for _, c := range clients {
			must.Get(io.WriteString(c, strings.Repeat("x", partSize)))(t)
		}
	}
	for _, c := range clients {
		if got := readFinal(t, c); got.body != fmt.Sprint(parts*partSize) {
			t.Errorf("a slow upload got %d %q", got.status, got.body)
		}
	}
}

// expectDenial uploads slowly with curl to a view that does not read the body.
func expectDenial(t *testing.T, port int, protocol string) {
	t.Helper()
	curl := exec.CommandContext(t.Context(), "curl", "-sSk", protocol, "--noproxy", "*", "--connect-to", fmt.Sprint("::127.0.0.1:", port),
		"--limit-rate", "10k", "--data-binary", "@-", "--write-out", "%{http_code}", "https://shop.test/deny")
	curl.Stdin = strings.NewReader(strings.Repeat("x", 30_000))
	out, err := curl.CombinedOutput()
	if err != nil || string(out) != "401" {
		t.Errorf("curl %s printed %q: %v", protocol, out, err)
	}
}

// startDjango runs testdata/uploads.py under gunicorn with two workers, and returns its port.
func startDjango(t *testing.T) int {
	t.Helper()
	python := must.Get(build.DjangoPython(t.Context(), must.Get(build.Cache())(t), t.Output()))(t)
	port := freeport.One(t)
	cmd := exec.CommandContext(t.Context(), python, "-B", "-m", "gunicorn", "--chdir=testdata", "--preload", "--workers=2",
		fmt.Sprint("--timeout=", workerTimeout.Seconds()), fmt.Sprint("--bind=127.0.0.1:", port), "uploads")
	cmd.Stderr = t.Output()
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGINT) }
	must.NoError(t, cmd.Start())
	t.Cleanup(func() { _ = cmd.Wait() })
	wait.For(t, "Django answers", func() error {
		_, err := send(t, port, request{url: "http://shop.test/"})
		return err
	})
	return port
}
