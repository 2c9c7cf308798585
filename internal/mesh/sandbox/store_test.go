package sandbox_test

import (
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"aether.io/aether/internal/mesh/netns"
	"aether.io/aether/internal/mesh/sandbox"
	"aether.io/aether/test/framework/must"
)

var addresses = cmpopts.EquateComparable(netip.Addr{})

func example(id string) sandbox.Sandbox {
	return sandbox.Sandbox{
		ID:                   id,
		NetNS:                netns.Namespace{Path: "/var/run/netns/cni-1", Inode: 4026532001},
		Pod:                  sandbox.Pod{Namespace: "shop", Name: "api", UID: "u1"},
		IPs:                  []netip.Addr{netip.MustParseAddr("10.0.0.2"), netip.MustParseAddr("fd00::2")},
		EnrolledWhileRunning: true,
		Phase:                sandbox.Leaving,
		Since:                time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC),
	}
}

// version1 is a file of the first format, with a field from a later release. It must always load.
const version1 = `{"version":1,"id":"a","netns":{"path":"/var/run/netns/cni-1","inode":4026532001},
"pod":{"namespace":"shop","name":"api","uid":"u1"},"ips":["10.0.0.2","fd00::2"],
"enrolledWhileRunning":true,"phase":"Leaving","since":"2026-01-02T03:04:05Z","later":1}`

func TestStoreKeepsSandboxes(t *testing.T) {
	s := sandbox.Store{Dir: filepath.Join(t.TempDir(), "registry")}
	expect := func(want ...sandbox.Sandbox) {
		t.Helper()
		got, corrupt, err := s.List()
		if diff := cmp.Diff(want, got, addresses); diff != "" || len(corrupt) > 0 || err != nil {
			t.Fatalf("corrupt %v, error %v, diff (-want +got):\n%s", corrupt, err, diff)
		}
	}
	expect()
	a, b := example("a"), example(sandbox.DiscoveredID("/var/run/netns/cni-1"))
	must.NoError(t, s.Put(b))
	must.NoError(t, s.Put(a))
	a.Phase = sandbox.Excluded
	must.NoError(t, s.Put(a))
	expect(a, b)
	if info, err := os.Stat(filepath.Join(s.Dir, "sandboxes", "a.json")); err != nil || info.Mode() != 0o600 {
		t.Errorf("the file is %v, %v, want mode 0600", info, err)
	}

	must.NoError(t, s.Delete("a"))
	must.NoError(t, s.Delete("a"))
	expect(b)
	if s.Has("a") || !s.Has("netns-cni-1") {
		t.Errorf("Has returns %t for the deleted sandbox and %t for the other", s.Has("a"), s.Has("netns-cni-1"))
	}
}

func TestCorruptFileDoesNotBlockOthers(t *testing.T) {
	b := strings.Replace(version1, `"id":"a"`, `"id":"b"`, 1)
	for name, c := range map[string]struct{ content, want string }{
		"truncated":     {b[:40], "unexpected end"},
		"newer version": {strings.Replace(b, `"version":1`, `"version":2`, 1), "version is 2"},
		"copied":        {version1, "differs from the file name"},
		"unknown phase": {strings.Replace(b, "Leaving", "Gone", 1), `phase "Gone"`},
		"no inode":      {strings.Replace(b, "4026532001", "0", 1), "inode"},
		"empty address": {strings.Replace(b, "10.0.0.2", "", 1), "ips[0]"},
	} {
		t.Run(name, func(t *testing.T) {
			s := sandbox.Store{Dir: t.TempDir()}
			must.NoError(t, s.Put(example("c")))
			for file, content := range map[string]string{"a.json": version1, "b.json": c.content, ".d.json.123": "{"} {
				must.NoError(t, os.WriteFile(filepath.Join(s.Dir, "sandboxes", file), []byte(content), 0o600))
			}
			got, corrupt, err := s.List()
			must.NoError(t, err)
			if diff := cmp.Diff([]sandbox.Sandbox{example("a"), example("c")}, got, addresses); diff != "" {
				t.Errorf("sandboxes (-want +got):\n%s", diff)
			}
			if len(corrupt) != 1 || corrupt[0].ID != "b" || !strings.Contains(corrupt[0].Error(), "b.json") || !strings.Contains(corrupt[0].Error(), c.want) {
				t.Errorf("corrupt = %v, want b.json with %q", corrupt, c.want)
			}
		})
	}
}

func TestNamesCannotLeaveTheDirectory(t *testing.T) {
	s := sandbox.Store{Dir: t.TempDir()}
	must.NoError(t, s.Put(example("a")))
	must.NoError(t, s.SetManaged([]string{"shop"}))
	for _, name := range []string{"", ".", "..", "../sandboxes/a", "../namespaces/shop", "/a"} {
		managed, _ := s.IsManaged(name)
		if s.Put(example(name)) == nil || s.Delete(name) == nil || s.SetManaged([]string{name}) == nil || s.Has(name) || managed {
			t.Errorf("the store accepts the name %q", name)
		}
	}
}

func TestManagedNamespaces(t *testing.T) {
	s := sandbox.Store{Dir: filepath.Join(t.TempDir(), "registry")}
	expect := func(want ...string) {
		t.Helper()
		var got []string
		for _, name := range []string{"a", "b", "c"} {
			managed, err := s.IsManaged(name)
			must.NoError(t, err)
			if managed {
				got = append(got, name)
			}
		}
		listed, err := s.Managed()
		if !cmp.Equal(got, want) || !cmp.Equal(listed, want) || err != nil {
			t.Fatalf("IsManaged holds for %v and Managed returns %v, %v, want %v", got, listed, err, want)
		}
	}
	expect()
	must.NoError(t, s.SetManaged([]string{"b", "a", "b"}))
	expect("a", "b")
	must.NoError(t, s.SetManaged([]string{"c", "b"}))
	expect("b", "c")

	must.NoError(t, s.Put(example("a")))
	must.NoError(t, s.Clear())
	expect()
	if left, err := os.ReadDir(s.Dir); err != nil || len(left) > 0 {
		t.Errorf("Clear left %v, %v", left, err)
	}
}
