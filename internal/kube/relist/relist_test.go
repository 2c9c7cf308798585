package relist

import (
	"context"
	"testing"
	"testing/synctest"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/watch"
)

// client records the last request. Its watches send no events.
type client struct {
	last    metav1.ListOptions
	version string
}

func (c *client) List(_ context.Context, o metav1.ListOptions) (*corev1.PodList, error) {
	c.last = o
	return &corev1.PodList{ListMeta: metav1.ListMeta{ResourceVersion: c.version}}, nil
}

func (c *client) Watch(_ context.Context, o metav1.ListOptions) (watch.Interface, error) {
	c.last = o
	return watch.NewFake(), nil
}

func TestWatchExpiresUntilTheNextList(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, restored := &client{}, make(chan struct{})
		lw := Of(c, "a=b", "c=d", func() <-chan struct{} { return restored }).listWatch()
		resume := metav1.ListOptions{ResourceVersion: "7"}
		for name, list := range map[string]func() error{
			"list": func() error { _, err := lw.ListWithContext(t.Context(), resume); return err },
			"streaming list": func() error {
				_, err := lw.WatchWithContext(t.Context(), metav1.ListOptions{ResourceVersion: "7", SendInitialEvents: new(true)})
				return err
			},
		} {
			if err := list(); err != nil || c.last.ResourceVersion != "" || c.last.LabelSelector != "a=b" || c.last.FieldSelector != "c=d" {
				t.Fatalf("%s: requested %+v and got %v, want a consistent read with both selectors", name, c.last, err)
			}
			w, err := lw.WatchWithContext(t.Context(), resume)
			if err != nil || c.last.ResourceVersion != "7" {
				t.Fatalf("%s: requested %+v and got %v, want the watch to resume", name, c.last, err)
			}
			close(restored)
			restored = make(chan struct{})
			if e, open := <-w.ResultChan(); open {
				t.Errorf("%s: the open watch sent %v after a restore", name, e)
			}
			if _, err := lw.WatchWithContext(t.Context(), resume); !apierrors.IsResourceExpired(err) {
				t.Errorf("%s: resuming after a restore returned %v, want an expired resourceVersion", name, err)
			}
		}
	})
}

func TestWatchFromAFutureVersionExpires(t *testing.T) {
	for version, restored := range map[string]bool{"6": true, "7": false, "8": false, "": false} {
		c, reported := &client{version: version}, false
		objects := Of(c, "a=b", "c=d", nil)
		objects.OnRestore = func(string) { reported = true }
		_, err := objects.listWatch().WatchWithContext(t.Context(), metav1.ListOptions{ResourceVersion: "7"})
		if apierrors.IsResourceExpired(err) != restored || reported != restored {
			t.Errorf("server at %q: got %v, reported %t, want a restore: %t", version, err, reported, restored)
		}
		if want := (metav1.ListOptions{Limit: 1, FieldSelector: "c=d"}); restored && c.last != want {
			t.Errorf("checked with %+v, want %+v", c.last, want)
		}
	}
}

func TestCachedListKeepsItsVersion(t *testing.T) {
	c := &client{}
	objects := Of(c, "", "", nil)
	objects.Cached = true
	if _, err := objects.listWatch().ListWithContext(t.Context(), metav1.ListOptions{ResourceVersion: "0"}); err != nil || c.last.ResourceVersion != "0" {
		t.Errorf("requested %+v and got %v, want resourceVersion 0", c.last, err)
	}
}
