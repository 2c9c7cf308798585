//go:build cluster

package overload_test

import (
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"

	"aether.io/aether/internal/envoy/bootstrap"
	"aether.io/aether/internal/proxy/envoyadmin"
	"aether.io/aether/test/framework/flood"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/wait"
)

func TestEnvoyAbortsOnlyTheNamedSocket(t *testing.T) {
	const idle = 4200 // these move the download to the second page of the list
	g := start(t, memoryLimit)
	envoy := envoyadmin.NewSocketClient(bootstrap.ShedSocket(g.State.AdminSocket()))
	defer envoy.Close()
	for range idle {
		conn, err := net.Dial("tcp", fmt.Sprint("127.0.0.1:", g.plainPort))
		must.NoError(t, err)
		t.Cleanup(func() { _ = conn.Close() })
	}
	resp, err := http.Get(urlOf(g.plainPort) + flood.Endless)
	must.NoError(t, err)
	defer resp.Body.Close()

	var download envoyadmin.Socket
	wait.For(t, "the download is listed", func() error {
		list, err := envoy.List(t.Context())
		i := slices.IndexFunc(list.Sockets, func(s envoyadmin.Socket) bool { return s.Unsent > 0 && int(s.Port) == g.plainPort })
		if i < 0 || list.Count < idle {
			return errors.Join(err, fmt.Errorf("got %+v", list))
		}
		download = list.Sockets[i]
		return nil
	})
	abort := func(s envoyadmin.Socket, want int) {
		t.Helper()
		got, err := envoy.Abort(t.Context(), []envoyadmin.Socket{s})
		if err != nil || got != want {
			t.Fatalf("aborted %d connections, want %d: %v", got, want, err)
		}
	}
	abort(envoyadmin.Socket{FD: download.FD, Cookie: download.Cookie + 1}, 0)
	_, err = io.CopyN(io.Discard, resp.Body, 16<<20)
	must.NoError(t, err)

	abort(download, 1)
	if _, err := io.Copy(io.Discard, resp.Body); !errors.Is(err, syscall.ECONNRESET) {
		t.Errorf("the download ended with %v, want a reset", err)
	}
}

func TestALimitedEnvoyUsesNoHugePages(t *testing.T) {
	pid := must.Get(start(t, memoryLimit).PID("envoy"))(t)
	status := string(must.Get(os.ReadFile(fmt.Sprintf("/proc/%d/status", pid)))(t))
	if !strings.Contains(status, "THP_enabled:\t0") {
		t.Errorf("transparent huge pages are enabled:\n%s", status)
	}
}
