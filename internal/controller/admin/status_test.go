package admin

import (
	"net/http"
	"net/http/httptest"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/controller/status"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/process/inspect"
)

// fakeStatuses has a fixed list of documents, of which the first is notable.
type fakeStatuses struct {
	documents []status.Document
	backlog   int
}

func (f fakeStatuses) Documents() []status.Document { return f.documents }
func (f fakeStatuses) Notable() []status.Document   { return f.documents[:min(1, len(f.documents))] }
func (f fakeStatuses) Settled() bool                { return f.backlog == 0 }
func (f fakeStatuses) Backlog() int                 { return f.backlog }

func (f fakeStatuses) Missing(keys []object.Key) []object.Key {
	return slices.DeleteFunc(keys, func(k object.Key) bool {
		return slices.ContainsFunc(f.documents, func(d status.Document) bool { return d.Key == k })
	})
}

func TestStatusPage(t *testing.T) {
	route := func(name string) object.Key { return object.Key{Kind: object.HTTPRoute, Namespace: "n", Name: name} }
	documents := []status.Document{
		{Key: route("a"), Generation: 1, Status: &gatewayv1.RouteStatus{}},
		{Key: route("b"), Generation: 2, Status: &gatewayv1.RouteStatus{}},
	}
	const (
		a    = `{"kind":"HTTPRoute","namespace":"n","name":"a","generation":1,"status":{"parents":null}}`
		b    = `{"kind":"HTTPRoute","namespace":"n","name":"b","generation":2,"status":{"parents":null}}`
		idle = `"idle":["HTTPRoute/n/c","HTTPRoute/n/d"]}`
	)
	for name, c := range map[string]struct {
		path     string
		statuses fakeStatuses
		want     string
	}{
		"complete":            {inspect.StatusPath, fakeStatuses{documents, 0}, `{"settled":true,"documents":[` + a + `,` + b + `],` + idle},
		"complete, unsettled": {inspect.StatusPath, fakeStatuses{documents, 2}, `{"settled":false,"documents":[` + a + `,` + b + `],` + idle},
		"brief":               {inspect.BriefStatusPath, fakeStatuses{documents, 0}, `{"settled":true,"documents":[` + a + `],` + idle},
		"brief, unsettled":    {inspect.BriefStatusPath, fakeStatuses{nil, 4}, `{"settled":false,"documents":[],"backlog":4}`},
	} {
		response := httptest.NewRecorder()
		Handler(Config{
			Statuses:   c.statuses,
			Candidates: func() []object.Key { return []object.Key{route("d"), route("b"), route("c"), route("a")} },
			Objects:    func(object.Kind) []object.Object { return nil },
		}).ServeHTTP(response, httptest.NewRequest(http.MethodGet, c.path, http.NoBody))
		if diff := cmp.Diff(c.want+"\n", response.Body.String()); diff != "" {
			t.Errorf("%s: %s", name, diff)
		}
	}
}
