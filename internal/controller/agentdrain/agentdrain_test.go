package agentdrain

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	"go.uber.org/goleak"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	clientfeatures "k8s.io/client-go/features"
	featuretesting "k8s.io/client-go/features/testing"
	"k8s.io/client-go/kubernetes/fake"
	clienttesting "k8s.io/client-go/testing"

	"aether.io/aether/test/framework/must"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// state puts an agent pod on node-1 into one state.
type state func(*corev1.Pod)

func pulling(*corev1.Pod) {}

func running(p *corev1.Pod) {
	p.Status.InitContainerStatuses = []corev1.ContainerStatus{{State: corev1.ContainerState{Running: &corev1.ContainerStateRunning{}}}}
}

func ready(p *corev1.Pod) {
	running(p)
	p.Status.Conditions = []corev1.PodCondition{{Type: corev1.PodReady, Status: corev1.ConditionTrue}}
}

func elsewhere(p *corev1.Pod) {
	ready(p)
	p.Spec.NodeName = "node-2"
}

func draining(p *corev1.Pod) {
	ready(p)
	p.DeletionTimestamp = new(metav1.NewTime(time.Now().Add(time.Hour)))
}

func ending(p *corev1.Pod) {
	running(p)
	p.DeletionTimestamp = new(metav1.Now())
}

func unschedulable(p *corev1.Pod) {
	term := corev1.NodeSelectorTerm{MatchFields: []corev1.NodeSelectorRequirement{{Key: "metadata.name", Values: []string{"node-1"}}}}
	p.Spec = corev1.PodSpec{Affinity: &corev1.Affinity{NodeAffinity: &corev1.NodeAffinity{
		RequiredDuringSchedulingIgnoredDuringExecution: &corev1.NodeSelector{NodeSelectorTerms: []corev1.NodeSelectorTerm{term}},
	}}}
	p.Status.Conditions = []corev1.PodCondition{{Type: corev1.PodScheduled, Status: corev1.ConditionFalse, Reason: "Unschedulable"}}
}

func preempting(p *corev1.Pod) {
	unschedulable(p)
	p.Status.NominatedNodeName = "node-1"
}

// requesting gives the pod's agent, which is a native sidecar, a CPU request.
func requesting(cpu string, apply state) state {
	return func(p *corev1.Pod) {
		apply(p)
		p.Spec.InitContainers = []corev1.Container{{
			RestartPolicy: new(corev1.ContainerRestartPolicyAlways),
			Resources:     corev1.ResourceRequirements{Requests: corev1.ResourceList{corev1.ResourceCPU: resource.MustParse(cpu)}},
		}}
	}
}

// newClient returns an API server with the pods a, b and so on. Its first patch fails.
func newClient(states []state) *fake.Clientset {
	var pods []runtime.Object
	for i, apply := range states {
		p := &corev1.Pod{Spec: corev1.PodSpec{NodeName: "node-1"}}
		p.Namespace, p.Name, p.Labels = "system", "abcd"[i:i+1], map[string]string{"component": "agent"}
		p.OwnerReferences = []metav1.OwnerReference{{Kind: "DaemonSet", Name: "aether-agent", UID: "set", Controller: new(true)}}
		apply(p)
		pods = append(pods, p)
	}
	client, patches := fake.NewClientset(pods...), 0
	client.PrependReactor("patch", "pods", func(clienttesting.Action) (bool, runtime.Object, error) {
		patches++
		return patches == 1, nil, errors.New("unavailable")
	})
	return client
}

func describe(p *corev1.Pod) string {
	switch owner := metav1.GetControllerOf(p); {
	case owner.UID != "set" && owner.Name == "aether-agent":
		return p.Name + " detached"
	case p.Annotations[replacesAnnotation] != "":
		return p.Name + " replaces " + p.Annotations[replacesAnnotation]
	}
	return p.Name
}

func TestDrainsDoNotDelayTheRollout(t *testing.T) {
	kept, ended := []string{"a detached", "b detached", "c replaces a,b", "d"}, []string{"b detached", "c replaces b", "d"}
	small := requesting("250m", draining)
	for name, c := range map[string]struct {
		pods []state
		want []string
	}{
		"the old pod is not deleted yet":    {[]state{ready, ready}, []string{"a", "b"}},
		"the successor is not Ready":        {[]state{draining, running, elsewhere}, []string{"a", "b", "c"}},
		"the successor is Ready":            {[]state{draining, ready}, []string{"a detached", "b replaces a"}},
		"a third agent starts":              {[]state{draining, ready, running}, []string{"a detached", "b replaces a", "c"}},
		"a fourth agent starts":             {[]state{draining, draining, ready, running}, ended},
		"a fourth agent has no image":       {[]state{draining, draining, ready, pulling}, kept},
		"another drain is about to end":     {[]state{draining, ending, ready, running}, kept},
		"the node is full":                  {[]state{draining, draining, ready, unschedulable}, ended},
		"the drains free enough CPU":        {[]state{small, small, ready, requesting("500m", unschedulable)}, ended},
		"the new pod may never fit":         {[]state{small, small, ready, requesting("500", unschedulable)}, kept},
		"the scheduler preempts other pods": {[]state{draining, draining, ready, preempting}, kept},
		"the old pod serves a full node":    {[]state{draining, unschedulable}, []string{"a", "b"}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				featuretesting.SetFeatureDuringTest(t, clientfeatures.WatchListClient, false) // the fake sends no initial events
				pods := newClient(c.pods).CoreV1().Pods("system")
				ctx, cancel := context.WithTimeout(t.Context(), blockedDelay*3/2)
				defer cancel()
				if err := must.Get(New(Config{Pods: pods, Agents: "component=agent"}))(t).Run(ctx); !errors.Is(err, context.DeadlineExceeded) {
					t.Fatal(err)
				}
				var got []string
				for _, p := range must.Get(pods.List(t.Context(), metav1.ListOptions{}))(t).Items {
					got = append(got, describe(&p))
				}
				if diff := cmp.Diff(c.want, got); diff != "" {
					t.Errorf("pods (-want +got):\n%s", diff)
				}
			})
		})
	}
}
