package main

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"aether.io/aether/test/framework/freeport"
	"aether.io/aether/test/framework/wait"
)

func TestCleanupReportsReadyOnceTheNodeIsClean(t *testing.T) {
	dir, address := t.TempDir(), fmt.Sprint("127.0.0.1:", freeport.One(t))
	list := filepath.Join(dir, "10-pods.conflist")
	text := `{"name":"pods","cniVersion":"1.0.0","plugins":[{"type":"ptp"},{"type":"aether-cni","release":"system"}]}`
	if err := os.WriteFile(list, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	cmd := root()
	cmd.SetErr(t.Output())
	cmd.SetArgs([]string{
		"cleanup", "--release-namespace=system", "--health-probe-bind-address=" + address, "--cni-conf-dir=" + dir, "--cni-bin-dir=" + t.TempDir(),
		"--netns-dir=" + t.TempDir(), "--mounted-registry-dir=" + t.TempDir(), "--cni-socket=" + filepath.Join(t.TempDir(), "cni.sock"),
	})
	ctx, stop := context.WithTimeout(t.Context(), time.Minute)
	defer stop()
	done := make(chan error, 1)
	go func() { done <- cmd.ExecuteContext(ctx) }()
	wait.Equal(t, "the status of /readyz", http.StatusOK, func() int {
		if len(done) > 0 {
			t.Fatalf("the command ended before it was ready: %v", <-done)
		}
		req, _ := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+address+"/readyz", http.NoBody)
		resp, err := http.DefaultClient.Do(req)
		if err != nil {
			return 0
		}
		defer resp.Body.Close()
		return resp.StatusCode
	})
	if after, err := os.ReadFile(list); err != nil || strings.Contains(string(after), "aether-cni") {
		t.Errorf("the network configuration is %s, %v", after, err)
	}
	stop()
	if err := <-done; err != nil {
		t.Errorf("the command ended with %v", err)
	}
}

func TestCleanupUsesTheNodesNamespaceOnlyIfItIsMounted(t *testing.T) {
	dir := t.TempDir()
	for mount, want := range map[string]string{dir: filepath.Join(dir, "1/ns/net"), filepath.Join(dir, "absent"): ""} {
		if got := mountedNetns(mount); got != want {
			t.Errorf("%s: got %q, want %q", mount, got, want)
		}
	}
}
