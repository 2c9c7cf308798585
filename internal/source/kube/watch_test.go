package kube

import (
	"io"
	"testing"
	"testing/synctest"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"
)

func TestNotFoundIsAFaultOnlyIfItLasts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var streak notFoundStreak
		notFound := apierrors.NewNotFound(schema.GroupResource{Resource: "tcproutes"}, "")
		for i, step := range []struct {
			after     time.Duration
			err       error
			tolerated bool
		}{
			{time.Hour, notFound, true},
			{toleratedNotFound - time.Second, notFound, true},
			{0, io.EOF, false},
			{time.Second, notFound, false},
			{0, nil, false},
			{0, notFound, true},
		} {
			<-time.After(step.after)
			if got := streak.tolerates(step.err); got != step.tolerated {
				t.Errorf("step %d: tolerated is %t for %v", i, got, step.err)
			}
		}
	})
}
