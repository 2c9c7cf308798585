package event_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"

	"aether.io/aether/internal/kube/event"
)

// Readers select and sort Events by these fields, through either API group.
func TestAPIWritesFieldsOfBothAPIGroups(t *testing.T) {
	bodies := make(chan corev1.Event, 1)
	echo := func(w http.ResponseWriter, r *http.Request) {
		var e corev1.Event
		if err := json.NewDecoder(r.Body).Decode(&e); err != nil {
			t.Error(err)
		}
		bodies <- e
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprint(w, "{}")
	}
	mux := http.NewServeMux()
	mux.HandleFunc("POST /api/v1/namespaces/aether-system/events", echo)
	mux.HandleFunc("PATCH /api/v1/namespaces/aether-system/events/discovery.1", echo)
	server := httptest.NewServer(mux)
	defer server.Close()
	api, err := event.NewAPI(&rest.Config{Host: server.URL, ContentConfig: rest.ContentConfig{ContentType: "application/json"}}, "example.com/controller", "pod-1")
	if err != nil {
		t.Fatal(err)
	}

	first, last := metav1.Unix(1000, 0), metav1.Unix(2000, 0)
	w := event.Written{Event: rejected("a"), Name: "discovery.1", First: first, Last: first}
	w.Count = 1
	if err := api.Create(t.Context(), w); err != nil {
		t.Fatal(err)
	}
	want := corev1.Event{
		TypeMeta:       metav1.TypeMeta{APIVersion: "v1", Kind: "Event"},
		ObjectMeta:     metav1.ObjectMeta{Namespace: "aether-system", Name: "discovery.1"},
		InvolvedObject: w.Regarding, Type: corev1.EventTypeWarning, Reason: reason, Action: reason, Message: "a",
		ReportingController: "example.com/controller", ReportingInstance: "pod-1",
		Count: 1, EventTime: metav1.MicroTime(first), FirstTimestamp: first, LastTimestamp: first,
	}
	if diff := cmp.Diff(want, <-bodies); diff != "" {
		t.Errorf("created Event (-want +got):\n%s", diff)
	}

	w.Count, w.Last = 3, last
	if found, err := api.Repeat(t.Context(), w); !found || err != nil {
		t.Fatalf("Repeat = %t, %v", found, err)
	}
	want = corev1.Event{Count: 3, LastTimestamp: last, Series: &corev1.EventSeries{Count: 3, LastObservedTime: metav1.MicroTime(last)}}
	if diff := cmp.Diff(want, <-bodies); diff != "" {
		t.Errorf("patch (-want +got):\n%s", diff)
	}

	w.Name = "expired"
	if found, err := api.Repeat(t.Context(), w); found || err != nil {
		t.Errorf("Repeat of an expired Event = %t, %v, want false, nil", found, err)
	}
}
