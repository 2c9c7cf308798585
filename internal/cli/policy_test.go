package cli

import (
	"bufio"
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/tools/portforward"
	"k8s.io/streaming/pkg/httpstream"
	"k8s.io/streaming/pkg/httpstream/spdy"

	"aether.io/aether/internal/cli/instance"
	"aether.io/aether/internal/mesh/observe"
)

func TestSuggestRejectsBadInput(t *testing.T) {
	for args, want := range map[string]string{
		"policy suggest":                       "--namespace is required",
		"policy suggest -n Shop":               `--namespace "Shop"`,
		"policy suggest -n shop --duration 0s": "at least 1s",
		"policy suggest -n shop --duration 5":  "a number and a unit",
	} {
		wantError(t, args, want)
	}
}

// forwardToAgent answers as an agent that has seen a call only by its last reading.
func forwardToAgent(w http.ResponseWriter, r *http.Request) {
	if _, err := httpstream.Handshake(r, w, []string{portforward.PortForwardProtocolV1Name}); err != nil {
		return
	}
	spdy.NewResponseUpgrader().UpgradeResponse(w, r, func(stream httpstream.Stream, replied <-chan struct{}) error {
		go func() { // returns when the client closes the tunnel
			<-replied
			defer stream.Close()
			if stream.Headers().Get(corev1.StreamType) == corev1.StreamTypeError {
				return
			}
			requests := bufio.NewReader(stream)
			for req, err := http.ReadRequest(requests); err == nil; req, err = http.ReadRequest(requests) {
				report := `{}`
				if req.URL.Query().Has(observe.StopParameter) {
					report = `{"pods": [{"name": "web-1", "uid": "p", "plaintext": [{"source": "10.0.0.9", "port": 9090}], "calls": [
						{"identity": "spiffe://cluster.local/ns/shop/sa/cart", "port": 80, "kind": "http", "method": "GET", "paths": ["/orders/{id}"]}]}]}`
				}
				fmt.Fprintf(stream, "HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\n%s", len(report), report)
			}
		}()
		return nil
	})
}

// meshedCluster starts an API server with one Deployment and two agents, and returns a kubeconfig for it.
func meshedCluster(t *testing.T) string {
	const selector = "app.kubernetes.io/name=aether,app.kubernetes.io/component="
	list := func(items string) string { return `{"apiVersion": "v1", "kind": "PodList", "items": [` + items + `]}` }
	pages := map[string]string{
		"/api/v1/namespaces/aether-system/pods" + selector + "controller": list(`{"spec": {"containers": [{"args": ["--mesh-enabled"]}]}}`),
		"/api/v1/namespaces/aether-system/pods" + selector + "registrar":  list(""),
		"/api/v1/namespaces/aether-system/pods" + selector + "agent": list(`{"metadata": {"namespace": "aether-system", "name": "a"}, "status": {"containerStatuses": [{"state": {"running": {}}}]}},
			{"metadata": {"name": "b"}, "spec": {"nodeName": "two"}, "status": {"phase": "Pending"}}`),
		"/api/v1/namespaces/shop":                                  `{"apiVersion": "v1", "kind": "Namespace", "metadata": {"labels": {"aether.io/managed": "true"}}}`,
		"/api/v1/namespaces/plain":                                 `{"apiVersion": "v1", "kind": "Namespace"}`,
		"/api/v1/namespaces/shop/pods":                             list(`{"metadata": {"name": "web-1", "uid": "p", "ownerReferences": [{"kind": "ReplicaSet", "uid": "r", "controller": true}]}}`),
		"/api/v1/podsstatus.podIP=10.0.0.9":                        list(`{"metadata": {"namespace": "monitoring", "name": "scraper"}, "status": {"podIP": "10.0.0.9"}}`),
		"/apis/apps/v1/namespaces/shop/replicasets":                `{"items": [{"metadata": {"uid": "r", "ownerReferences": [{"kind": "Deployment", "name": "web", "uid": "d", "controller": true}]}}]}`,
		"/apis/apps/v1/namespaces/shop/deployments":                `{"items": [{"metadata": {"name": "web", "uid": "d"}, "spec": {"selector": {"matchLabels": {"app": "web"}}}}]}`,
		"/apis/config.aether.io/v1/namespaces/shop/egresspolicies": `{"items": [{"metadata": {"name": "web-suggested"}}]}`,
	}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch page := pages[r.URL.Path+r.URL.Query().Get("labelSelector")+r.URL.Query().Get("fieldSelector")]; {
		case strings.HasSuffix(r.URL.Path, "/portforward") && r.Method == http.MethodPost:
			forwardToAgent(w, r)
		case page == "":
			http.NotFound(w, r)
		default:
			w.Header().Set("Content-Type", "application/json")
			fmt.Fprint(w, page)
		}
	}))
	t.Cleanup(server.Close)
	path := filepath.Join(t.TempDir(), "kubeconfig")
	config := `{current-context: c, contexts: [{name: c, context: {cluster: c}}], clusters: [{name: c, cluster: {server: "` + server.URL + `"}}]}`
	if err := os.WriteFile(path, []byte("---\n"+config), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// interrupter cancels a context at the first message.
type interrupter struct {
	text   strings.Builder
	cancel context.CancelFunc
}

func (i *interrupter) Write(p []byte) (int, error) {
	i.cancel()
	return i.text.Write(p)
}

func TestSuggestPrintsPoliciesAfterAnInterrupt(t *testing.T) {
	kubeconfig := meshedCluster(t)
	wantError(t, "policy suggest -n plain --kubeconfig "+kubeconfig, "namespace plain is not in the mesh")
	wantError(t, "policy suggest -n typo --kubeconfig "+kubeconfig, "namespace typo does not exist")

	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	o := suggestOptions{at: target{Selector: instance.Selector{Kubeconfig: kubeconfig}}, namespace: "shop", duration: duration(time.Hour)}
	out, messages := &strings.Builder{}, &interrupter{cancel: cancel}
	if err := o.run(ctx, out, messages); err != nil {
		t.Fatal(err)
	}
	notes := []string{"only the period from", "pod monitoring/scraper (10.0.0.9) called port 9090 of Deployment web", "agent b on node two could not be read: the pod is Pending"}
	for text, wants := range map[string][]string{
		messages.text.String(): notes,
		out.String():           append([]string{"name: web-suggested-2", "app: web", "- /orders/{id}", "kind: EgressPolicy"}, notes...),
	} {
		for _, want := range wants {
			if !strings.Contains(text, want) {
				t.Errorf("%q is missing in\n%s", want, text)
			}
		}
	}
}
