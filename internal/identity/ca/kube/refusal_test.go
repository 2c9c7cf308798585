package kube_test

import (
	"crypto/x509"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"k8s.io/client-go/rest"

	"aether.io/aether/internal/identity/ca/kube"
	"aether.io/aether/internal/identity/svid"
	"aether.io/aether/test/framework/must"
)

func TestOnlyTheReleaseNamespaceCanFailPublishing(t *testing.T) {
	for refusing, fails := range map[string]bool{"release": true, "shop": false} {
		t.Run(refusing, func(t *testing.T) {
			a := &api{}
			server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				if r.Method == http.MethodPatch && strings.Contains(r.URL.Path, "/"+refusing+"/") {
					http.Error(w, "exceeded quota", http.StatusForbidden)
					return
				}
				a.ServeHTTP(w, r)
			}))
			defer server.Close()
			bundle := must.Get(kube.NewBundle(kube.BundleConfig{
				Client: &rest.Config{Host: server.URL}, ReleaseNamespace: "release", Namespaces: func() []string { return []string{"release", "shop"} },
			}))(t)
			if err := bundle.Publish(t.Context(), svid.NewBundle(&x509.Certificate{Raw: []byte("root")})); (err != nil) != fails {
				t.Errorf("got %v, want an error: %t", err, fails)
			}
		})
	}
}
