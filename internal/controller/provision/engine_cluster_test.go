//go:build cluster

package provision_test

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/controller/provision"
	"aether.io/aether/internal/controller/provision/workload"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/infra"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/source"
	"aether.io/aether/internal/source/kube"
	"aether.io/aether/test/cluster/apiserver"
	"aether.io/aether/test/framework/wait"
)

const (
	shop = "shop"
)

// realCluster runs an engine against a real API server. The test stands in for the load balancer and
// EndpointSlice controllers.
type realCluster struct {
	*testing.T
	client kubernetes.Interface
	server *apiserver.Server
	stop   func() // stops the engine

	mu       sync.Mutex // guards the fields below
	engine   *provision.Engine
	problems map[key.Name]condition.Problem
	events   []string
	log      bytes.Buffer
}

func (c *realCluster) Write(p []byte) (int, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.log.Write(p)
}

var servers apiserver.Pool

func TestMain(m *testing.M) { os.Exit(servers.Run(m)) }

func newRealCluster(t *testing.T) *realCluster {
	t.Helper()
	server := servers.Get(t)
	client, err := kubernetes.NewForConfig(server.Config)
	if err != nil {
		t.Fatal(err)
	}
	c := &realCluster{T: t, client: client, server: server}
	for _, ns := range []string{namespace, shop} {
		labels := map[string]string{"pod-security.kubernetes.io/enforce": "restricted"}
		if _, err := client.CoreV1().Namespaces().Create(t.Context(), &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: ns, Labels: labels}}, metav1.CreateOptions{}); err != nil {
			t.Fatal(err)
		}
	}
	c.start(time.Second)
	follow, err := kube.New(kube.Config{Client: server.Config})
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	go func() {
		defer close(done)
		_ = follow.Run(ctx, func(_ context.Context, b source.Batch) error {
			c.mu.Lock()
			defer c.mu.Unlock()
			c.engine.Update(b.Changes, nil, false)
			return nil
		})
	}()
	t.Cleanup(func() { cancel(); <-done; c.stop() })
	return c
}

// start runs a new engine with the given migration overlap.
func (c *realCluster) start(overlap time.Duration) {
	c.Helper()
	text, err := os.ReadFile("workload/testdata/template.yaml")
	if err != nil {
		c.Fatal(err)
	}
	template, err := workload.ParseTemplate(text)
	if err != nil {
		c.Fatal(err)
	}
	engine, err := provision.New(provision.Config{
		Client: c.server.Config, Namespace: namespace, Selector: selector(), Template: template, Overlap: overlap, Retry: 100 * time.Millisecond,
		OnProblems: func(problems map[key.Name]condition.Problem) {
			c.mu.Lock()
			defer c.mu.Unlock()
			c.problems = problems
		},
		Warn: func(about corev1.ObjectReference, reason, note string) {
			c.mu.Lock()
			defer c.mu.Unlock()
			c.events = append(c.events, fmt.Sprintf("%s/%s %s: %s", about.Namespace, about.Name, reason, note))
		},
		Log: slog.New(slog.NewTextHandler(c, nil)),
	})
	if err != nil {
		c.Fatal(err)
	}
	c.mu.Lock()
	c.engine = engine
	c.mu.Unlock()
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	go func() { defer close(done); _ = engine.Run(ctx) }()
	c.stop = sync.OnceFunc(func() { cancel(); <-done })
}

func (c *realCluster) want(desired ...infra.Spec) {
	changed := map[key.Name]*infra.Spec{}
	for _, f := range desired {
		changed[f.Gateway] = &f
	}
	c.engine.Update(nil, changed, true)
}

// eventually polls until the check returns an empty string, or fails with its last result.
func (c *realCluster) eventually(what string, wrong func() string) {
	c.Helper()
	wait.Equal(c, what, "", wrong, wait.Dump(c.state))
}

func (c *realCluster) state() string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return fmt.Sprintf("problems %v\n%s", c.problems, c.log.String())
}

