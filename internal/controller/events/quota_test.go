package events

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"aether.io/aether/internal/kube/event"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/process/journal"
)

func TestMeshQuotaIsReportedWhileItIsExceeded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, expect := start(t, &corev1.Service{TypeMeta: metav1.TypeMeta{Kind: "Service"}, ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "cart", UID: "u"}})
		k := object.Key{Kind: object.Service, Namespace: "shop", Name: "cart"}
		r.UpdateOverQuota(map[object.Key]string{k: "too large"})
		expect("Warning MeshQuotaExceeded too large")
		r.SetQuarantined(nil)
		expect()
		time.Sleep(repeatPeriod)
		expect("Warning MeshQuotaExceeded too large")
		r.UpdateOverQuota(map[object.Key]string{k: ""})
		time.Sleep(repeatPeriod)
		expect()
	})
}

func TestOneNamespaceCannotFloodTheEvents(t *testing.T) {
	counts := map[string]int{}
	r := New(Config{
		Record: func(e event.Event) { counts[e.Regarding.Namespace]++ }, Object: func(object.Key) object.Object { return &corev1.Service{} }, Journal: &journal.Journal{},
	})
	over := map[object.Key]string{{Kind: object.Service, Namespace: "web", Name: "a"}: "too large"}
	for i := range 1000 {
		over[object.Key{Kind: object.Service, Namespace: "shop", Name: fmt.Sprint(i)}] = "too large"
	}
	r.reportOverQuota(over, map[string][]string{})
	if counts["shop"] != maxQuotaEvents || counts["web"] != 1 {
		t.Errorf("Events by namespace: %v, want %d and 1", counts, maxQuotaEvents)
	}
}
