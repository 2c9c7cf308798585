//go:build cluster

package chart_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	autoscalingv2 "k8s.io/api/autoscaling/v2"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/yaml"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/controller/provision/workload"
	"aether.io/aether/internal/routing/infra"
	"aether.io/aether/internal/routing/key"
)

// noCertificate saves the time that Helm takes to generate RSA keys.
const noCertificate = "--set=webhook.certificate=self"

// findObject returns a rendered object, or nil.
func findObject[T any](t *testing.T, rendered, kind, name string) (out *T) {
	t.Helper()
	for doc := range strings.SplitSeq(rendered, "\n---\n") {
		var o metav1.PartialObjectMetadata
		if yaml.Unmarshal([]byte(doc), &o) == nil && o.Kind == kind && o.Name == name {
			if err := yaml.UnmarshalStrict([]byte(doc), &out); err != nil {
				t.Fatal(err)
			}
		}
	}
	return out
}

func sharedDeployment(t *testing.T, rendered string) *appsv1.Deployment {
	t.Helper()
	return findObject[appsv1.Deployment](t, rendered, "Deployment", "coxswain-shared-proxy")
}

// dedicatedDeployment returns the Deployment that the controller builds from the rendered template.
func dedicatedDeployment(t *testing.T, rendered string, resources *configv1.PodResources) *appsv1.Deployment {
	t.Helper()
	template, err := workload.ParseTemplate([]byte(findObject[corev1.ConfigMap](t, rendered, "ConfigMap", "aether-proxy-template").Data["pod.yaml"]))
	if err != nil {
		t.Fatal(err)
	}
	if want := workers(sharedDeployment(t, rendered)); fmt.Sprint(template.Workers()) != want {
		t.Errorf("the controller assumes %d shared workers, want %s", template.Workers(), want)
	}
	objects, err := workload.Objects(infra.Spec{
		Gateway: key.Name{Namespace: "shop", Name: "web"}, Class: "coxswain",
		Proxies: infra.Proxies{DrainSeconds: 60, Pod: configv1.PodTemplate{Resources: resources}},
	}, template)
	if err != nil {
		t.Fatal(err)
	}
	var out appsv1.Deployment
	i := slices.IndexFunc(objects, func(o workload.Object) bool { return o.Resource == workload.Deployments })
	if err := runtime.DefaultUnstructuredConverter.FromUnstructured(objects[i].Object, &out); err != nil {
		t.Fatal(err)
	}
	return &out
}

// workers returns Envoy's --concurrency, or "0" if it is not set.
func workers(d *appsv1.Deployment) string {
	envoy := d.Spec.Template.Spec.Containers[0]
	args := slices.Concat(envoy.Command, envoy.Args)
	if i := slices.Index(args, "--concurrency"); i >= 0 {
		return args[i+1]
	}
	return "0"
}

func TestUserAndGroupIDs(t *testing.T) {
	const openShift, fixed, unset = "--api-versions=security.openshift.io/v1", "65532 65532 65532", "-1 -1 -1"
	for args, want := range map[string]string{
		"--set=podSecurity=null": fixed,
		openShift:                unset,
		openShift + " --set=podSecurity.assignIDs=chart":                 fixed,
		"--set=podSecurity.assignIDs=platform":                           unset,
		`--set-json=podSecurity={"runAsUser":1000680000,"runAsGroup":0}`: "1000680000 0 65532",
	} {
		rendered := render(t, append(strings.Fields(args), noCertificate)...)
		controller := findObject[appsv1.Deployment](t, rendered, "Deployment", "aether-controller")
		for _, d := range []*appsv1.Deployment{controller, sharedDeployment(t, rendered), dedicatedDeployment(t, rendered, nil)} {
			c := d.Spec.Template.Spec.SecurityContext
			if got := fmt.Sprint(ptr.Deref(c.RunAsUser, -1), ptr.Deref(c.RunAsGroup, -1), ptr.Deref(c.FSGroup, -1)); got != want || !*c.RunAsNonRoot {
				t.Errorf("%s: %s has IDs %s and runAsNonRoot %t, want %s and true", args, d.Name, got, *c.RunAsNonRoot, want)
			}
		}
	}
}

// OpenShift enables the admission plugin OwnerReferencesPermissionEnforcement. Changing an object's
// owners then needs permission to delete it, and blocking an owner's deletion needs its finalizers.
func TestRBACAllowsOwnerReferences(t *testing.T) {
	needed := map[string]string{"gateways/finalizers": "update", "services": "delete", "leases": "delete"}
	for _, r := range workload.Resources() {
		needed[r.Resource] = "delete"
	}
	granted := rules(t, render(t, noCertificate))
	for resource, verb := range needed {
		if !slices.ContainsFunc(granted, func(r rbacv1.PolicyRule) bool {
			return slices.Contains(r.Resources, resource) && slices.Contains(r.Verbs, verb) && len(r.ResourceNames) == 0
		}) {
			t.Errorf("the controller may not %s %s", verb, resource)
		}
	}
}