// existing lists which of a dedicated Gateway's objects exist.
func (c *realCluster) existing(gw infra.Spec) string {
	var out []string
	name := infra.DeploymentName(gw.Gateway, gw.Class)
	ns := gw.Gateway.Namespace
	for kind, get := range map[string]func() error{
		"account": func() error {
			_, err := c.client.CoreV1().ServiceAccounts(ns).Get(c.Context(), infra.ServiceAccountName(gw.Gateway, gw.Class), metav1.GetOptions{})
			return err
		},
		"autoscaler": func() error {
			_, err := c.client.AutoscalingV2().HorizontalPodAutoscalers(ns).Get(c.Context(), name, metav1.GetOptions{})
			return err
		},
		"budget": func() error {
			_, err := c.client.PolicyV1().PodDisruptionBudgets(ns).Get(c.Context(), name, metav1.GetOptions{})
			return err
		},
		"deployment": func() error {
			_, err := c.client.AppsV1().Deployments(ns).Get(c.Context(), name, metav1.GetOptions{})
			return err
		},
		"service": func() error {
			_, err := c.client.CoreV1().Services(ns).Get(c.Context(), infra.DedicatedName(gw.Gateway, gw.Class), metav1.GetOptions{})
			return err
		},
	} {
		if get() == nil {
			out = append(out, kind)
		}
	}
	slices.Sort(out)
	return strings.Join(out, " ")
}

func (c *realCluster) has(gw infra.Spec, want string) func() string {
	return func() string {
		if got := c.existing(gw); got != want {
			return fmt.Sprintf("existing objects are %q, want %q", got, want)
		}
		return ""
	}
}

// hasProblem returns a check that the Gateway's problem has the given reason and text.
func (c *realCluster) hasProblem(gw infra.Spec, reason, words string) func() string {
	return func() string {
		c.mu.Lock()
		defer c.mu.Unlock()
		if p := c.problems[gw.Gateway]; p.Reason != reason || !strings.Contains(p.Message, words) {
			return fmt.Sprintf("problem is %+v", p)
		}
		return ""
	}
}

func (c *realCluster) trust() {
	c.Helper()
	m := &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Name: workload.TrustConfigMap}, Data: map[string]string{"other": "x"}}
	if _, err := c.client.CoreV1().ConfigMaps(shop).Create(c.Context(), m, metav1.CreateOptions{}); err != nil {
		c.Fatal(err)
	}
}

func (c *realCluster) patch(resource, ns, name, subresource, text string) {
	c.Helper()
	args := []string{"patch", resource, "-n", ns, name, "--type=merge", "-p", text}
	if subresource != "" {
		args = append(args, "--subresource="+subresource)
	}
	if _, err := c.server.Kubectl(c.Context(), "", args...); err != nil {
		c.Fatal(err)
	}
}

// balance gives a Service an address and an endpoint, as controllers of a cluster do.
func (c *realCluster) balance(n key.Name, ip string) {
	c.Helper()
	c.patch("service", n.Namespace, n.Name, "status", fmt.Sprintf(`{"status":{"loadBalancer":{"ingress":[{"ip":%q}]}}}`, ip))
	s := &discoveryv1.EndpointSlice{
		ObjectMeta:  metav1.ObjectMeta{Name: n.Name, Labels: map[string]string{discoveryv1.LabelServiceName: n.Name, infra.ManagedByLabel: infra.FieldManager}},
		AddressType: discoveryv1.AddressTypeIPv4, Endpoints: []discoveryv1.Endpoint{{Addresses: []string{"10.0.0.1"}}},
	}
	if _, err := c.client.DiscoveryV1().EndpointSlices(n.Namespace).Create(c.Context(), s, metav1.CreateOptions{}); err != nil {
		c.Fatal(err)
	}
}

