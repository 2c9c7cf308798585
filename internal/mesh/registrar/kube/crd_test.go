package kube

import (
	"net/http/httptest"
	"sync"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/rest"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/wait"
)

func TestOnlyAMissingCRDCountsAsEmpty(t *testing.T) {
	for kind, empty := range map[object.Kind]bool{object.ReferenceGrant: true, object.Pod: false} {
		t.Run(string(kind), func(t *testing.T) {
			server := httptest.NewServer(&api{version: 1})
			t.Cleanup(server.Close)
			b := must.Get(New(Config{Client: &rest.Config{Host: server.URL}}))(t)
			b.addWatch(kind, "shop", b.client.CoreV1().RESTClient(), "absent", &corev1.Pod{})
			w := b.watches[len(b.watches)-1]
			var running sync.WaitGroup
			t.Cleanup(running.Wait)
			running.Go(func() { w.run(t.Context()) })
			wait.For(t, "a failure or a repeated list", func() error {
				s := w.status()
				return wait.Expect(s.failure != nil || s.lists > 1, "status %+v", s)
			})
			if s := w.status(); s.listed != empty || (s.failure == nil) != empty {
				t.Errorf("status %+v, want an empty list: %t", s, empty)
			}
		})
	}
}
