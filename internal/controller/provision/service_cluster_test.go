//go:build cluster

package provision_test

import (
	"encoding/json"
	"encoding/pem"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	admissionv1 "k8s.io/api/admission/v1"
	registrationv1 "k8s.io/api/admissionregistration/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/routing/infra"
	"aether.io/aether/internal/routing/key"
)

// The scenarios share one dual-stack API server. Their fixed node ports are below 30086, a range that
// Kubernetes allocates from last.
func TestServiceUpdates(t *testing.T) {
	c := newRealCluster(t)
	c.trust()
	for name, scenario := range map[string]func(*realCluster){
		"node ports":                nodePorts,
		"fixed node port conflict":  nodePortConflict,
		"fixed node port migration": nodePortMigration,
		"type transitions":          typeTransitions,
		"IP families":               ipFamilies,
		"removed Service settings":  removedServiceSettings,
		"removed workload settings": removedWorkloadSettings,
		"released Service":          releasedService,
		"immutable fields":          immutableFields,
		"mutating webhook":          mutatingWebhook,
	} {
		passed := t.Run(name, func(sub *testing.T) {
			c.T = sub
			defer func() { c.T = t }()
			scenario(c)
		})
		if !passed { // the engine may be stopped
			return
		}
	}
}

// service waits until the named Service exists and satisfies ok.
func (c *realCluster) service(n key.Name, ok func(*corev1.Service) bool) (s *corev1.Service) {
	c.Helper()
	c.eventually("Service "+n.String(), func() string {
		var err error
		if s, err = c.client.CoreV1().Services(n.Namespace).Get(c.Context(), n.Name, metav1.GetOptions{}); err != nil || !ok(s) {
			return fmt.Sprintf("%v %+v, %v", s.Annotations, s.Spec, err)
		}
		return ""
	})
	return s
}

func exists(*corev1.Service) bool { return true }

// settle waits until a whole reconcile has run after the call. It waits for two reconciles that each
// write a marker Service: the second write shows that the first reconcile has finished.
func (c *realCluster) settle() {
	c.Helper()
	for range 2 {
		marker := gateway(shop, "marker", 80)
		marker.Parameters = time.Now().String()
		c.want(marker)
		c.service(at(marker), func(s *corev1.Service) bool { return s.Annotations[infra.ParametersAnnotation] == marker.Parameters })
	}
}

// update reconciles a shared Gateway, which must have no problem, and returns its Service.
func (c *realCluster) update(gw infra.Spec) *corev1.Service {
	c.Helper()
	c.want(gw)
	c.settle()
	if problem := c.hasProblem(gw, "", "")(); problem != "" {
		c.Fatal(problem)
	}
	return c.service(at(gw), exists)
}

// writes counts the applies of a shared Gateway's Service.
func (c *realCluster) writes(gw infra.Spec) int {
	return strings.Count(c.state(), `"Service applied" object=`+at(gw).String()+"\n")
}

// atRest waits until reconciles no longer write a Gateway's Service.
func (c *realCluster) atRest(gw infra.Spec) {
	c.Helper()
	c.eventually("no writes at rest", func() string {
		before := c.writes(gw)
		c.settle()
		if after := c.writes(gw); before == 0 || after != before {
			return fmt.Sprintf("%d writes, then %d", before, after)
		}
		return ""
	})
}

// restart replaces the engine with one that wants only gw. meanwhile runs while there is no engine.
func (c *realCluster) restart(gw infra.Spec, overlap time.Duration, meanwhile ...func()) {
	c.Helper()
	c.stop()
	c.problems = nil
	for _, f := range meanwhile {
		f()
	}
	c.start(overlap)
	c.replay()
	c.want(gw)
	c.settle()
}

func nodePortsOf(s *corev1.Service) map[int32]int32 {
	out := map[int32]int32{}
	for _, p := range s.Spec.Ports {
		if p.NodePort != 0 {
			out[p.Port] = p.NodePort
		}
	}
	return out
}