func ownGateway(name string) infra.Spec {
	gw := dedicated(gateway(shop, name, 80))
	gw.UID = "11111111-2222-3333-4444-555555555555"
	gw.Proxies = infra.Proxies{Replicas: new(int32(2)), DrainSeconds: 30}
	return gw
}

const all = "account budget deployment service"

func TestDedicatedProxiesAreReconciled(t *testing.T) {
	c := newRealCluster(t)
	gw := ownGateway("web")
	gw.Proxies.Dropped = []string{"podTemplate.annotations x is dropped"}
	c.want(gw)
	c.eventually("it waits for the trust bundle", c.hasProblem(gw, "Pending", "shop/"+workload.TrustConfigMap))
	if got := c.existing(gw); got != "" {
		t.Errorf("objects created before the trust bundle: %q", got)
	}
	c.trust()
	c.eventually("all objects exist", c.has(gw, all))
	c.eventually("no problem is reported", c.hasProblem(gw, "", ""))
	c.mu.Lock()
	if len(c.events) != 1 || c.events[0] != "shop/web PodTemplateFieldDropped: podTemplate.annotations x is dropped" {
		t.Errorf("events %q", c.events)
	}
	c.mu.Unlock()

	deployments := c.client.AppsV1().Deployments(shop)
	deployment := func() string {
		d, err := deployments.Get(t.Context(), "web-coxswain", metav1.GetOptions{})
		if err != nil {
			return err.Error()
		}
		return fmt.Sprintf("%s %d %d %s %s", d.Spec.Template.Spec.Containers[0].Image, *d.Spec.ProgressDeadlineSeconds, *d.Spec.Replicas, d.Labels["theirs"], d.Labels[infra.ManagedByLabel])
	}
	is := func(want string) func() string {
		return func() string {
			if got := deployment(); got != want {
				return got
			}
			return ""
		}
	}
	image := "docker.io/envoyproxy/envoy:v1.40.0"

	// Managed fields are restored, and other writers' fields are preserved.
	c.patch("deployment", shop, "web-coxswain", "", `{"metadata":{"labels":{"theirs":"x"}},"spec":{"progressDeadlineSeconds":300,"replicas":7}}`)
	c.eventually("what others changed", is(image+" 300 2 x aether-controller"))
	d, err := deployments.Get(t.Context(), "web-coxswain", metav1.GetOptions{})
	if err != nil {
		t.Fatal(err)
	}
	d.Spec.Template.Spec.Containers[0].Image = "evil"
	if _, err := deployments.Update(t.Context(), d, metav1.UpdateOptions{}); err != nil {
		t.Fatal(err)
	}
	c.eventually("another image", is(image+" 300 2 x aether-controller"))
	c.patch("deployment", shop, "web-coxswain", "", `{"metadata":{"labels":{"app.kubernetes.io/managed-by":null}}}`)
	c.eventually("our label", is(image+" 300 2 x aether-controller"))
	if err := c.client.CoreV1().ServiceAccounts(shop).Delete(t.Context(), "web-coxswain", metav1.DeleteOptions{}); err != nil {
		t.Fatal(err)
	}
	c.eventually("the ServiceAccount is recreated", c.has(gw, all))
	c.patch("serviceaccount", shop, "web-coxswain", "", `{"automountServiceAccountToken":true}`)
	c.eventually("the ServiceAccount mounts no token", func() string {
		a, err := c.client.CoreV1().ServiceAccounts(shop).Get(t.Context(), "web-coxswain", metav1.GetOptions{})
		if err != nil || *a.AutomountServiceAccountToken {
			return fmt.Sprint(a, err)
		}
		return ""
	})

	// A port that another writer adds is removed every time, at any position in the list.
	services := c.client.CoreV1().Services(shop)
	untouched, err := services.Get(t.Context(), "web-coxswain", metav1.GetOptions{})
	if err != nil {
		t.Fatal(err)
	}
	for _, place := range []string{"0", "-"} {
		patch := `[{"op":"add","path":"/spec/ports/` + place + `","value":{"name":"theirs","port":22,"protocol":"TCP"}}]`
		if _, err := c.server.Kubectl(t.Context(), "", "patch", "service", "-n", shop, "web-coxswain", "--type=json", "-p", patch); err != nil {
			t.Fatal(err)
		}
		c.eventually("only the controller's ports remain", func() string {
			s, err := services.Get(t.Context(), "web-coxswain", metav1.GetOptions{})
			if err != nil {
				return err.Error()
			}
			return cmp.Diff(untouched.Spec.Ports, s.Spec.Ports)
		})
	}

	// An autoscaler owns spec.replicas for exactly as long as it is configured.
	scaled := gw
	scaled.Proxies.Replicas, scaled.Proxies.Autoscaling = nil, &configv1.Autoscaling{MinReplicas: new(int32(2)), MaxReplicas: new(int32(9)), TargetCPUUtilizationPercentage: new(int32(50))}
	c.want(scaled)
	c.eventually("an autoscaler", c.has(gw, "account autoscaler budget deployment service"))
	if got := deployment(); got != image+" 300 2 x aether-controller" {
		t.Errorf("Deployment after enabling autoscaling: %s", got)
	}
	c.patch("deployment", shop, "web-coxswain", "scale", `{"spec":{"replicas":5}}`)
	c.patch("deployment", shop, "web-coxswain", "", `{"metadata":{"labels":{"app.kubernetes.io/managed-by":"x"}}}`)
	c.eventually("the autoscaler's replica count stays and the label is restored", is(image+" 300 5 x aether-controller"))
	c.want(gw)
	c.eventually("the controller sets the replica count", is(image+" 300 2 x aether-controller"))
	c.eventually("no autoscaler", c.has(gw, all))

	// Reconciling the Service does not rewrite an unchanged Deployment.
	version := func() string {
		d, err := deployments.Get(t.Context(), "web-coxswain", metav1.GetOptions{})
		if err != nil {
			t.Fatal(err)
		}
		return d.ResourceVersion
	}
	before := version()
	c.patch("service", shop, "web-coxswain", "", `{"metadata":{"annotations":{"theirs":"x"}}}`)
	c.patch("service", shop, "web-coxswain", "", `{"spec":{"selector":{"evil":"x"}}}`)
	c.eventually("the Service's selector", func() string {
		s, err := c.client.CoreV1().Services(shop).Get(t.Context(), "web-coxswain", metav1.GetOptions{})
		if err != nil || s.Spec.Selector["evil"] != "" || s.Annotations["theirs"] != "x" || len(s.OwnerReferences) != 1 {
			return fmt.Sprint(s, err)
		}
		return ""
	})
	if got := version(); got != before {
		t.Errorf("the Deployment was written, %s then %s", before, got)
	}

	// Removing the Gateway deletes all its objects.
	c.engine.Update(nil, map[key.Name]*infra.Spec{gw.Gateway: nil}, true)
	c.eventually("the end", c.has(gw, ""))
}

