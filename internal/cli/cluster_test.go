package cli

import (
	"bytes"
	"errors"
	"testing"
	"time"

	"aether.io/aether/internal/cli/instance"
	"aether.io/aether/internal/cli/remote"
	"aether.io/aether/internal/discovery/health"
)

func TestTargetSelectionErrors(t *testing.T) {
	for args, want := range map[string]string{
		"status":                                   "no kubeconfig found: start an instance with",
		"status --release-namespace a":             "no kubeconfig found: pass --kubeconfig",
		"get proxies --kubeconfig /nonexistent":    "kubeconfig: ",
		"get proxies --context a --state-dir /tmp": "cannot be combined",
	} {
		t.Run(args, func(t *testing.T) { wantError(t, args, want) })
	}
}

func TestPrintProxyStates(t *testing.T) {
	now := time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
	var b bytes.Buffer
	err := printProxyStates(&b, []instance.ProxyState{
		{Pod: remote.Pod{Name: "proxy-a", State: "Ready", Restarts: 1}, State: health.State{State: health.Degraded, Reason: health.Disconnected, Since: now.Add(-90 * time.Second), Version: "0123456789abcdef"}},
		{Pod: remote.Pod{Name: "proxy-b", State: "CrashLoopBackOff"}, Err: errors.New("nothing listens there")},
	}, now)
	if err != nil {
		t.Fatal(err)
	}
	want := `PROXY    POD               RESTARTS  STATE     REASON        FOR    VERSION
proxy-a  Ready             1         Degraded  Disconnected  1m30s  0123456789ab
proxy-b  CrashLoopBackOff  0         unknown   -             -      -

proxy-b: nothing listens there
`
	if got := b.String(); got != want {
		t.Errorf("got\n%s, want\n%s", got, want)
	}
}

func TestPrintMeshDeadline(t *testing.T) {
	now := time.Date(2026, 1, 2, 0, 0, 0, 0, time.UTC)
	agent := func(name string, left time.Duration) instance.ProxyState {
		return instance.ProxyState{Pod: remote.Pod{Name: name}, State: health.State{State: health.Degraded, MeshCertificates: &health.MeshCertificates{NotAfter: now.Add(left)}}}
	}
	for want, list := range map[string][]instance.ProxyState{
		"start to fail at 2026-01-02T01:00:00Z (in 1h0m0s), when a certificate of b expires": {agent("a", 2*time.Hour), agent("b", time.Hour)},
		"start to fail at 2026-01-02T01:00:00Z or earlier":                                   {agent("a", time.Hour), {Err: errors.New("timeout")}},
		"failing since 2026-01-01T23:00:00Z":                                                 {agent("a", -time.Hour)},
	} {
		var b bytes.Buffer
		printMeshDeadline(&b, list, now)
		if !bytes.Contains(b.Bytes(), []byte(want)) {
			t.Errorf("got %q, want %q", b.String(), want)
		}
	}
}
