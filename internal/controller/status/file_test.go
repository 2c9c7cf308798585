package status_test

import (
	"errors"
	"os"
	"path/filepath"
	"sync"
	"testing"

	"aether.io/aether/internal/controller/status"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/test/framework/must"
)

// Removing a namespace's directory must not fail a concurrent write to it.
func TestFilesRemoveEmptyNamespaces(t *testing.T) {
	dir := t.TempDir()
	sink := status.NewFiles(dir)
	var writers sync.WaitGroup
	for _, name := range []string{"a", "b"} {
		writers.Go(func() {
			k := object.Key{Kind: object.HTTPRoute, Namespace: "preview", Name: name}
			for range 200 {
				_, err := sink.Write(t.Context(), status.Document{Key: k, Status: routeStatus(1).Value})
				err = errors.Join(err, sink.Remove(t.Context(), k, ""))
				if err != nil {
					t.Error(err)
					return
				}
			}
		})
	}
	writers.Wait()
	if left := must.Get(os.ReadDir(filepath.Join(dir, "httproute")))(t); len(left) > 0 {
		t.Errorf("remaining directories: %v", left)
	}
}

func TestSweepRemovesNamespacesOfEarlierProcess(t *testing.T) {
	dir := t.TempDir()
	sink := status.NewFiles(dir)
	must.NoError(t, os.MkdirAll(filepath.Join(dir, "httproute", "empty"), 0o700))
	for _, k := range []object.Key{routeKey, {Kind: object.HTTPRoute, Namespace: "deleted", Name: "web"}} {
		must.Get(sink.Write(t.Context(), status.Document{Key: k, Status: routeStatus(1).Value}))(t)
	}
	must.NoError(t, sink.KeepOnly(t.Context(), []object.Key{routeKey}))
	if left := must.Get(os.ReadDir(filepath.Join(dir, "httproute")))(t); len(left) != 1 || left[0].Name() != routeKey.Namespace {
		t.Errorf("remaining directories: %v", left)
	}
}