func nodePorts(c *realCluster) {
	gw := gateway(shop, "ports", 443, 8080)
	first := nodePortsOf(c.update(gw))
	gw.Ports = []uint32{80, 443}
	if next := nodePortsOf(c.update(gw)); len(first) != 2 || len(next) != 2 || next[443] != first[443] {
		c.Errorf("node ports %v, and %v after a listener change", first, next)
	}
	gw.NodePorts = map[uint32]int32{80: 30001, 81: 30002}
	if diff := cmp.Diff(map[int32]int32{80: 30001, 443: first[443]}, nodePortsOf(c.update(gw))); diff != "" {
		c.Errorf("with a fixed port (-want +got):\n%s", diff)
	}
	gw.SkipNodePorts = true
	if diff := cmp.Diff(map[int32]int32{80: 30001}, nodePortsOf(c.update(gw))); diff != "" {
		c.Errorf("without allocation (-want +got):\n%s", diff)
	}
	gw.NodePorts = nil
	if got := nodePortsOf(c.update(gw)); len(got) > 0 {
		c.Errorf("node ports %v, want none", got)
	}
	c.atRest(gw)
	before := c.writes(gw)
	if c.restart(gw, time.Second); c.writes(gw) != before {
		c.Error("a new engine wrote an up-to-date Service")
	}
}

func nodePortConflict(c *realCluster) {
	first, second := gateway(shop, "first", 80), gateway(shop, "second", 80)
	first.NodePorts, second.NodePorts = map[uint32]int32{80: 30010}, map[uint32]int32{80: 30010}
	c.update(first)
	c.want(second)
	c.eventually("the conflict is reported", c.hasProblem(second, "NoResources", "nodePort: Invalid value: 30010"))
	c.engine.Update(nil, map[key.Name]*infra.Spec{first.Gateway: nil}, true)
	c.service(at(second), func(s *corev1.Service) bool { return nodePortsOf(s)[80] == 30010 })
}

func nodePortMigration(c *realCluster) {
	gw := ownGateway("moving")
	gw.Dedicated, gw.NodePorts = false, map[uint32]int32{80: 30020}
	fixed := func(s *corev1.Service) bool { return nodePortsOf(s)[80] == 30020 }
	c.update(gw)
	gw.Dedicated = true
	c.restart(gw, time.Hour)
	c.service(ownAt(gw), exists)
	c.balance(ownAt(gw), "192.0.2.2")
	c.service(at(gw), func(s *corev1.Service) bool { return s.Annotations[infra.SupersededAnnotation] != "" && fixed(s) })
	c.eventually("no problem during the overlap", c.hasProblem(gw, "", ""))
	c.restart(gw, time.Millisecond)
	c.service(ownAt(gw), fixed)
}

func typeTransitions(c *realCluster) {
	const lb, node, internal = corev1.ServiceTypeLoadBalancer, corev1.ServiceTypeNodePort, corev1.ServiceTypeClusterIP
	gw := gateway(shop, "types", 80, 443)
	gw.NodePorts, gw.ExternalTrafficPolicy = map[uint32]int32{80: 30030}, corev1.ServiceExternalTrafficPolicyLocal
	gw.LoadBalancerClass, gw.Address, gw.SourceRanges = "example.com/lb", "192.0.2.1", []string{"192.0.2.0/24"}
	first := c.update(gw)
	for i, next := range []corev1.ServiceType{node, internal, lb, internal, node, lb} {
		gw.Type, gw.Ports = next, []uint32{80, 443, uint32(8000 + i)}
		s := c.update(gw)
		ports := nodePortsOf(s)
		external := len(ports) == 3 && ports[80] == 30030 && s.Spec.ExternalTrafficPolicy == gw.ExternalTrafficPolicy
		if s.UID != first.UID || s.Spec.Type != next || external != (next != internal) || (s.Spec.LoadBalancerIP != "") != (next == lb) {
			c.Errorf("step %d to %s: %+v", i, next, s.Spec)
		}
		if got := infra.Addresses(s); next != lb && !slices.Equal(got, first.Spec.ClusterIPs) {
			c.Errorf("type %s has addresses %v, want %v", next, got, first.Spec.ClusterIPs)
		}
	}
}

