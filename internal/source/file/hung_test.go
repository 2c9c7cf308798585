//go:build linux

package file

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"aether.io/aether/internal/source"
	"aether.io/aether/internal/source/file/timeout"
	"aether.io/aether/test/framework/must"
)

// mount simulates a file system that hangs on selected paths.
type mount struct {
	mu   sync.Mutex
	hung map[string]chan struct{} // by path suffix
}

func (m *mount) disk() timeout.Config {
	return timeout.Config{Timeout: 50 * time.Millisecond, Before: func(path string) {
		m.mu.Lock()
		var wait chan struct{}
		for end, c := range m.hung {
			if strings.HasSuffix(path, end) || strings.Contains(path, end+"/") {
				wait = c
			}
		}
		m.mu.Unlock()
		if wait != nil {
			<-wait
		}
	}}
}

func (m *mount) hang(end string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.hung[end] = make(chan struct{})
}

func (m *mount) answer(end string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.hung[end] != nil {
		close(m.hung[end])
		delete(m.hung, end)
	}
}

func newMount(t *testing.T) (*rig, *mount) {
	t.Helper()
	m := &mount{hung: map[string]chan struct{}{}}
	r := newRig(t)
	r.disk = m.disk()
	t.Cleanup(func() {
		for _, end := range []string{"/a.yaml", "/sub"} {
			m.answer(end)
		}
	})
	return r, m
}

func (r *rig) silent(file string) func() bool {
	return func() bool {
		for _, p := range r.last.Problems {
			if p.File == file && strings.Contains(p.Message, "timed out") {
				return true
			}
		}
		return false
	}
}

func TestHungFileDoesNotBlockOthers(t *testing.T) {
	r, m := newMount(t)
	r.write("a.yaml", configMap("a", "1"))
	r.write("b.yaml", configMap("b", "1"))
	r.start()
	m.hang("/a.yaml")
	r.write("a.yaml", configMap("a", "2"))
	r.write("b.yaml", configMap("b", "2"))
	r.wantValue("b", "2")
	r.until("a is reported", r.silent("a.yaml"))
	for _, n := range []string{"3", "4"} {
		r.write("b.yaml", configMap("b", n))
		r.wantValue("b", n)
	}
	if got := r.value("a"); got != "1" {
		t.Errorf("a is %q while its file hangs, want the previous value", got)
	}
	m.answer("/a.yaml")
	r.wantValue("a", "2")
	if len(r.last.Problems) > 0 {
		t.Errorf("still wrong: %v", r.last.Problems)
	}
}

func TestPathHungAtStartupUsesSavedCopy(t *testing.T) {
	for name, file := range map[string]string{"a file": "a.yaml", "a folder": "sub/x.yaml"} {
		t.Run(name, func(t *testing.T) {
			r, m := newMount(t)
			end, where := "/a.yaml", "a.yaml"
			if name == "a folder" {
				end, where = "/sub", "sub"
			}
			r.write(file, configMap("a", "1"))
			r.write("b.yaml", configMap("b", "1"))
			r.start()
			r.stop()
			m.hang(end)
			r.write("b.yaml", configMap("b", "2"))
			r.start()
			r.wantValue("b", "2")
			r.until("it is reported", r.silent(where))
			if got := r.value("a"); got != "1" {
				t.Errorf("a is %q, want what it was before the restart", got)
			}
			r.write(file, configMap("a", "2"))
			m.answer(end)
			r.wantValue("a", "2")
		})
	}
}

func TestDeletedStateDirectoryIsRewritten(t *testing.T) {
	r := newRig(t)
	r.write("a.yaml", configMap("a", "1"))
	r.start()
	r.write("a.yaml", broken)
	r.problems("Refused a.yaml")
	before := r.object("ConfigMap/default/a").GetUID()
	// A concurrent write can make the removal fail with "directory not empty".
	err := os.RemoveAll(r.state)
	for tries := 0; err != nil && tries < 100; tries++ {
		err = os.RemoveAll(r.state)
	}
	must.NoError(r, err)
	r.source.Rewrite()
	r.write("b.yaml", configMap("b", "1"))
	r.wantValue("b", "1")
	r.restart()
	r.wantValue("a", "1")
	if now := r.object("ConfigMap/default/a").GetUID(); now != before {
		t.Errorf("UID after a restart is %s, want %s", now, before)
	}
}

func TestUnwritableStateDirectoryDoesNotBlockChanges(t *testing.T) {
	r := newRig(t)
	copies := filepath.Join(r.state, "last-good")
	must.NoError(r, os.MkdirAll(r.state, 0o700))
	must.NoError(r, os.WriteFile(copies, nil, 0o600)) // every copy fails to be written, as on a full disk
	r.write("a.yaml", configMap("a", "1"))
	r.start()
	r.wantValue("a", "1")
	r.until("the write failure is reported", func() bool {
		return slices.ContainsFunc(r.last.Problems, func(p source.Problem) bool {
			return p.File == r.state && strings.Contains(p.Message, "a.yaml")
		})
	})
	r.write("b.yaml", configMap("b", "1"))
	r.wantValue("b", "1")
	must.NoError(r, os.Remove(copies))
	r.problems()
	r.write("a.yaml", broken)
	r.restart()
	r.wantValue("a", "1") // from the copy saved on retry
}