// No parameters can make a pod violate the restricted Pod Security Standard.
func TestDedicatedPodsMeetTheRestrictedStandard(t *testing.T) {
	c := newRealCluster(t)
	c.trust()
	gw := ownGateway("web")
	gw.Labels = map[string]string{"team": "shop", "azure.workload.identity/use": "true"}
	gw.Annotations = map[string]string{"container.apparmor.security.beta.kubernetes.io/envoy": "unconfined", "eks.amazonaws.com/role-arn": "x"}
	gw.Proxies.Pod = configv1.PodTemplate{
		Annotations: gw.Annotations, Labels: gw.Labels,
		Tolerations: []corev1.Toleration{{Operator: corev1.TolerationOpExists}}, Env: []configv1.EnvVar{{Name: "TZ", Value: "$(POD_NAME)"}},
	}
	c.want(gw)
	c.eventually("all objects exist", c.has(gw, all))
	d, err := c.client.AppsV1().Deployments(shop).Get(t.Context(), "web-coxswain", metav1.GetOptions{})
	if err != nil {
		t.Fatal(err)
	}
	p := &corev1.Pod{ObjectMeta: d.Spec.Template.ObjectMeta, Spec: d.Spec.Template.Spec}
	p.Name = "web-1"
	result, err := c.client.CoreV1().Pods(shop).Create(t.Context(), p, metav1.CreateOptions{})
	if err != nil {
		t.Fatal(err)
	}
	text, err := json.Marshal(result)
	if err != nil {
		t.Fatal(err)
	}
	for _, bad := range []string{"unconfined", "Unconfined", "role-arn", "azure.workload", "hostPath", "kube-api-access", `"privileged":true`} {
		if strings.Contains(string(text), bad) {
			t.Errorf("the pod has %s: %s", bad, text)
		}
	}
	a, err := c.client.CoreV1().ServiceAccounts(shop).Get(t.Context(), "web-coxswain", metav1.GetOptions{})
	if err != nil || a.Annotations["eks.amazonaws.com/role-arn"] != "" || a.Labels["team"] != "shop" || result.Spec.ServiceAccountName != a.Name {
		t.Errorf("account %+v, %v, of the pod %s", a, err, result.Spec.ServiceAccountName)
	}
}

