//go:build cluster

package enrollment_test

import (
	"errors"
	"net/http"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	coreclient "k8s.io/client-go/kubernetes/typed/core/v1"
	"k8s.io/client-go/rest"

	"aether.io/aether/internal/controller/enrollment"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/test/cluster/apiserver"
	"aether.io/aether/test/framework/must"
)

type roundTripper func(*http.Request) (*http.Response, error)

func (f roundTripper) RoundTrip(r *http.Request) (*http.Response, error) { return f(r) }

func TestConcurrentChanges(t *testing.T) {
	server := apiserver.Start(t)
	core := coreclient.NewForConfigOrDie(server.Config)
	pods := core.Pods("default")
	must.Get(core.ServiceAccounts("default").Create(t.Context(), &corev1.ServiceAccount{ObjectMeta: metav1.ObjectMeta{Name: "default"}}, metav1.CreateOptions{}))(t)
	create := func(name string) (*corev1.Pod, error) {
		return pods.Create(t.Context(), &corev1.Pod{
			ObjectMeta: metav1.ObjectMeta{Name: name}, Spec: corev1.PodSpec{Containers: []corev1.Container{{Name: "c", Image: "i"}}},
		}, metav1.CreateOptions{})
	}
	// racing returns an API that calls interfere before each patch.
	racing := func(t *testing.T, interfere func() error) *enrollment.API {
		config := rest.CopyConfig(server.Config)
		config.Wrap(func(next http.RoundTripper) http.RoundTripper {
			return roundTripper(func(r *http.Request) (*http.Response, error) {
				if r.Method == http.MethodPatch {
					if err := interfere(); err != nil {
						t.Error(err)
					}
				}
				return next.RoundTrip(r)
			})
		})
		return must.Get(enrollment.NewAPI(config))(t)
	}
	enrolled := enrollment.Condition{Meshed: true, Reason: mesh.ReasonEnrolled}
	times := []string{"between the read and the patch", "before the read"}

	t.Run("a StatefulSet's new pod does not inherit the condition", func(t *testing.T) {
		old := must.Get(create("db-0"))(t)
		api := racing(t, func() error {
			deleted := pods.Delete(t.Context(), old.Name, metav1.DeleteOptions{})
			_, err := create(old.Name)
			return errors.Join(deleted, err)
		})
		for _, when := range times {
			if _, err := api.Set(t.Context(), old, enrolled); !errors.Is(err, enrollment.ErrGone) {
				t.Errorf("replaced %s: %v, want ErrGone", when, err)
			}
		}
		if now, err := pods.Get(t.Context(), old.Name, metav1.GetOptions{}); err != nil || mesh.ConditionOf(now) != nil {
			t.Errorf("the new pod has conditions %v, error %v", now.Status.Conditions, err)
		}
	})
	t.Run("SandboxIPs are stored, replaced and removed", func(t *testing.T) {
		pod, api := must.Get(create("worker"))(t), must.Get(enrollment.NewAPI(server.Config))(t)
		for i, ips := range [][]string{{"10.0.0.1", "fd00::1"}, {"10.0.0.2"}, nil} {
			want := enrolled
			want.SandboxIPs = must.Get(mesh.ParseSandboxIPs(ips))(t)
			changed := must.Get(api.Set(t.Context(), pod, want))(t)
			now := must.Get(pods.Get(t.Context(), pod.Name, metav1.GetOptions{}))(t)
			if changed != (i == 0) || !mesh.IsEnrolled(now) || mesh.SandboxIPsOf(now) != want.SandboxIPs || len(now.Status.Conditions) != 1+min(len(ips), 1) {
				t.Errorf("storing %v: changed=%t, conditions %v", ips, changed, now.Status.Conditions)
			}
		}
	})
	t.Run("Replace yields to an agent", func(t *testing.T) {
		pod, direct := must.Get(create("web"))(t), must.Get(enrollment.NewAPI(server.Config))(t)
		api := racing(t, func() error {
			_, err := direct.Set(t.Context(), pod, enrolled)
			return err
		})
		for _, when := range times {
			if changed, err := api.Replace(t.Context(), pod, enrollment.Condition{Reason: mesh.ReasonNoAgent}); changed || err != nil {
				t.Errorf("enrolled %s: changed=%t, error %v", when, changed, err)
			}
		}
		current := func() *corev1.Pod { return must.Get(pods.Get(t.Context(), pod.Name, metav1.GetOptions{}))(t) }
		must.Get(direct.Replace(t.Context(), current(), enrollment.Condition{Meshed: true, Reason: mesh.ReasonUnconfirmed}))(t)
		if now := current(); !mesh.IsUnconfirmed(now) {
			t.Errorf("the pod has the conditions %v, want Unknown", now.Status.Conditions)
		}
	})
}
