package healthz_test

import (
	"encoding/json"
	"errors"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/google/go-cmp/cmp"

	"aether.io/aether/internal/process/healthz"
)

func TestHandlerReportsUnreadyComponents(t *testing.T) {
	var source error
	h := healthz.Handler(
		healthz.Part{Name: "ca", Check: func() error { return nil }},
		healthz.Part{Name: "source", Check: func() error { return source }},
	)
	send := func() (int, healthz.Report) {
		w := httptest.NewRecorder()
		h.ServeHTTP(w, httptest.NewRequest(http.MethodGet, "/readyz", http.NoBody))
		var r healthz.Report
		if err := json.Unmarshal(w.Body.Bytes(), &r); err != nil {
			t.Fatalf("%q: %v", w.Body, err)
		}
		return w.Code, r
	}
	source = errors.New("Gateways are not listed yet")
	code, got := send()
	want := healthz.Report{Checks: []healthz.Check{
		{Name: "ca", State: healthz.OK},
		{Name: "source", State: healthz.Failed, Reason: "Gateways are not listed yet"},
	}}
	if diff := cmp.Diff(want, got); diff != "" || code != http.StatusServiceUnavailable {
		t.Errorf("%d (-want +got):\n%s", code, diff)
	}
	source = nil
	if code, got := send(); code != http.StatusOK || !got.Ready {
		t.Errorf("%d %+v, want it ready", code, got)
	}
}