func ipFamilies(c *realCluster) {
	gw := gateway(shop, "families", 80)
	for i, step := range []struct {
		policy   corev1.IPFamilyPolicy
		families []corev1.IPFamily
		want     string
	}{
		{"PreferDualStack", []corev1.IPFamily{"IPv6"}, "PreferDualStack [IPv6 IPv4]"},
		{"PreferDualStack", []corev1.IPFamily{"IPv6"}, "PreferDualStack [IPv6 IPv4]"},
		{"", []corev1.IPFamily{"IPv6"}, "SingleStack [IPv6]"},
		{"RequireDualStack", []corev1.IPFamily{"IPv6", "IPv4"}, "RequireDualStack [IPv6 IPv4]"},
		{"", nil, "SingleStack [IPv6]"},
	} {
		gw.IPFamilyPolicy, gw.IPFamilies, gw.Ports = step.policy, step.families, []uint32{uint32(80 + i)}
		s := c.update(gw)
		if got := fmt.Sprintf("%s %s", *s.Spec.IPFamilyPolicy, s.Spec.IPFamilies); got != step.want {
			c.Errorf("step %d: got %s, want %s", i, got, step.want)
		}
	}
	c.atRest(gw)
}

func removedServiceSettings(c *realCluster) {
	plain := gateway(shop, "removed", 80)
	c.update(plain)
	c.patch("service", namespace, at(plain).Name, "",
		`{"metadata":{"labels":{"theirs":"x"},"annotations":{"theirs":"x"}},"spec":{"sessionAffinity":"ClientIP","ipFamilyPolicy":"PreferDualStack"}}`)
	want := c.service(at(plain), exists)
	diff := func(s *corev1.Service) string {
		return cmp.Diff(want.Labels, s.Labels) + cmp.Diff(want.Annotations, s.Annotations) + cmp.Diff(want.Spec, s.Spec)
	}
	for name, set := range map[string]func(*infra.Spec){
		"label":              func(gw *infra.Spec) { gw.Labels = map[string]string{"edge": ""} },
		"annotation":         func(gw *infra.Spec) { gw.Annotations = map[string]string{"scheme": "public"} },
		"Service annotation": func(gw *infra.Spec) { gw.ServiceAnnotations = map[string]string{"scheme": "public"} },
		"address":            func(gw *infra.Spec) { gw.Address = "192.0.2.1" },
		"source ranges":      func(gw *infra.Spec) { gw.SourceRanges = []string{"192.0.2.0/24"} },
		"traffic policy":     func(gw *infra.Spec) { gw.ExternalTrafficPolicy = corev1.ServiceExternalTrafficPolicyLocal },
	} {
		gw := plain
		set(&gw)
		if diff(c.update(gw)) == "" {
			c.Errorf("the %s had no effect", name)
		}
		if d := diff(c.update(plain)); d != "" {
			c.Errorf("after removing the %s (-want +got):\n%s", name, d)
		}
	}
}

