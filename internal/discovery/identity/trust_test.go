package identity

import (
	"crypto/x509"
	"slices"
	"testing"
	"time"

	"aether.io/aether/internal/identity/svid"
	"aether.io/aether/test/framework/keypair"
)

func TestRootsThatVerifyServers(t *testing.T) {
	const names = "abcd" // oldest first
	roots := map[rune]*x509.Certificate{}
	for i, name := range names {
		roots[name] = keypair.New(t, &x509.Certificate{NotBefore: time.Now().Add(time.Duration(i-10) * time.Hour)}, nil).Cert
	}
	bundle := func(names string) (b svid.Bundle) {
		for _, name := range names {
			b = b.With(roots[name])
		}
		return b
	}
	const streaming = -1
	for name, tc := range map[string]struct {
		mounted, pushed string
		offline         time.Duration
		want            string
	}{
		"a new pod has only the file":                       {"ab", "", 0, "ab"},
		"a stream retires a root in a stale file":           {"ab", "b", streaming, "b"},
		"the file adds no root to a stream":                 {"d", "a", streaming, "a"},
		"a stale file does not restore a retired root":      {"ab", "b", time.Minute, "b"},
		"a file from before the rotation does not either":   {"a", "b", time.Minute, "b"},
		"a prepared root counts before the file has it":     {"a", "ab", time.Hour, "ab"},
		"the file prepares a root for an offline client":    {"ab", "a", 0, "ab"},
		"the file retires a root for an offline client":     {"b", "ab", 0, "b"},
		"the file replaces roots after missed rotations":    {"cd", "ab", 0, "cd"},
		"the file counts in full after the kubelet's delay": {"a", "b", mountDelay, "ab"},
		"an unreadable file leaves the pushed roots":        {"", "a", time.Hour, "a"},
	} {
		t.Run(name, func(t *testing.T) {
			now := time.Now()
			tr := &trust{mounted: bundle(tc.mounted), now: func() time.Time { return now }, changed: func() {}}
			tr.push(bundle(tc.pushed), fromStream)
			if tc.offline != streaming {
				now = now.Add(24 * time.Hour) // the time on the stream does not count
				tr.streamEnded()
				now = now.Add(tc.offline)
			}
			got := tr.serverRoots()
			for _, name := range names {
				if is, want := slices.Contains(got, roots[name]), slices.Contains([]rune(tc.want), name); is != want {
					t.Errorf("root %c is trusted: %t, want %t", name, is, want)
				}
			}
		})
	}
}

func TestPrecedenceOfPushedRoots(t *testing.T) {
	tr := &trust{now: time.Now, changed: func() {}}
	push := func(what string, from origin, want bool) {
		t.Helper()
		if got := tr.push(svid.NewBundle(keypair.Authority(t, "CA", nil).Cert), from); got != want {
			t.Errorf("%s took effect: %t, want %t", what, got, want)
		}
	}
	push("the stored bundle", fromStore, true)
	push("a bootstrap response", fromBootstrap, true)
	push("the stored bundle after a response", fromStore, false)
	push("a stream", fromStream, true)
	push("a response during the stream", fromBootstrap, false)
	tr.streamEnded()
	push("a response after the stream", fromBootstrap, true)
}
