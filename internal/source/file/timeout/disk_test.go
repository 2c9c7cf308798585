package timeout

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"go.uber.org/goleak"

	"aether.io/aether/test/framework/must"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// hung is a Disk on which operations under /hung/ block until released.
type hung struct {
	*Disk
	t       *testing.T
	wake    chan struct{}
	release chan struct{}
	under   atomic.Int32 // number of blocked operations
	most    atomic.Int32
}

func newHung(t *testing.T) *hung {
	t.Helper()
	h := &hung{t: t, wake: make(chan struct{}, 1), release: make(chan struct{})}
	h.Disk = New(Config{
		Timeout: 20 * time.Millisecond, Retry: time.Millisecond,
		Wake: func() {
			select {
			case h.wake <- struct{}{}:
			default:
			}
		},
		Before: func(path string) {
			if !strings.HasPrefix(path, "/hung/") {
				return
			}
			h.most.Store(max(h.most.Load(), h.under.Add(1)))
			<-h.release
			h.under.Add(-1)
		},
	})
	t.Cleanup(h.Close)
	return h
}

func (h *hung) ask(path string, mode LinkMode) error {
	_, err := Do(h.Disk, path, mode, func() (struct{}, error) { return struct{}{}, nil })
	return err
}

// awaitRecovered waits until Recovered has returned all the wanted paths.
func (h *hung) awaitRecovered(want []string) {
	h.t.Helper()
	deadline := time.After(20 * time.Second)
	got := map[string]bool{}
	missing := func() []string {
		return slices.DeleteFunc(slices.Clone(want), func(p string) bool { return got[p] })
	}
	for len(missing()) > 0 {
		select {
		case <-h.wake:
		case <-deadline:
			h.t.Fatalf("paths never recovered: %v", missing())
		}
		for _, p := range h.Recovered() {
			got[p] = true
		}
	}
}

func TestHungOperationTimesOutAndRecovers(t *testing.T) {
	h := newHung(t)
	for range 3 {
		if err := h.ask("/hung/a", NoFollow); !errors.Is(err, ErrTimeout) {
			t.Fatalf("got %v, want ErrTimeout", err)
		}
	}
	if n := h.under.Load(); n != 1 {
		t.Errorf("%d operations wait on one path", n)
	}
	if err := h.ask("/fine/a", NoFollow); err != nil {
		t.Errorf("another path: %v", err)
	}
	if list := h.Recovered(); list != nil {
		t.Errorf("%v recovered too early", list)
	}
	close(h.release)
	h.awaitRecovered([]string{"/hung/a"})
	if err := h.ask("/hung/a", NoFollow); err != nil {
		t.Errorf("once it answers: %v", err)
	}
}

func TestHungOperationsAreLimited(t *testing.T) {
	h := newHung(t)
	var all []string
	for _, mode := range []LinkMode{Follow, NoFollow} {
		for i := range maxHung {
			path := fmt.Sprintf("/hung/%v/%d", mode, i)
			all = append(all, path)
			if err := h.ask(path, mode); !errors.Is(err, ErrTimeout) {
				t.Fatalf("got %v, want ErrTimeout", err)
			}
		}
		want := maxHung
		if mode == Follow {
			want /= 2
			if err := h.ask("/fine/a", NoFollow); err != nil {
				t.Errorf("hung symlinks blocked a regular file: %v", err)
			}
		}
		if n := int(h.under.Load()); n != want {
			t.Errorf("%d operations wait, want %d", n, want)
		}
	}
	close(h.release)
	h.awaitRecovered(all)
}

func TestReadDeadlineIsRetried(t *testing.T) {
	h := newHung(t)
	tries := make(chan int)
	go func() {
		for i := range 3 {
			tries <- i
		}
	}()
	_, err := Do(h.Disk, "/fine/slow", NoFollow, func() (struct{}, error) {
		if <-tries < 2 {
			return struct{}{}, fmt.Errorf("read: %w", os.ErrDeadlineExceeded)
		}
		<-h.release
		return struct{}{}, nil
	})
	if !errors.Is(err, ErrTimeout) {
		t.Fatalf("got %v, want ErrTimeout", err)
	}
	close(h.release)
	h.awaitRecovered([]string{"/fine/slow"})
}

func TestCloseStopsRetries(t *testing.T) {
	d := New(Config{Timeout: time.Millisecond, Retry: time.Hour})
	if _, err := Do(d, "a", NoFollow, func() (int, error) { return 0, os.ErrDeadlineExceeded }); !errors.Is(err, ErrTimeout) {
		t.Fatal(err)
	}
	d.Close() // the leak check fails if the goroutine keeps retrying
}

// Otherwise a path that is always slower than the timeout could never be read.
func TestSlowPathGetsLongerTimeout(t *testing.T) {
	h := newHung(t)
	if err := h.ask("/hung/a", NoFollow); !errors.Is(err, ErrTimeout) {
		t.Fatal(err)
	}
	close(h.release)
	h.awaitRecovered([]string{"/hung/a"})
	if timeout, err := h.begin("/hung/a", NoFollow); err != nil || timeout < 40*time.Millisecond {
		t.Errorf("waits %s, %v, want twice what it took", timeout, err)
	}
}

func TestRead(t *testing.T) {
	dir := t.TempDir()
	at := func(name string) string { return filepath.Join(dir, name) }
	must.NoError(t, os.WriteFile(at("file"), []byte("text"), 0o600))
	must.NoError(t, os.Mkdir(at("folder"), 0o700))
	must.NoError(t, syscall.Mkfifo(at("pipe"), 0o600))
	must.NoError(t, os.Symlink("file", at("link")))
	must.NoError(t, os.Symlink("pipe", at("link to a pipe")))
	must.NoError(t, os.Symlink("/dev/zero", at("link to a device")))
	must.NoError(t, os.Symlink("nowhere", at("link to nothing")))
	d := New(Config{})
	defer d.Close()
	for name, want := range map[string]string{
		at("file"): "text", at("link"): "text",
		at("none"): ErrGone.Error(), at("file") + "/below": ErrGone.Error(), at("folder"): ErrGone.Error(),
		at("pipe"): "is a pipe, not a regular file", at("link to a pipe"): "is a pipe, not a regular file",
		at("link to a device"): "is a device, not a regular file",
		at("link to nothing"):  "is a dangling symlink: stat: no such file or directory",
		"/proc/self/status":    "is too large: at least 5 bytes, but the limit is 4", // stat reports size 0
	} {
		data, err := d.Read(name, Follow, 4)
		got := string(data)
		if err != nil {
			got = err.Error()
		}
		if got != want {
			t.Errorf("%s: %q, want %q", name, got, want)
		}
	}
	if errors.Is(ErrGone, ErrTimeout) {
		t.Error("a missing file was reported as a timeout")
	}
}