func TestForeignObjectIsReportedAndLeftAlone(t *testing.T) {
	c := newRealCluster(t)
	c.trust()
	gw := ownGateway("web")
	foreign := &corev1.ServiceAccount{ObjectMeta: metav1.ObjectMeta{Name: "web-coxswain", Annotations: map[string]string{"a": "b"}}}
	if _, err := c.client.CoreV1().ServiceAccounts(shop).Create(t.Context(), foreign, metav1.CreateOptions{}); err != nil {
		t.Fatal(err)
	}
	c.want(gw)
	c.eventually("condition is so", c.hasProblem(gw, "Invalid", "serviceaccounts shop/web-coxswain already exists and does not belong to this Gateway"))
	a, err := c.client.CoreV1().ServiceAccounts(shop).Get(t.Context(), "web-coxswain", metav1.GetOptions{})
	if err != nil || len(a.OwnerReferences) > 0 || a.Labels[infra.ManagedByLabel] != "" {
		t.Errorf("the ServiceAccount is %+v, %v", a, err)
	}
	if err := c.client.CoreV1().ServiceAccounts(shop).Delete(t.Context(), "web-coxswain", metav1.DeleteOptions{}); err != nil {
		t.Fatal(err)
	}
	c.eventually("the objects are created after the conflicting one is deleted", c.has(gw, all))
	c.eventually("no problem is reported", c.hasProblem(gw, "", ""))

	// A Gateway in a missing namespace stays pending.
	far := ownGateway("web")
	far.Gateway.Namespace = "nowhere"
	far.Dedicated = true
	c.want(gw, far)
	c.eventually("no namespace", c.hasProblem(far, "Pending", "nowhere/"))
}

