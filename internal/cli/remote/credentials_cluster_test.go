//go:build cluster

package remote

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"maps"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	coreclient "k8s.io/client-go/kubernetes/typed/core/v1"
	"k8s.io/client-go/rest"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/test/cluster/apiserver"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/wait"
)

// secretTraffic counts the requests for Secrets, the uncompressed bytes of the responses, and the Secrets with content.
// It ignores watches.
type secretTraffic struct{ requests, bytes, contents atomic.Int64 }

type countingTransport struct {
	next    http.RoundTripper
	traffic *secretTraffic
}

func (c countingTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	response, err := c.next.RoundTrip(r)
	if err != nil || !strings.Contains(r.URL.Path, "/secrets") || r.URL.Query().Has("watch") {
		return response, err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err != nil {
		return nil, err
	}
	c.traffic.requests.Add(1)
	c.traffic.bytes.Add(int64(len(body)))
	c.traffic.contents.Add(int64(bytes.Count(body, []byte(`"data":`))))
	response.Body = io.NopCloser(bytes.NewReader(body))
	return response, nil
}

// connectWithVerb returns a client for a user who has only the given comma-separated verbs on Secrets.
func connectWithVerb(t *testing.T, server *apiserver.Server, verb string, traffic *secretTraffic) *Installation {
	t.Helper()
	must.Get(server.Kubectl(t.Context(), "", "create", "clusterrole", verb, "--verb", verb, "--resource", "secrets,ingresses"))(t)
	must.Get(server.Kubectl(t.Context(), "", "create", "clusterrolebinding", verb, "--clusterrole", verb, "--user", verb))(t)
	wait.Until(t, "the role applies", func() bool {
		_, err := server.Kubectl(t.Context(), "", "auth", "can-i", strings.Split(verb, ",")[0], "secrets", "--as", verb)
		return err == nil
	})
	config := rest.CopyConfig(server.Config)
	config.Impersonate.UserName = verb
	config.QPS = -1
	config.Wrap(func(next http.RoundTripper) http.RoundTripper { return countingTransport{next, traffic} })
	return must.Get(New(Config{Client: config}))(t)
}

func TestListKindsDownloadsOnlyReferencedSecretsFromAnAPIServer(t *testing.T) {
	const (
		unrelated, size = 500, 4096 // with the referenced Secret, they need two pages
		ingress         = `{apiVersion: networking.k8s.io/v1, kind: Ingress, metadata: {name: web, namespace: default}, spec: {
  defaultBackend: {service: {name: web, port: {number: 80}}}, tls: [{secretName: used}, {secretName: absent}, {secretName: release}]}}`
	)
	server := apiserver.Start(t)
	admin := rest.CopyConfig(server.Config)
	admin.QPS = -1
	secrets := must.Get(coreclient.NewForConfig(admin))(t).Secrets("default")
	secret := func(name, value string) *corev1.Secret {
		return &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Name: name}, StringData: map[string]string{"value": value}}
	}
	var traffic secretTraffic
	lister, getter := connectWithVerb(t, server, "list", &traffic), connectWithVerb(t, server, "get", &traffic)

	watcher := connectWithVerb(t, server, "list,watch", &traffic)
	var watches sync.WaitGroup
	t.Cleanup(watches.Wait)
	watching, endWatches := context.WithCancel(t.Context())
	defer endWatches()
	spawn := func(task func(context.Context)) { watches.Go(func() { task(watching) }) }
	var changes atomic.Int64
	changed := func() { changes.Add(1) }
	lister.WatchCredentials(spawn, changed) // the API server refuses these watches
	watcher.WatchCredentials(spawn, changed)

	must.Get(server.Kubectl(t.Context(), "---\n"+ingress, "create", "-f", "-"))(t)
	release := secret("release", "ignored")
	release.Type = "helm.sh/release.v1"
	must.Get(secrets.Create(t.Context(), release, metav1.CreateOptions{}))(t)
	must.Get(secrets.Create(t.Context(), secret("used", "first"), metav1.CreateOptions{}))(t)
	want := map[string]string{"used": "first"}
	for n := range unrelated {
		name := fmt.Sprint("unrelated-", n)
		must.Get(secrets.Create(t.Context(), secret(name, strings.Repeat("x", size)), metav1.CreateOptions{}))(t)
		want[name] = ""
	}

	expect := func(step string, downloads int64) {
		t.Helper()
		if diff := cmp.Diff(want, secretValues(t, lister)); diff != "" {
			t.Errorf("%s (-want +got):\n%s", step, diff)
		}
		requests, received, contents := traffic.requests.Swap(0), traffic.bytes.Swap(0), traffic.contents.Swap(0)
		t.Logf("%s: %d requests, %d bytes, %d Secrets with content", step, requests, received, contents)
		if requests != 2+downloads || contents != downloads || received > unrelated*size/4 {
			t.Errorf("%s: want two pages of metadata and %d downloads", step, downloads)
		}
	}
	expect("the first list", 1)
	expect("no change", 0)
	want["used"] = "second"
	must.Get(secrets.Update(t.Context(), secret("used", "second"), metav1.UpdateOptions{}))(t)
	expect("a new version", 1)

	used := object.Key{Kind: object.Secret, Namespace: "default", Name: "used"}
	if lister.CachedSecret(used) != nil {
		t.Error("without a watch, a cached Secret counts as current")
	}
	secretValues(t, watcher)
	wait.Until(t, "the watch has started", func() bool { return watcher.CachedSecret(used) != nil })
	traffic.requests.Store(0)
	must.Get(secrets.Update(t.Context(), secret("used", "third"), metav1.UpdateOptions{}))(t)
	wait.Until(t, "the cached version is outdated", func() bool { return watcher.CachedSecret(used) == nil })
	must.Get(secrets.Update(t.Context(), secret("unrelated-0", "changed"), metav1.UpdateOptions{}))(t)
	must.NoError(t, secrets.Delete(t.Context(), "unrelated-1", metav1.DeleteOptions{}))
	must.Get(secrets.Create(t.Context(), secret("absent", "created"), metav1.CreateOptions{}))(t)
	want["used"] = "third"
	want["absent"] = "created"
	delete(want, "unrelated-1")
	wait.Until(t, "the changes arrive", func() bool { return maps.Equal(want, secretValues(t, watcher)) })
	if requests := traffic.requests.Load(); requests != 2 {
		t.Errorf("with a watch: got %d requests, want two downloads and no list", requests)
	}

	endWatches()
	watches.Wait()
	if got := changes.Load(); got != 1 {
		t.Errorf("got %d notifications, want one for the downloaded Secret", got)
	}
	must.Get(secrets.Update(t.Context(), secret("used", "fourth"), metav1.UpdateOptions{}))(t)
	if got := secretValues(t, watcher)["used"]; got != "fourth" {
		t.Errorf("after the watch has ended: got %q, want the new version", got)
	}

	if got := must.Get(getter.ListKinds(t.Context()))(t)[object.Secret]; got.NotListed == nil || len(got.Items) > 0 {
		t.Errorf("without permission to list: got %+v, want only a reason", got)
	}
}
