package standalone

import (
	"bytes"
	"context"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"go.uber.org/goleak"

	"aether.io/aether/internal/cli/standalone/progress"
	"aether.io/aether/internal/identity/attest"
	"aether.io/aether/internal/identity/svid"
	"aether.io/aether/internal/process/statedir"
	"aether.io/aether/test/framework/must"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// state creates and locks a state directory.
func state(t *testing.T) statedir.Dir {
	t.Helper()
	d, err := statedir.Of(filepath.Join(t.TempDir(), "state"))
	if err != nil {
		t.Fatal(err)
	}
	release, err := d.Open()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(release)
	return d
}

// accepted returns the proxy's token and whether the controller accepts it.
func accepted(t *testing.T, d statedir.Dir) (token string, ok bool) {
	t.Helper()
	text, err := os.ReadFile(d.Token())
	if err != nil {
		t.Fatal(err)
	}
	_, err = attest.NewTokenFile(d.Tokens()).Attest(t.Context(), svid.TokenFromString(string(text)))
	return string(text), err == nil
}

func TestIssueTokenRotatesTheProxyToken(t *testing.T) {
	d := state(t)
	var out bytes.Buffer
	in := &Instance{c: Config{State: d, Out: &out}}
	n := in.newPrinter()
	must.NoError(t, in.issueToken(t.Context(), n))
	first, ok := accepted(t, d)
	if !ok {
		t.Fatal("the first token is not accepted")
	}
	must.NoError(t, in.issueToken(t.Context(), n))
	second, ok := accepted(t, d)
	if !ok || second == first {
		t.Errorf("after a restart: token reused = %v, token rejected = %v", second == first, !ok)
	}
	if _, err := attest.NewTokenFile(d.Tokens()).Attest(t.Context(), svid.TokenFromString(first)); err == nil {
		t.Error("the previous token is still accepted")
	}
	for _, path := range []string{d.Tokens(), d.Token()} { // make each file unwritable in turn
		text, err := os.ReadFile(path)
		must.NoError(t, err)
		aside := path + ".aside"
		must.NoError(t, os.Rename(path, aside))
		must.NoError(t, os.MkdirAll(filepath.Join(path, "in the way"), 0o700))
		if err := in.issueToken(t.Context(), n); err == nil {
			t.Errorf("issueToken succeeded although %s is unusable", path)
		}
		must.NoError(t, os.RemoveAll(path))
		must.NoError(t, os.WriteFile(path, text, 0o600))
		must.NoError(t, os.Remove(aside))
	}
}

func TestReadyFileWriteIsRetried(t *testing.T) {
	root := filepath.Join(t.TempDir(), "d")
	state, err := statedir.Of(root)
	if err != nil {
		t.Fatal(err)
	}
	reported := make(chan struct{})
	n := progress.New(progress.Config{State: state, Out: writer(sync.OnceFunc(func() { close(reported) }))})
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
	defer cancel()
	done := make(chan struct{})
	go func() { defer close(done); writeWithRetry(ctx, n, state.Ready(), nil) }()
	printerDone := make(chan struct{})
	go func() { defer close(printerDone); n.Run(ctx) }()
	defer func() { cancel(); <-printerDone }()
	<-reported // the first write failed, because the directory is missing
	if err := os.Mkdir(root, 0o700); err != nil {
		t.Fatal(err)
	}
	<-done
	if _, err := os.Stat(state.Ready()); err != nil {
		t.Fatalf("the ready file was not written on retry: %v", err)
	}
}

// writer is an io.Writer that calls a function on each write.
type writer func()

func (w writer) Write(b []byte) (int, error) { w(); return len(b), nil }
