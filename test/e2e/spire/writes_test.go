//go:build cluster

package spire_test

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"

	"aether.io/aether/test/framework/pods"
)

// deadline is the timeout for one write.
const deadline = 10 * time.Second

// invalidPatch is a patch that only the webhook rejects, because the CRD schema does not validate snake_case
// field names.
const invalidPatch = `{"spec": {"proxy": {"trace_sample_rate": -1}}}`

// writer writes the test namespace's MeshConfig.
type writer struct {
	*pods.Rig
	client dynamic.ResourceInterface
}

func newWriter(r *pods.Rig) writer {
	r.Helper()
	config, err := clientcmd.BuildConfigFromFlags("", r.Cluster.Kubeconfig())
	if err != nil {
		r.Fatal(err)
	}
	config.Timeout = deadline
	config.QPS = -1                           // disable client-side rate limiting
	config.WarningHandler = rest.NoWarnings{} // ignore warnings about settings that have no effect
	client, err := dynamic.NewForConfig(config)
	if err != nil {
		r.Fatal(err)
	}
	r.Apply("{apiVersion: config.aether.io/v1, kind: MeshConfig, metadata: {name: default}, spec: {}}")
	return writer{r, client.Resource(schema.GroupVersionResource{Group: "config.aether.io", Version: "v1", Resource: "meshconfigs"}).Namespace(r.Namespace)}
}

func (w writer) patch(ctx context.Context, patch string) error {
	_, err := w.client.Patch(ctx, "default", types.MergePatchType, []byte(patch), metav1.PatchOptions{})
	return err
}

// checkRejects writes an invalid spec and returns "" if the webhook rejects it. Otherwise it describes the
// problem, and reverts the write if it succeeded.
func (w writer) checkRejects(ctx context.Context) string {
	err := w.patch(ctx, invalidPatch)
	switch {
	case err == nil:
		if err := w.patch(ctx, `{"spec": {"proxy": null}}`); err != nil {
			return "an invalid spec was admitted and could not be reverted: " + err.Error()
		}
		return "an invalid spec was admitted"
	case !apierrors.IsForbidden(err) && !apierrors.IsInvalid(err) && !apierrors.IsBadRequest(err), !strings.Contains(err.Error(), "admission webhook"):
		return "an invalid spec was rejected, but not by the webhook: " + err.Error()
	}
	return ""
}

// flow alternates valid and invalid writes, one at a time, until it is stopped.
type flow struct {
	stop     context.CancelFunc
	done     chan struct{}
	writes   int      // pairs of valid and invalid writes
	problems []string // timestamped failures; at most 20
}

// start starts a flow that writes every 100 ms.
func (w writer) start(t *testing.T) *flow {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	f := &flow{stop: cancel, done: make(chan struct{})}
	t.Cleanup(cancel)
	started := time.Now()
	go func() {
		defer close(f.done)
		tick := time.NewTicker(100 * time.Millisecond)
		defer tick.Stop()
		for ctx.Err() == nil {
			f.writes++
			// Stopping the flow must not fail a write in flight.
			right := w.patch(context.WithoutCancel(ctx), fmt.Sprintf(`{"spec": {"proxy": {"accessLogSuccessSampleRate": %d}}}`, f.writes%101))
			if right != nil {
				f.problem(started, "a valid write failed: "+right.Error())
			}
			if text := w.checkRejects(context.WithoutCancel(ctx)); text != "" {
				f.problem(started, text)
			}
			select {
			case <-ctx.Done():
			case <-tick.C:
			}
		}
	}()
	return f
}

func (f *flow) problem(started time.Time, text string) {
	if len(f.problems) < 20 {
		f.problems = append(f.problems, fmt.Sprintf("after %.1f s, write %d: %s", time.Since(started).Seconds(), f.writes, text))
	}
}

// end stops the flow and fails the test for each problem.
func (f *flow) end(t *testing.T) {
	t.Helper()
	f.stop()
	<-f.done
	for _, p := range f.problems {
		t.Error(p)
	}
	t.Logf("%d valid and %d invalid writes", f.writes, f.writes)
	if f.writes < 100 {
		t.Errorf("only %d writes of each kind, want at least 100", f.writes)
	}
}