func removedWorkloadSettings(c *realCluster) {
	plain := ownGateway("workload")
	plain.Proxies.Replicas = nil
	plain.Proxies.Autoscaling = &configv1.Autoscaling{MinReplicas: new(int32(1)), MaxReplicas: new(int32(2)), TargetCPUUtilizationPercentage: new(int32(50))}
	gw, entry := plain, map[string]string{"leftover": "x"}
	gw.Labels, gw.Annotations = entry, entry
	gw.Proxies.Pod = configv1.PodTemplate{
		NodeSelector: entry, PriorityClassName: new("leftover"), Env: []configv1.EnvVar{{Name: "leftover"}},
		Tolerations: []corev1.Toleration{{Key: "leftover", Operator: corev1.TolerationOpExists}},
		Resources:   &configv1.PodResources{Limits: corev1.ResourceList{corev1.ResourceEphemeralStorage: resource.MustParse("777Mi")}},
	}
	present := func(want bool) func() string {
		return func() string {
			out, err := c.server.Kubectl(c.Context(), "", "get", "-n", shop, "service,serviceaccount,deployment,pdb,hpa", "workload-coxswain", "-o", "yaml")
			if err != nil || strings.Contains(out, "leftover") != want || strings.Contains(out, "777Mi") != want {
				return fmt.Sprint(out, err)
			}
			return ""
		}
	}
	for when, remove := range map[string]func(){
		"while the engine runs":    func() { c.want(plain) },
		"while the engine is down": func() { c.restart(plain, time.Second) },
	} {
		c.want(gw)
		c.eventually("the settings are applied", present(true))
		remove()
		c.eventually("the settings are removed "+when, present(false))
	}
}

// released is a Service as revision 22fb0a7 applied it, with two settings that its Gateway no longer has.
const released = `
apiVersion: v1
kind: Service
metadata:
  name: shop-old-coxswain
  labels:
    app.kubernetes.io/managed-by: aether-controller
    gateway.networking.k8s.io/gateway-name: old
    gateway.networking.k8s.io/gateway-class-name: coxswain
  annotations: {config.aether.io/gateway: shop/old, config.aether.io/parameters: "", scheme: public}
spec:
  type: LoadBalancer
  allocateLoadBalancerNodePorts: false
  loadBalancerIP: 192.0.2.7
  selector: {app: shared-proxy}
  ports: [{name: p80, protocol: TCP, port: 80, targetPort: 20000}]
`

func releasedService(c *realCluster) {
	gw := gateway(shop, "old", 80)
	var old *corev1.Service
	c.restart(gw, time.Second, func() {
		var err error
		old, err = c.client.CoreV1().Services(namespace).Patch(c.Context(), at(gw).Name, types.ApplyPatchType, []byte(released), metav1.PatchOptions{FieldManager: infra.FieldManager})
		if err != nil {
			c.Fatal(err)
		}
		c.balance(at(gw), "192.0.2.7")
	})
	s := c.update(gw)
	if s.UID != old.UID || infra.Ports(s)[80] != 20000 || !slices.Equal(infra.Addresses(s), []string{"192.0.2.7"}) {
		c.Errorf("the Service lost its identity, internal port or address: %+v", s)
	}
	if nodePortsOf(s)[80] == 0 || s.Spec.LoadBalancerIP != "" || s.Annotations["scheme"] != "" {
		c.Errorf("want a node port and no leftovers: %+v", s)
	}
}

func immutableFields(c *realCluster) {
	for name, tt := range map[string]struct {
		from, to string
		families []corev1.IPFamily
		message  string
	}{
		"class-added":   {to: "b", message: `service.loadBalancerClass from "" to "b"`},
		"class-changed": {from: "a", to: "b", message: `service.loadBalancerClass from "a" to "b"`},
		"class-removed": {from: "a", message: `service.loadBalancerClass from "a" to ""`},
		"family":        {families: []corev1.IPFamily{"IPv6"}, message: "service.ipFamilies from IPv4 to IPv6"},
	} {
		original := gateway(shop, name, 80)
		original.LoadBalancerClass = tt.from
		first := c.update(original)
		gw := gateway(shop, name, 80, 443)
		gw.LoadBalancerClass, gw.IPFamilies = tt.to, tt.families
		reported := c.hasProblem(gw, "NoResources", tt.message+"; revert the GatewayParameters, or delete the Service")
		c.want(gw)
		c.service(at(gw), func(s *corev1.Service) bool { return s.UID == first.UID && len(s.Spec.Ports) == 2 })
		c.atRest(gw)
		c.eventually(name, reported)
		c.restart(gw, time.Second)
		c.eventually(name+" after a restart", reported)

		// Both remedies work.
		c.update(original)
		c.want(gw)
		c.eventually(name+" again", reported)
		if err := c.client.CoreV1().Services(namespace).Delete(c.Context(), first.Name, metav1.DeleteOptions{}); err != nil {
			c.Fatal(err)
		}
		c.service(at(gw), func(s *corev1.Service) bool { return s.UID != first.UID })
		c.eventually(name+" after recreation", c.hasProblem(gw, "", ""))
	}
}

