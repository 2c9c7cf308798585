package events

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	networkingv1 "k8s.io/api/networking/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"aether.io/aether/internal/kube/event"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing"
	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/report"
)

// ignoring returns the status of an Ingress with one cause for each annotation.
func ignoring(namespace, name string, annotations ...string) routing.Status {
	s := routing.Status{Key: object.Key{Kind: object.Ingress, Namespace: namespace, Name: name}, UID: "u", Generation: 1, Value: &report.IngressStatus{}}
	for _, a := range annotations {
		s.Causes = append(s.Causes, report.Cause{Path: a, Problem: condition.Problem{Reason: report.ReasonSettingIgnored, Message: "is unknown"}})
	}
	return s
}

func runIngresses(t *testing.T, r *Reporter) {
	t.Helper()
	go func() {
		if err := r.RunIngresses(t.Context()); !errors.Is(err, context.Canceled) {
			t.Errorf("RunIngresses = %v", err)
		}
	}()
	synctest.Wait()
}

func TestEachCauseOfAnIngressIsReportedOncePerPeriod(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const a, b = "Warning SettingIgnored a: is unknown", "Warning SettingIgnored b: is unknown"
		r, expect := start(t, &networkingv1.Ingress{TypeMeta: metav1.TypeMeta{Kind: "Ingress"}, ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "web", UID: "u"}})
		update := func(annotations ...string) {
			r.UpdateIngresses([]routing.Status{ignoring("shop", "web", annotations...)})
		}
		update("a", "a")
		expect() // this replica is not the leader yet
		runIngresses(t, r)
		expect(a)
		update("a", "b") // the generation is the same
		expect(b)
		update("b")
		expect()
		time.Sleep(repeatPeriod)
		expect(b)
		update()
		time.Sleep(repeatPeriod)
		expect()
	})
}

func TestManyIngressesNeitherFloodTheEventsNorDelayOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const many = 10_000
		var total atomic.Int64
		others := make(chan string, 2)
		r := New(Config{Record: func(e event.Event) {
			if total.Add(1); e.Regarding.Name == "edited" || e.Regarding.Namespace == "small" {
				others <- e.Regarding.Name
			}
		}})
		runIngresses(t, r)
		var all []routing.Status
		for i := range many {
			all = append(all, ignoring("large", fmt.Sprint(i), "a"))
		}
		r.UpdateIngresses(append(all, ignoring("small", "last", "a")))
		time.Sleep(time.Minute)
		r.UpdateIngresses([]routing.Status{ignoring("large", "edited", "a")})
		time.Sleep(time.Second)
		if n, limit := total.Load(), int64(1+ingressEventBurst+61*ingressEventsPerSecond); n > limit || len(others) != 2 {
			t.Fatalf("%d Events with %d about the other Ingresses, want at most %d with 2", n, len(others), limit)
		}
		if got := []string{<-others, <-others}; !slices.Equal(got, []string{"last", "edited"}) {
			t.Errorf("Events about %v", got)
		}
	})
}
