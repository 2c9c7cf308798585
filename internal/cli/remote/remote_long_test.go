//go:build cluster && long

package remote

import (
	"errors"
	"strings"
	"testing"

	"aether.io/aether/test/cluster/apiserver"
)

// An outage of either etcd or the API server must produce the same clear error.
func TestLongControlPlaneOutageIsExplained(t *testing.T) {
	server := apiserver.Start(t)
	i, err := New(Config{Client: server.Config})
	if err != nil {
		t.Fatal(err)
	}
	if all, err := i.Controllers(t.Context()); err != nil || len(all) != 0 {
		t.Fatalf("healthy API server: %v, %v", all, err)
	}
	for _, step := range []struct {
		what string
		do   func() error
	}{
		{"etcd is gone", func() error { return server.Stop(apiserver.Etcd) }},
		{"the API server is gone", func() error { return server.Stop(apiserver.APIServer) }},
	} {
		if err := step.do(); err != nil {
			t.Fatalf("%s: %v", step.what, err)
		}
		_, err := i.Controllers(t.Context())
		if !errors.Is(err, ErrUnreachable) {
			t.Errorf("%s: %v", step.what, err)
			continue
		}
		for _, words := range []string{server.Config.Host, "the cluster cannot be queried", "proxies keep serving their current configuration"} {
			if !strings.Contains(err.Error(), words) {
				t.Errorf("%s: %v: want %q in it", step.what, err, words)
			}
		}
		t.Logf("%s: %v", step.what, err)
	}
}