func TestSharedProxyScaling(t *testing.T) {
	for values, want := range map[string]string{
		"sharedProxy.autoscaling=null": "2 replicas",
		"sharedProxy.replicas=0":       "0 replicas",
		"sharedProxy.replicas=null":    "",
		"sharedProxy.autoscaling.enabled=true,sharedProxy.autoscaling.minReplicas=null,sharedProxy.autoscaling.maxReplicas=7": "coxswain-shared-proxy from 2 to 7",
	} {
		rendered, got := render(t, noCertificate, "--set", values), ""
		if n := sharedDeployment(t, rendered).Spec.Replicas; n != nil {
			got = fmt.Sprintf("%d replicas", *n)
		}
		if a := findObject[autoscalingv2.HorizontalPodAutoscaler](t, rendered, "HorizontalPodAutoscaler", "coxswain-shared-proxy"); a != nil {
			got += fmt.Sprintf("%s from %d to %d", a.Spec.ScaleTargetRef.Name, *a.Spec.MinReplicas, a.Spec.MaxReplicas)
		}
		if got != want {
			t.Errorf("%s: got %q, want %q", values, got, want)
		}
	}
}

// The chart and the controller must derive the same number from the same resources.
func TestWorkersFollowCPU(t *testing.T) {
	for name, tt := range map[string]struct{ concurrency, resources, want string }{
		"a small request":    {"null", `{"requests":{"cpu":"100m"},"limits":null}`, "2"},
		"a large request":    {"null", `{"requests":{"cpu":5.5}}`, "6"},
		"a small limit":      {"null", `{"limits":{"cpu":"500m"}}`, "1"},
		"a large limit":      {"null", `{"requests":{"cpu":1},"limits":{"cpu":"8"}}`, "8"},
		"an explicit number": {"3", `{"limits":{"cpu":8}}`, "3"},
		"an explicit zero":   {"0", `{"limits":{"cpu":8}}`, "0"},
	} {
		var resources configv1.PodResources
		if err := json.Unmarshal([]byte(tt.resources), &resources); err != nil {
			t.Fatal(err)
		}
		concurrency := "--set=proxy.envoy.concurrency=" + tt.concurrency
		shared := workers(sharedDeployment(t, render(t, noCertificate, concurrency, "--set-json=proxy.envoy.resources="+tt.resources)))
		dedicated := workers(dedicatedDeployment(t, render(t, noCertificate, concurrency), &resources))
		if shared != tt.want || dedicated != tt.want {
			t.Errorf("%s: %s shared and %s dedicated workers, want %s", name, shared, dedicated, tt.want)
		}
	}
}

func TestForwardProxyReachesAllProxies(t *testing.T) {
	rendered := render(t, noCertificate, "--set=proxy.forwardProxy.url=http://proxy.test:3128,proxy.forwardProxy.noProxy={a.test,b.test}")
	variables := []corev1.EnvVar{{Name: "HTTPS_PROXY", Value: "http://proxy.test:3128"}, {Name: "NO_PROXY", Value: "a.test,b.test"}}
	for _, d := range []*appsv1.Deployment{sharedDeployment(t, rendered), dedicatedDeployment(t, rendered, nil)} {
		for _, want := range variables {
			if env := d.Spec.Template.Spec.InitContainers[0].Env; !slices.Contains(env, want) {
				t.Errorf("%s: the environment %v lacks %v", d.Name, env, want)
			}
		}
	}
}

func TestRolloutSettingsReachAllProxies(t *testing.T) {
	rendered := render(t, noCertificate, "--set=proxy.minReadySeconds=700,sharedProxy.drain.delaySeconds=120,sharedProxy.drain.timeoutSeconds=180")
	for _, d := range []*appsv1.Deployment{sharedDeployment(t, rendered), dedicatedDeployment(t, rendered, nil)} {
		if d.Spec.MinReadySeconds != 700 || *d.Spec.ProgressDeadlineSeconds <= 700 {
			t.Errorf("%s: minReadySeconds %d, progressDeadlineSeconds %d", d.Name, d.Spec.MinReadySeconds, *d.Spec.ProgressDeadlineSeconds)
		}
		if pod := d.Spec.Template.Spec; !slices.Contains(pod.InitContainers[0].Args, "--drain-delay=120s") || *pod.TerminationGracePeriodSeconds != 195 {
			t.Errorf("%s: grace period %d s, arguments %v", d.Name, *pod.TerminationGracePeriodSeconds, pod.InitContainers[0].Args)
		}
	}
}

func TestHostPortsLeadToTheReservedPorts(t *testing.T) {
	rendered := render(t, noCertificate, "--set=sharedProxy.hostPorts.enabled=true,sharedProxy.hostPorts.gateway=edge/web")
	targets := map[int32]int32{}
	for _, p := range findObject[appsv1.DaemonSet](t, rendered, "DaemonSet", "coxswain-shared-proxy").Spec.Template.Spec.Containers[0].Ports {
		targets[p.HostPort] = p.ContainerPort
	}
	if targets[80] != infra.HostHTTPPort || targets[443] != infra.HostHTTPSPort || !strings.Contains(rendered, "--host-port-gateway=edge/web\n") {
		t.Errorf("the host ports lead to %v, or the controller lacks its flag", targets)
	}
	if sharedDeployment(t, rendered) != nil || strings.Count(rendered, "hostPort:") != 2 {
		t.Error("the Deployment remains, or dedicated proxies have host ports")
	}
}
