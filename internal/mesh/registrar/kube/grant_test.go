package kube

import (
	"io"
	"net/http"
	"net/http/httptest"
	"testing"

	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/rest"
	gatewayv1beta1 "sigs.k8s.io/gateway-api/apis/v1beta1"

	"aether.io/aether/test/framework/must"
)

func TestGrantsAreReadAsJSON(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/apis/gateway.networking.k8s.io/v1beta1/referencegrants" || r.Header.Get("Accept") != runtime.ContentTypeJSON {
			w.WriteHeader(http.StatusNotAcceptable)
			return
		}
		w.Header().Set("Content-Type", runtime.ContentTypeJSON)
		_, _ = io.WriteString(w, `{"apiVersion": "gateway.networking.k8s.io/v1beta1", "kind": "ReferenceGrantList", "items": [{"spec": {"to": [{"kind": "Pod"}]}}]}`)
	}))
	defer server.Close()
	config := &rest.Config{Host: server.URL}
	config.ContentType = runtime.ContentTypeProtobuf
	got := must.Get(must.Get(newGrantClient(config))(t).Get().Resource("referencegrants").Do(t.Context()).Get())(t)
	if list, is := got.(*gatewayv1beta1.ReferenceGrantList); !is || len(list.Items) != 1 || len(list.Items[0].Spec.To) != 1 {
		t.Errorf("got %#v, want a list with one grant", got)
	}
}
