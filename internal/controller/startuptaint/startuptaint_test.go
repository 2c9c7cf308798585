package startuptaint

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	"go.uber.org/goleak"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	clientfeatures "k8s.io/client-go/features"
	featuretesting "k8s.io/client-go/features/testing"
	"k8s.io/client-go/kubernetes/fake"
	clienttesting "k8s.io/client-go/testing"

	"aether.io/aether/test/framework/must"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

const key = "aether.io/agent-not-ready"

var (
	startup = corev1.Taint{Key: key, Effect: corev1.TaintEffectNoSchedule}
	other   = corev1.Taint{Key: "dedicated", Effect: corev1.TaintEffectNoSchedule}
)

func readyNode(taints ...corev1.Taint) *corev1.Node {
	return &corev1.Node{
		ObjectMeta: metav1.ObjectMeta{Name: "node-1", UID: "1"}, Spec: corev1.NodeSpec{Taints: taints},
		Status: corev1.NodeStatus{Conditions: []corev1.NodeCondition{{Type: corev1.NodeReady, Status: corev1.ConditionTrue}}},
	}
}

func readyAgent() *corev1.Pod {
	return &corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{Namespace: "aether-system", Name: "agent", Labels: map[string]string{"component": "agent"}},
		Spec:       corev1.PodSpec{NodeName: "node-1"},
		Status:     corev1.PodStatus{Conditions: []corev1.PodCondition{{Type: corev1.PodReady, Status: corev1.ConditionTrue}}},
	}
}

func newRemover(t *testing.T, client *fake.Clientset) *Remover {
	t.Helper()
	r, err := New(Config{Client: client.CoreV1(), Key: key, Namespace: "aether-system", Agents: "component=agent"})
	must.NoError(t, err)
	return r
}

// start runs a Remover until the test ends.
func start(t *testing.T, client *fake.Clientset) {
	t.Helper()
	featuretesting.SetFeatureDuringTest(t, clientfeatures.WatchListClient, false) // the fake sends no initial events
	r := newRemover(t, client)
	go func() {
		if err := r.Run(t.Context()); !errors.Is(err, context.Canceled) {
			t.Error(err)
		}
	}()
}

func expectTaints(t *testing.T, client *fake.Clientset, want ...corev1.Taint) {
	t.Helper()
	node, err := client.CoreV1().Nodes().Get(t.Context(), "node-1", metav1.GetOptions{})
	must.NoError(t, err)
	if diff := cmp.Diff(want, node.Spec.Taints); diff != "" {
		t.Fatalf("taints (-want +got):\n%s", diff)
	}
}

func TestTaintStaysUntilTheNodesAgentIsReady(t *testing.T) {
	for name, change := range map[string]func(*corev1.Node, *corev1.Pod){
		"the agent is not ready":          func(_ *corev1.Node, p *corev1.Pod) { p.Status.Conditions[0].Status = corev1.ConditionFalse },
		"the agent is terminating":        func(_ *corev1.Node, p *corev1.Pod) { p.DeletionTimestamp = &metav1.Time{Time: time.Now()} },
		"the agent is on another node":    func(_ *corev1.Node, p *corev1.Pod) { p.Spec.NodeName = "node-2" },
		"the pod is not an agent":         func(_ *corev1.Node, p *corev1.Pod) { p.Labels = nil },
		"the pod is in another namespace": func(_ *corev1.Node, p *corev1.Pod) { p.Namespace = "shop" },
		"the node is not ready":           func(n *corev1.Node, _ *corev1.Pod) { n.Status.Conditions = nil },
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				taints := []corev1.Taint{startup, other, {Key: key, Value: "true", Effect: corev1.TaintEffectNoExecute}}
				node, pod := readyNode(taints...), readyAgent()
				change(node, pod)
				pod.Name = "first"
				client := fake.NewSimpleClientset(node, pod)
				start(t, client)
				synctest.Wait()
				expectTaints(t, client, taints...)

				_, err := client.CoreV1().Nodes().Update(t.Context(), readyNode(taints...), metav1.UpdateOptions{})
				must.NoError(t, errors.Join(err, client.Tracker().Add(readyAgent())))
				synctest.Wait()
				expectTaints(t, client, other)
			})
		})
	}
}

func TestFailedPatchIsRetried(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		client := fake.NewSimpleClientset(readyNode(startup, other), readyAgent())
		recovery := time.Now().Add(time.Minute)
		client.PrependReactor("patch", "nodes", func(clienttesting.Action) (bool, runtime.Object, error) {
			return time.Now().Before(recovery), nil, errors.New("the API server is down")
		})
		start(t, client)
		synctest.Wait()
		expectTaints(t, client, startup, other)
		time.Sleep(time.Minute + 2*maxRetry)
		synctest.Wait()
		expectTaints(t, client, other)
	})
}

func TestOutdatedNodeRemovesNoOtherTaint(t *testing.T) {
	replaced := readyNode(startup, other)
	replaced.UID = "2"
	for name, stored := range map[string]*corev1.Node{"the taints have moved": readyNode(other, startup), "the node was replaced": replaced} {
		client := fake.NewSimpleClientset(stored)
		if newRemover(t, client).remove(t.Context(), readyNode(startup, other)) == nil {
			t.Errorf("%s, but the patch succeeded", name)
		}
		expectTaints(t, client, stored.Spec.Taints...)
	}
}
