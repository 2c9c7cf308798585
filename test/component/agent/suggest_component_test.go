//go:build component

package agent_test

import (
	"errors"
	"fmt"
	"net/http"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/yaml"

	configv1 "aether.io/aether/api/config/v1"
	meshv1 "aether.io/aether/api/mesh/v1"
	"aether.io/aether/internal/cli/remote"
	"aether.io/aether/internal/cli/suggest"
	"aether.io/aether/internal/mesh/observe"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/model/scope"
	"aether.io/aether/internal/routing/podpolicy"
	"aether.io/aether/test/framework/controlplane"
	"aether.io/aether/test/framework/flood"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/nameserver"
	"aether.io/aether/test/framework/netns"
)

// enforceRecord gives a pod its policies, and waits until the agent applies them.
func (r *rig) enforceRecord(t *testing.T, name string, p mesh.Policies) {
	t.Helper()
	r.cluster.schedule(name, p.Encode)
	record := []resource.Name{{TypeURL: resource.OwnTypePrefix + "mesh.v1.Workload", Name: name}}
	r.await(t, "the policies of "+name, func() error {
		return expect(r.cluster.Cache.Verdict(must.OrPanic(scope.Node(nodeName)), record, 0).IsLive(), true)
	})
}

// suggestedPolicies does the work of the command and of the controller. It returns the enforced policies by pod.
func (r *rig) suggestedPolicies(t *testing.T, bare *netns.Pod) map[string]mesh.Policies {
	domain := controlplane.Identity(namespace, "web").TrustDomain().Name()
	cluster := suggest.NewCluster(remote.Settings{TrustDomain: domain})
	cluster.AddPod(&corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: "legacy", Name: "bare"}, Status: corev1.PodStatus{PodIP: bare.IP.String()}})
	s, names := suggest.New(namespace, cluster), []string{"client", "web"}
	for _, name := range names {
		s.AddPod(&corev1.Pod{
			ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: name, UID: types.UID(name), Labels: map[string]string{"app": name}},
			Spec:       corev1.PodSpec{Containers: []corev1.Container{{Args: []string{"--db=postgres://db.test/shop", "--host=absent.test"}}}},
		})
	}
	var report observe.Report
	must.NoError(t, r.inspect.Get(t.Context(), observe.Query(namespace, "test", true), &report))
	s.AddReading("agent", report, nil)
	var found observe.Lookups
	must.NoError(t, r.inspect.Get(t.Context(), observe.LookupQuery(s.Candidates()), &found))
	s.AddLookups(found)
	text := must.OrPanic(s.Result(report.Since, report.Since).YAML())
	t.Log(text)
	documents, policies := strings.Split(strings.ReplaceAll(text, "mode: Audit", "mode: Enforce"), "\n---\n")[1:], map[string]mesh.Policies{}
	for i, name := range names {
		in, out := &configv1.AccessPolicy{}, &configv1.EgressPolicy{}
		must.NoError(t, yaml.UnmarshalStrict([]byte(documents[2*i]), in))
		must.NoError(t, yaml.UnmarshalStrict([]byte(documents[2*i+1]), out))
		access := podpolicy.SumAccess([]podpolicy.Policy{podpolicy.Compile(in, "", domain)}, "", domain)
		egress := podpolicy.SumEgress([]podpolicy.Policy{podpolicy.Compile(out, "", domain)})
		policies[name] = mesh.Policies{Rules: access.Rules, Plaintext: access.Plaintext, Egress: egress.Rules}
	}
	return policies
}

func TestSuggestedPoliciesSurviveChanges(t *testing.T) {
	dns := nameserver.Start(t)
	r, outside := newWatchRig(t)
	standby, bare, replaced := r.newPod(), database(t), database(t)
	flood.Serve(t, r.web.Listen(t, ":9100"), http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	fetch := func(from *netns.Pod, target string) error {
		_, err := get(clientIn(from, false), target)
		return err
	}
	listPod := func(p *netns.Pod) {
		record := must.OrPanic(resource.New(p.IP.String(), &meshv1.ClusterPod{Ip: p.IP.String()}))
		r.cluster.edit(func() { r.cluster.extra = []*resource.Resource{record} })
	}
	dns.Set("db.test", outside.IP.String())
	exchange(t, r.client, addressOf(outside, appPort), "GET", "/", "") // a pooled connection
	r.watch(false)
	must.NoError(t, r.query(r.client, bare))
	must.NoError(t, fetch(bare, addressOf(r.web, 9100)))
	r.await(t, "the report", func() error {
		must.NoError(t, fetch(r.client, serviceAddress()+"/main-5XK2QWER.js"))
		seen := fmt.Sprint(r.watch(false))
		return errors.Join(expect(strings.Contains(seen, ".js"), true), expect(strings.Count(seen, bare.IP.String()), 2))
	})
	policies := r.suggestedPolicies(t, bare)
	listPod(bare)
	r.enforceRecord(t, "client", policies["client"])
	r.enforceRecord(t, "web", policies["web"])
	must.NoError(t, fetch(r.client, addressOf(outside, appPort)))
	must.NoError(t, r.query(r.client, bare))
	must.NoError(t, r.denied(r.web, bare))

	// The next release, a new address of the pod outside the mesh, and a failover.
	must.NoError(t, fetch(r.client, serviceAddress()+"/main-TY7UI3OP.js"))
	must.NoError(t, forbidden(fetch(r.client, serviceAddress()+"/admin")))
	must.NoError(t, fetch(replaced, addressOf(r.web, 9100)))
	listPod(replaced)
	r.await(t, "the new pod", func() error { return errors.Join(r.query(r.client, replaced), r.denied(r.client, bare)) })
	must.NoError(t, forbidden(fetch(r.client, addressOf(standby, appPort))))
	dns.Set("db.test", standby.IP.String())
	r.checkServiceEndpoints(t)
	r.await(t, "the standby", func() error { return fetch(r.client, addressOf(standby, appPort)) })
}

// checkServiceEndpoints uses a namespace in place of a cluster IP and kube-proxy. Nothing dials the endpoints.
func (r *rig) checkServiceEndpoints(t *testing.T) {
	service := database(t)
	setEndpoint := func(ip string) {
		record := must.OrPanic(resource.New("shop/db", &meshv1.Service{
			Namespace: "shop", Name: "db", Hostname: "db.shop.aether.internal", ClusterIps: []string{service.IP.String()},
			Ports: []*meshv1.Port{{Port: databasePort, Endpoints: []*meshv1.Endpoint{{Ip: ip, Port: 25060, Ready: true, Serving: true}}}},
		}))
		r.cluster.Cache.Publish(map[scope.Scope]resource.Delta{scope.Registry(): {Changed: []*resource.Resource{record}}}, resource.Watermark{})
	}
	reachable := func() error { return r.query(r.web, service) }
	setEndpoint("192.0.2.1")
	r.await(t, "the unchecked Service", reachable)
	checked := &mesh.Egress{Allow: []mesh.Outside{{Host: "203.0.113.0/24", Port: 25060}}, Boundary: mesh.Boundary{CheckEndpoints: true}}
	r.enforceRecord(t, "web", mesh.Policies{Egress: checked})
	must.NoError(t, r.denied(r.web, service))
	must.NoError(t, r.query(r.client, service))
	setEndpoint("203.0.113.1")
	r.await(t, "the allowed endpoint", reachable)
	setEndpoint("192.0.2.1")
	r.await(t, "a denial", func() error { return r.denied(r.web, service) })
}
