package remote

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/client-go/rest"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/test/framework/must"
)

// secretServer is a fake API server with Secrets and one Ingress in the namespace shop. It serves only lists.
type secretServer struct {
	mu         sync.Mutex     // guards the fields below while requests run
	versions   map[string]int // the resourceVersion of each Secret, which is also its content
	referenced []string
	afterList  func() // runs after each list of all Secrets; may be nil
	failing    string // the Secret whose download fails
	requests   int    // for Secrets
	sent       []string
}

func (s *secretServer) start(t *testing.T) *Installation {
	server := httptest.NewServer(s)
	t.Cleanup(server.Close)
	// The burst covers a few lists of all kinds, but not a request for each of many Secrets.
	return must.Get(New(Config{Client: &rest.Config{Host: server.URL, QPS: 0.001, Burst: 500}}))(t)
}

func (s *secretServer) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch r.URL.Path {
	case "/apis/networking.k8s.io/v1/ingresses":
		var entries []string
		for _, name := range s.referenced {
			entries = append(entries, fmt.Sprintf(`{"secretName":%q}`, name))
		}
		fmt.Fprintf(w, `{"items":[{"metadata":{"namespace":"shop"},"spec":{"tls":[%s]}}]}`, strings.Join(entries, ","))
	case "/api/v1/secrets":
		s.send(w, r, slices.Sorted(maps.Keys(s.versions))...)
		if s.afterList != nil {
			s.afterList()
		}
	case "/api/v1/namespaces/shop/secrets":
		name, _ := fields.ParseSelectorOrDie(r.URL.Query().Get("fieldSelector")).RequiresExactMatch("metadata.name")
		switch {
		case name == s.failing:
			w.WriteHeader(http.StatusServiceUnavailable)
		case s.versions[name] == 0:
			s.send(w, r)
		default:
			s.send(w, r, name)
		}
	default:
		w.WriteHeader(http.StatusForbidden)
	}
}

func (s *secretServer) send(w http.ResponseWriter, r *http.Request, names ...string) {
	s.requests++
	var list corev1.SecretList
	for _, name := range names {
		o := corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: name, ResourceVersion: strconv.Itoa(s.versions[name])}}
		if !strings.Contains(r.Header.Get("Accept"), "as=PartialObjectMetadataList") {
			o.Data = map[string][]byte{"value": []byte(o.ResourceVersion)}
			s.sent = append(s.sent, name)
		}
		list.Items = append(list.Items, o)
	}
	_ = json.NewEncoder(w).Encode(list)
}

// secretValues returns the entry "value" of each Secret that ListKinds returns, by name.
func secretValues(t *testing.T, i *Installation) map[string]string {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	defer cancel()
	values := map[string]string{}
	for _, item := range must.Get(i.ListKinds(ctx))(t)[object.Secret].Items {
		var o corev1.Secret
		must.NoError(t, json.Unmarshal(item, &o))
		values[o.Name] = string(o.Data["value"])
	}
	return values
}

func TestListKindsDownloadsEachVersionOfAReferencedSecretOnce(t *testing.T) {
	type values = map[string]string
	s := &secretServer{versions: map[string]int{"a": 1, "b": 1}, referenced: []string{"a", "absent"}}
	i := s.start(t)
	for _, step := range []struct {
		name   string
		change func()
		want   values
		sent   []string
	}{
		{"the first list", func() {}, values{"a": "1", "b": ""}, []string{"a"}},
		{"an unrelated change", func() { s.versions["b"] = 2 }, values{"a": "1", "b": ""}, nil},
		{"a new version", func() { s.versions["a"] = 3 }, values{"a": "3", "b": ""}, []string{"a"}},
		{"another reference", func() { s.referenced = []string{"b"} }, values{"a": "", "b": "2"}, []string{"b"}},
		{"unreferenced content was dropped", func() { s.referenced = []string{"a", "b"} }, values{"a": "3", "b": "2"}, []string{"a"}},
		{"a deletion", func() { delete(s.versions, "b") }, values{"a": "3"}, nil},
	} {
		s.requests, s.sent = 0, nil
		step.change()
		if diff := cmp.Diff(step.want, secretValues(t, i)); diff != "" {
			t.Errorf("%s (-want +got):\n%s", step.name, diff)
		}
		if !slices.Equal(s.sent, step.sent) || s.requests != 1+len(step.sent) {
			t.Errorf("%s: downloaded %v in %d requests, want %v", step.name, s.sent, s.requests, step.sent)
		}
	}
}

func TestListKindsFollowsChangesBetweenTheListAndTheDownload(t *testing.T) {
	s := &secretServer{versions: map[string]int{"changed": 1, "deleted": 1}, referenced: []string{"changed", "deleted"}}
	s.afterList = func() { s.versions = map[string]int{"changed": 2} }
	i := s.start(t)
	for range 2 {
		if got := secretValues(t, i); !maps.Equal(got, map[string]string{"changed": "2"}) || len(s.sent) != 1 {
			t.Errorf("got %v after downloading %v, want one download of the new version", got, s.sent)
		}
	}
}

func TestListKindsFailsIfADownloadFails(t *testing.T) {
	s := &secretServer{versions: map[string]int{"a": 1}, referenced: []string{"a"}, failing: "a"}
	if _, err := s.start(t).ListKinds(t.Context()); !errors.Is(err, ErrUnreachable) {
		t.Errorf("got %v, want %v", err, ErrUnreachable)
	}
}

func TestListKindsDownloadsManySecretsWithoutTheClientRateLimit(t *testing.T) {
	s, want := &secretServer{versions: map[string]int{}}, map[string]string{}
	for n := range 2000 {
		name := fmt.Sprint("certificate-", n)
		s.versions[name] = n + 1
		s.referenced = append(s.referenced, name)
		want[name] = strconv.Itoa(n + 1)
	}
	if diff := cmp.Diff(want, secretValues(t, s.start(t))); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}