func TestMigrationResumesAfterLeaderChange(t *testing.T) {
	c := newRealCluster(t)
	c.trust()
	shared, own := gateway(shop, "web", 80), ownGateway("web")
	shared.UID = own.UID
	c.want(shared)
	exists := func(n key.Name, annotation string) func() string {
		return func() string {
			s, err := c.client.CoreV1().Services(n.Namespace).Get(t.Context(), n.Name, metav1.GetOptions{})
			if err != nil || annotation != "" && s.Annotations[annotation] == "" {
				return fmt.Sprint(err, s.Annotations)
			}
			return ""
		}
	}
	gone := func(n key.Name) func() string {
		return func() string {
			_, err := c.client.CoreV1().Services(n.Namespace).Get(t.Context(), n.Name, metav1.GetOptions{})
			if !apierrors.IsNotFound(err) {
				return fmt.Sprint("it is there: ", err)
			}
			return ""
		}
	}
	c.eventually("the shared Service", exists(at(shared), ""))
	c.balance(at(shared), "192.0.2.1")
	c.stop()
	c.start(time.Hour)
	c.replay()
	c.want(own)
	c.eventually("its own", c.has(own, all))
	c.balance(ownAt(own), "192.0.2.2")
	c.eventually("the shared Service is superseded", exists(at(shared), infra.SupersededAnnotation))
	s, err := c.client.CoreV1().Services(namespace).Get(t.Context(), at(shared).Name, metav1.GetOptions{})
	if err != nil {
		t.Fatal(err)
	}
	since := s.Annotations[infra.SupersededAnnotation]

	// A new engine with a shorter overlap continues the migration from the recorded time.
	c.stop()
	c.start(4 * time.Second)
	c.replay()
	c.want(own)
	c.eventually("it is retired", func() string {
		s, err := c.client.CoreV1().Services(namespace).Get(t.Context(), at(shared).Name, metav1.GetOptions{})
		if err != nil {
			return err.Error()
		}
		if got := s.Annotations[infra.SupersededAnnotation]; got != since {
			t.Errorf("superseded at %s, then at %s", since, got)
		}
		if s.Annotations[infra.RetiredAnnotation] == "" {
			return "not yet"
		}
		return ""
	})
	c.eventually("and gone", gone(at(shared)))
	if got := c.existing(own); got != all {
		t.Errorf("there are %q", got)
	}

	// Nothing changes while the parameters are unreadable. Then migrate back to shared proxies.
	c.want(infra.Spec{Gateway: own.Gateway, Class: own.Class, Keep: true})
	c.stop()
	c.start(2 * time.Second)
	c.replay()
	c.want(infra.Spec{Gateway: own.Gateway, Class: own.Class, Keep: true}, gateway("blog", "web", 80))
	c.eventually("another Gateway's Service", exists(at(gateway("blog", "web", 80)), ""))
	if got := c.existing(own); got != all {
		t.Errorf("objects of the frozen Gateway: %q", got)
	}
	c.want(shared)
	c.eventually("the shared Service is recreated", exists(at(shared), ""))
	if got := c.existing(own); got != all {
		t.Errorf("objects before the shared Service is ready: %q", got)
	}
	if err := c.client.DiscoveryV1().EndpointSlices(namespace).Delete(t.Context(), at(shared).Name, metav1.DeleteOptions{}); err != nil {
		t.Fatal(err)
	}
	c.balance(at(shared), "192.0.2.3")
	c.eventually("the dedicated objects are deleted", c.has(own, ""))
}

// replay sends all existing objects to the engine, like an initial sync.
func (c *realCluster) replay() {
	c.Helper()
	c.mu.Lock()
	defer c.mu.Unlock()
	list, err := c.client.CoreV1().Services("").List(c.Context(), metav1.ListOptions{})
	if err != nil {
		c.Fatal(err)
	}
	for i := range list.Items {
		s := &list.Items[i]
		c.engine.Update(changeOf(s, object.Service), nil, false)
	}
	ends, err := c.client.DiscoveryV1().EndpointSlices("").List(c.Context(), metav1.ListOptions{})
	if err != nil {
		c.Fatal(err)
	}
	for i := range ends.Items {
		c.engine.Update(changeOf(&ends.Items[i], object.EndpointSlice), nil, false)
	}
	maps, err := c.client.CoreV1().ConfigMaps("").List(c.Context(), metav1.ListOptions{})
	if err != nil {
		c.Fatal(err)
	}
	for i := range maps.Items {
		c.engine.Update(changeOf(&maps.Items[i], object.ConfigMap), nil, false)
	}
}

func changeOf(o object.Object, kind object.Kind) []object.Change {
	return []object.Change{{Key: object.Key{Kind: kind, Namespace: o.GetNamespace(), Name: o.GetName()}, Object: o}}
}
