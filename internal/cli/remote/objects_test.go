package remote

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"

	"k8s.io/client-go/rest"

	"aether.io/aether/internal/model/object"
)

func TestListKindsReadsOlderVersionsAndOnlyReferencedContent(t *testing.T) {
	const (
		group  = "gateway.networking.k8s.io/"
		policy = `","metadata":{"namespace":"a"},"spec":{"validation":{"caCertificateRefs":[{"kind":"ConfigMap","name":"used"}]}}}`
		used   = `{"metadata":{"name":"used","namespace":"a"},"data":{"ca.crt":"x"}}`
	)
	lists := map[string]string{
		"/apis/" + group + "v1beta1/referencegrants":     `{"apiVersion":"` + group + `v1beta1"}`,
		"/apis/" + group + "v1alpha3/backendtlspolicies": `{"apiVersion":"` + group + "v1alpha3" + policy,
		"/api/v1/namespaces/a/configmaps":                used,
		"/api/v1/configmaps":                             used + `,{"metadata":{"name":"other","namespace":"a","annotations":{"b":"c"}},"data":{"ca.crt":"x"}}`,
	}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if items, served := lists[r.URL.Path]; served {
			fmt.Fprintf(w, `{"items":[%s]}`, items)
		} else {
			http.NotFound(w, r)
		}
	}))
	defer server.Close()
	i, err := New(Config{Client: &rest.Config{Host: server.URL, QPS: -1}})
	if err != nil {
		t.Fatal(err)
	}
	got, err := i.ListKinds(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	for kind, want := range map[object.Kind]string{
		object.ReferenceGrant:   `[{"apiVersion":"` + group + `v1"}]`,
		object.BackendTLSPolicy: `[{"apiVersion":"` + group + "v1" + policy + "]",
		object.ConfigMap:        `[{"metadata":{"name":"other","namespace":"a"}} ` + used + "]",
	} {
		if items := fmt.Sprintf("%s", got[kind].Items); items != want || got[kind].NotListed != nil {
			t.Errorf("%s: got %s (%v), want %s", kind, items, got[kind].NotListed, want)
		}
	}
	if why := got[object.ListenerSet].NotListed; why == nil || !why.NotInstalled {
		t.Errorf("ListenerSet: %v, want a missing CRD", why)
	}
}