// mutate sets a default class on new Services, as the AWS Load Balancer Controller does. It also gives
// one of Aether's own labels a new value on every write.
func mutate(w http.ResponseWriter, r *http.Request) {
	var review admissionv1.AdmissionReview
	if err := json.NewDecoder(r.Body).Decode(&review); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	patch := fmt.Sprintf(`{"op":"add","path":"/metadata/labels/mutate","value":%q}`, review.Request.UID)
	if review.Request.Operation == admissionv1.Create {
		patch += `,{"op":"add","path":"/spec/loadBalancerClass","value":"example.com/default"}`
	}
	review.Response = &admissionv1.AdmissionResponse{UID: review.Request.UID, Allowed: true, PatchType: new(admissionv1.PatchTypeJSONPatch), Patch: []byte("[" + patch + "]")}
	_ = json.NewEncoder(w).Encode(review)
}

func mutatingWebhook(c *realCluster) {
	server := httptest.NewTLSServer(http.HandlerFunc(mutate))
	defer server.Close()
	gw := gateway(shop, "mutated", 80)
	gw.Labels = map[string]string{"mutate": "me"}
	_, err := c.client.AdmissionregistrationV1().MutatingWebhookConfigurations().Create(c.Context(), &registrationv1.MutatingWebhookConfiguration{
		ObjectMeta: metav1.ObjectMeta{Name: "services"},
		Webhooks: []registrationv1.MutatingWebhook{{
			Name: "services.example.com", AdmissionReviewVersions: []string{"v1"}, SideEffects: new(registrationv1.SideEffectClassNone),
			ObjectSelector: &metav1.LabelSelector{MatchLabels: gw.Labels},
			ClientConfig:   registrationv1.WebhookClientConfig{URL: &server.URL, CABundle: pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})},
			Rules: []registrationv1.RuleWithOperations{{
				Operations: []registrationv1.OperationType{registrationv1.Create, registrationv1.Update},
				Rule:       registrationv1.Rule{APIGroups: []string{""}, APIVersions: []string{"v1"}, Resources: []string{"services"}},
			}},
		}},
	}, metav1.CreateOptions{})
	if err != nil {
		c.Fatal(err)
	}
	c.eventually("the webhook is active", func() string {
		s, err := c.client.CoreV1().Services(shop).Create(c.Context(), &corev1.Service{
			ObjectMeta: metav1.ObjectMeta{Name: "probe", Labels: gw.Labels},
			Spec:       corev1.ServiceSpec{Type: gw.Type, Ports: []corev1.ServicePort{{Port: 80}}},
		}, metav1.CreateOptions{DryRun: []string{metav1.DryRunAll}})
		if err != nil || s.Spec.LoadBalancerClass == nil {
			return fmt.Sprint("no class: ", err)
		}
		return ""
	})
	c.update(gw)
	c.atRest(gw)
	gw.Ports = []uint32{80, 443}
	if s := c.update(gw); len(s.Spec.Ports) != 2 || s.Spec.LoadBalancerClass == nil {
		c.Errorf("want two ports and the webhook's class: %+v", s.Spec)
	}
	c.atRest(gw)
}
