package join

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/testing/protocmp"
	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	meshv1 "aether.io/aether/api/mesh/v1"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/resource"
)

func newJoin() *Join {
	return New(Config{TrustDomain: "td", ClusterName: "east", MeshDomain: "aether.internal"})
}

func change[T object.Object](kind object.Kind, o T, edits []func(T)) object.Change {
	for _, edit := range edits {
		edit(o)
	}
	return object.Change{Key: object.Key{Kind: kind, Namespace: o.GetNamespace(), Name: o.GetName()}, Object: o}
}

// pod returns a running pod whose ServiceAccount and UID equal its name.
func pod(name, ip string, edits ...func(*corev1.Pod)) object.Change {
	o := &corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: name, UID: types.UID(name), CreationTimestamp: metav1.Unix(100, 0)},
		Spec:       corev1.PodSpec{NodeName: "n1", ServiceAccountName: name},
	}
	for a := range strings.FieldsSeq(ip) {
		o.Status.PodIPs = append(o.Status.PodIPs, corev1.PodIP{IP: a})
	}
	return change(object.Pod, o, edits)
}

func withCondition(p *corev1.Pod, t corev1.PodConditionType) {
	p.Status.Conditions = append(p.Status.Conditions, corev1.PodCondition{Type: t, Status: corev1.ConditionTrue})
}

func enrolled(p *corev1.Pod)    { withCondition(p, mesh.Condition) }
func ready(p *corev1.Pod)       { withCondition(p, corev1.PodReady) }
func terminating(p *corev1.Pod) { p.DeletionTimestamp = new(metav1.Unix(200, 0)) }
func finished(p *corev1.Pod)    { p.Status.Phase = corev1.PodSucceeded }
func newer(p *corev1.Pod)       { p.CreationTimestamp = metav1.Unix(150, 0) }
func recreated(p *corev1.Pod)   { p.UID += "-2" }
func hostNetwork(p *corev1.Pod) { p.Spec.HostNetwork = true }

func service(name string, edits ...func(*corev1.Service)) object.Change {
	return change(object.Service, &corev1.Service{
		ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: name},
		Spec: corev1.ServiceSpec{
			ClusterIPs: []string{"10.96.0.1"}, IPFamilies: []corev1.IPFamily{corev1.IPv4Protocol}, Ports: []corev1.ServicePort{{Name: "http", Port: 80}},
		},
	}, edits)
}

func headless(s *corev1.Service) { s.Spec.ClusterIPs = []string{corev1.ClusterIPNone} }

func sliceOf(name, service string, endpoints ...discoveryv1.Endpoint) object.Change {
	return change(object.EndpointSlice, &discoveryv1.EndpointSlice{
		ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: name, Labels: map[string]string{discoveryv1.LabelServiceName: service}},
		Ports:      []discoveryv1.EndpointPort{{Name: new("http"), Port: new(int32(8080))}},
		Endpoints:  endpoints,
	}, nil)
}

// at returns an endpoint. It has no targetRef if pod is empty.
func at(ip, pod string) discoveryv1.Endpoint {
	e := discoveryv1.Endpoint{Addresses: []string{ip}}
	if pod != "" {
		e.TargetRef = &corev1.ObjectReference{Kind: "Pod", Namespace: "shop", Name: pod, UID: types.UID(pod)}
	}
	return e
}

func decode(t *testing.T, r *resource.Resource) proto.Message {
	t.Helper()
	m, err := r.Any().UnmarshalNew()
	if err != nil {
		t.Fatal(err)
	}
	return m
}

// describe returns a line for each endpoint and each peer, with the last part of its identity.
func describe(t *testing.T, d resource.Delta) []string {
	t.Helper()
	var lines []string
	for _, r := range d.Changed {
		switch m := decode(t, r).(type) {
		case *meshv1.Peer:
			lines = append(lines, "peer "+m.GetIp()+" "+strings.TrimPrefix(m.GetIdentity(), "spiffe://td/ns/shop/sa/"))
		case *meshv1.Service:
			for _, e := range m.GetPorts()[0].GetEndpoints() {
				as, secure := strings.CutPrefix(e.GetIdentity(), "spiffe://td/ns/shop/sa/")
				if !secure {
					as = "plaintext"
				}
				lines = append(lines, "endpoint "+e.GetIp()+" "+as)
			}
		}
	}
	return lines
}

func TestEndpointsGetTheIdentityOfTheirPod(t *testing.T) {
	const ip = "10.0.0.1"
	type pods = []object.Change
	plaintext := []string{"endpoint 10.0.0.1 plaintext"}
	both := func(name string) []string { return []string{"peer 10.0.0.1 " + name, "endpoint 10.0.0.1 " + name} }
	for name, tt := range map[string]struct {
		ref  string
		pods pods
		want []string
	}{
		"enrolled":                          {"a", pods{pod("a", ip, enrolled)}, both("a")},
		"not enrolled":                      {"a", pods{pod("a", ip)}, plaintext},
		"terminating":                       {"a", pods{pod("a", ip, enrolled, terminating)}, both("a")},
		"host network":                      {"a", pods{pod("a", ip, hostNetwork, terminating), pod("b", ip, hostNetwork, enrolled)}, plaintext},
		"no targetRef, enrolled":            {"", pods{pod("a", ip, enrolled)}, both("a")},
		"no targetRef, no pod":              {"", nil, plaintext},
		"pod not seen or deleted":           {"a", nil, nil},
		"pod has no address yet":            {"a", pods{pod("a", "")}, nil},
		"pod has finished":                  {"a", pods{pod("a", ip, enrolled, finished)}, nil},
		"another pod has the name":          {"a", pods{pod("a", ip, recreated)}, nil},
		"enrolled pod has another address":  {"a", pods{pod("a", "10.0.0.2", enrolled)}, []string{"peer 10.0.0.2 a"}},
		"address on a secondary network":    {"a", pods{pod("a", "10.0.0.2")}, plaintext},
		"targetRef hides an enrolled pod":   {"a", pods{pod("a", "10.0.0.2"), pod("b", ip, enrolled)}, both("b")},
		"address reused by an enrolled pod": {"a", pods{pod("a", ip, terminating, newer), pod("b", ip, enrolled)}, []string{"peer 10.0.0.1 b"}},
		"address reused by a plaintext pod": {"b", pods{pod("a", ip, enrolled, terminating), pod("b", ip)}, plaintext},
		"address of a finished pod reused":  {"", pods{pod("a", ip, enrolled, finished, newer), pod("b", ip, enrolled)}, both("b")},
		"two claims: the ready pod wins":    {"", pods{pod("a", ip, enrolled, ready), pod("b", ip, enrolled, newer)}, both("a")},
		"two claims: else the newer pod":    {"", pods{pod("a", ip, enrolled, newer), pod("b", ip, enrolled)}, both("a")},
		"each address of a pod gets a Peer": {"a", pods{pod("a", ip+" fd00::1", enrolled)}, []string{"peer 10.0.0.1 a", "peer fd00::1 a", "endpoint 10.0.0.1 a"}},
	} {
		t.Run(name, func(t *testing.T) {
			d := newJoin().Apply(append(tt.pods, service("cart"), sliceOf("s", "cart", at(ip, tt.ref))))
			if diff := cmp.Diff(tt.want, describe(t, d)); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
		})
	}
}

func TestRecords(t *testing.T) {
	leaving := at("10.0.0.10", "")
	leaving.Conditions = discoveryv1.EndpointConditions{Ready: new(false), Serving: new(true), Terminating: new(true)}
	located, stale := at("10.0.0.9", "a"), at("10.0.0.9", "a")
	located.Zone, stale.Conditions.Ready = new("z1"), new(false)
	located.Hints = &discoveryv1.EndpointHints{ForZones: []discoveryv1.ForZone{{Name: "z2"}}, ForNodes: []discoveryv1.ForNode{{Name: "n2"}}}
	d := newJoin().Apply([]object.Change{
		pod("a", "10.0.0.9", enrolled),
		service("cart", func(s *corev1.Service) {
			s.Spec.Selector, s.Spec.SessionAffinity = map[string]string{"app": "cart"}, corev1.ServiceAffinityClientIP
			s.Spec.InternalTrafficPolicy = new(corev1.ServiceInternalTrafficPolicyLocal)
			s.Spec.Ports = append(s.Spec.Ports, corev1.ServicePort{Name: "dns", Port: 53, Protocol: corev1.ProtocolUDP}, corev1.ServicePort{Name: "smtp", Port: 25})
		}),
		sliceOf("s1", "cart", leaving, stale, at("fd00::1", ""), at("db.example.com", ""), at("0.0.0.0", ""), discoveryv1.Endpoint{}),
		sliceOf("s2", "cart", located),
		service("db", headless), sliceOf("s3", "db", at("10.0.0.3", "")),
		service("idle", headless),
		service("external", func(s *corev1.Service) { s.Spec.Type = corev1.ServiceTypeExternalName }),
		sliceOf("s4", "missing", at("10.0.0.4", "")),
	})
	const id = "spiffe://td/ns/shop/sa/a"
	want := map[string]proto.Message{
		"Peer 10.0.0.9": &meshv1.Peer{Ip: "10.0.0.9", Uid: "a", Namespace: "shop", Name: "a", Identity: id, Node: "n1", Cluster: "east"},
		"Service shop/cart": &meshv1.Service{
			Namespace: "shop", Name: "cart", Hostname: "cart.shop.aether.internal", ClusterIps: []string{"10.96.0.1"},
			HasSelector: true, ClientAffinity: true, NodeLocal: true,
			Ports: []*meshv1.Port{{Port: 25}, {Port: 80, Http: true, Endpoints: []*meshv1.Endpoint{
				{
					Ip: "10.0.0.9", Port: 8080, PodNamespace: "shop", PodName: "a", Identity: id, Ready: true, Serving: true,
					Node: "n1", Zone: "z1", Cluster: "east", ForZones: []string{"z2"}, ForNodes: []string{"n2"},
				},
				{Ip: "10.0.0.10", Port: 8080, Serving: true, Terminating: true, Cluster: "east"},
			}}},
		},
		"Service shop/db": &meshv1.Service{Namespace: "shop", Name: "db", Hostname: "db.shop.aether.internal", Ports: []*meshv1.Port{
			{Port: 80, Http: true, Endpoints: []*meshv1.Endpoint{{Ip: "10.0.0.3", Port: 8080, Ready: true, Serving: true, Cluster: "east"}}},
		}},
	}
	got := map[string]proto.Message{}
	for _, r := range d.Changed {
		got[r.String()] = decode(t, r)
	}
	if diff := cmp.Diff(want, got, protocmp.Transform()); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func TestEndpointsHaveTheFamiliesOfTheClusterIPs(t *testing.T) {
	const ipv4, ipv6 = "endpoint 10.0.0.1 plaintext", "endpoint fd00::1 plaintext"
	for name, tt := range map[string]struct{ clusterIPs, want []string }{
		"IPv6 only":  {[]string{"fd96::1"}, []string{ipv6}},
		"dual stack": {[]string{"fd96::1", "10.96.0.1"}, []string{ipv4, ipv6}},
		"headless":   {[]string{corev1.ClusterIPNone}, []string{ipv6}},
	} {
		d := newJoin().Apply([]object.Change{
			service("cart", func(s *corev1.Service) { s.Spec.ClusterIPs, s.Spec.IPFamilies[0] = tt.clusterIPs, corev1.IPv6Protocol }),
			sliceOf("s4", "cart", at("10.0.0.1", "")), sliceOf("s6", "cart", at("fd00::1", "")),
		})
		if diff := cmp.Diff(tt.want, describe(t, d)); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
	}
}

func TestAHeadlessServiceListsItsEnrolledAddressesWithoutPorts(t *testing.T) {
	d := newJoin().Apply([]object.Change{
		pod("a", "10.0.0.1 fd00::1", enrolled), pod("b", "10.0.0.2"),
		service("db", headless, func(s *corev1.Service) { s.Spec.Ports = nil }),
		sliceOf("s4", "db", at("10.0.0.1", "a"), at("10.0.0.2", "b")), sliceOf("moved", "db", at("10.0.0.1", "a")), sliceOf("s6", "db", at("fd00::1", "a")),
	})
	var got []string
	for _, r := range d.Changed {
		if s, is := decode(t, r).(*meshv1.Service); is {
			got = s.GetHeadlessIps()
		}
	}
	if diff := cmp.Diff([]string{"10.0.0.1", "fd00::1"}, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func TestTopologyRecordFollowsTheZoneLabel(t *testing.T) {
	j := newJoin()
	label := func(zone string) resource.Delta {
		o := &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: "n1", Labels: map[string]string{corev1.LabelTopologyZone: zone}}}
		return j.Apply([]object.Change{change(object.Node, o, nil)})
	}
	if d := label("z1"); len(d.Changed) != 1 || d.Changed[0].String() != "Topology n1" || !proto.Equal(decode(t, d.Changed[0]), &meshv1.Topology{Zone: "z1"}) {
		t.Errorf("the label published %v", d)
	}
	if d := label("z1"); !d.IsZero() {
		t.Errorf("an unchanged label published %v", d)
	}
	if d := label(""); len(d.Removed) != 1 {
		t.Errorf("removing the label published %v", d)
	}
}

func TestTopologyRecordHasTheAddressesOfANodeWithoutAZone(t *testing.T) {
	node := &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: "n1"}, Status: corev1.NodeStatus{Addresses: []corev1.NodeAddress{
		{Type: corev1.NodeInternalIP, Address: "fd00:0::1"},
		{Type: corev1.NodeInternalIP, Address: "192.0.2.1"},
		{Type: corev1.NodeExternalIP, Address: "192.0.2.1"},
		{Type: corev1.NodeExternalIP, Address: "192.0.2.2"},
		{Type: corev1.NodeInternalIP, Address: "127.0.0.1"},
		{Type: corev1.NodeHostName, Address: "192.0.2.3"},
	}}}
	got := decode(t, newJoin().Apply([]object.Change{change(object.Node, node, nil)}).Changed[0])
	if diff := cmp.Diff(&meshv1.Topology{Ips: []string{"192.0.2.1", "192.0.2.2", "fd00::1"}}, got, protocmp.Transform()); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func TestDeletedPodIsNotReadyBeforeItsSliceChanges(t *testing.T) {
	selecting := func(s *corev1.Service) { s.Spec.Selector = map[string]string{"app": "cart"} }
	for name, tt := range map[string]struct {
		service            object.Change
		ready, terminating bool
	}{
		"selector":                 {service("cart", selecting), false, true},
		"publishNotReadyAddresses": {service("cart", selecting, func(s *corev1.Service) { s.Spec.PublishNotReadyAddresses = true }), true, true},
		"manual endpoints":         {service("cart"), true, false},
	} {
		d := newJoin().Apply([]object.Change{pod("a", "10.0.0.1", terminating), tt.service, sliceOf("s", "cart", at("10.0.0.1", "a"))})
		e := decode(t, d.Changed[0]).(*meshv1.Service).GetPorts()[0].GetEndpoints()[0]
		if e.GetReady() != tt.ready || e.GetTerminating() != tt.terminating || !e.GetServing() {
			t.Errorf("%s: got %v", name, e)
		}
	}
}

// populated returns a Join with Services s0, s1, … that each have the given number of pods.
func populated(services, pods int) *Join {
	j := newJoin()
	for s := range services {
		var endpoints []discoveryv1.Endpoint
		changes := []object.Change{service(fmt.Sprint("s", s))}
		for p := range pods {
			name, ip := fmt.Sprintf("p%d-%d", s, p), fmt.Sprintf("10.%d.%d.%d", s>>4, s&15<<4|p>>8, p&255)
			changes, endpoints = append(changes, pod(name, ip)), append(endpoints, at(ip, name))
		}
		for i, chunk := range slices.Collect(slices.Chunk(endpoints, 100)) {
			changes = append(changes, sliceOf(fmt.Sprintf("s%d-%d", s, i), fmt.Sprint("s", s), chunk...))
		}
		j.Apply(changes)
	}
	return j
}

func TestPodEventRecomputesOnlyItsRecords(t *testing.T) {
	j := populated(100, 1)
	before := j.graph.Runs()
	d := j.Apply([]object.Change{pod("p0-0", "10.0.0.0", enrolled)})
	if diff := cmp.Diff([]string{"peer 10.0.0.0 p0-0", "endpoint 10.0.0.0 p0-0"}, describe(t, d)); diff != "" {
		t.Errorf("one delta must hold both records (-want +got):\n%s", diff)
	}
	if runs := j.graph.Runs() - before; runs != 4 {
		t.Errorf("recomputed %d nodes, want the pod, its Peer, its slice and its Service", runs)
	}
	if d := j.Apply([]object.Change{pod("p0-0", "10.0.0.0", enrolled, ready)}); !d.IsZero() {
		t.Errorf("a change without effect published %v", d)
	}
}

func randomChange(r *rand.Rand) object.Change {
	pick := func(list ...string) string { return list[r.IntN(len(list))] }
	ip := func() string { return pick("10.0.0.1", "10.0.0.2", "10.0.0.3", "fd00::1") }
	var c object.Change
	switch r.IntN(4) {
	case 0:
		c = service(pick("cart", "db"), []func(*corev1.Service){headless}[:r.IntN(2)]...)
	case 1:
		var endpoints []discoveryv1.Endpoint
		for range r.IntN(4) {
			e := at(ip(), pick("", "a", "b", "c"))
			e.Conditions.Ready, e.Zone = new(r.IntN(2) == 0), new(pick("z1", "z2"))
			endpoints = append(endpoints, e)
		}
		c = sliceOf(pick("s1", "s2", "s3"), pick("cart", "db", ""), endpoints...)
	default:
		edits := []func(*corev1.Pod){enrolled, enrolled, enrolled, ready, terminating, finished, newer, recreated, hostNetwork}
		c = pod(pick("a", "b", "c"), ip(), slices.DeleteFunc(edits, func(func(*corev1.Pod)) bool { return r.IntN(4) > 0 })...)
	}
	if r.IntN(5) == 0 {
		c.Object = nil
	}
	return c
}

func TestIncrementalResultEqualsRebuild(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	j, objects, got := newJoin(), map[object.Key]object.Change{}, map[resource.Name]resource.Hash{}
	versions := map[string]bool{}
	for step := range 3000 {
		var batch []object.Change
		for range 1 + r.IntN(3) {
			c := randomChange(r)
			batch, objects[c.Key] = append(batch, c), c
		}
		d := j.Apply(batch)
		for _, n := range d.Removed {
			delete(got, n)
		}
		for _, record := range d.Changed {
			got[record.Name] = record.Hash
		}
		want := map[resource.Name]resource.Hash{}
		var set resource.Set
		for _, record := range newJoin().Apply(slices.Collect(maps.Values(objects))).Changed { // in random order
			want[record.Name] = record.Hash
			set.Add(record.Name, record.Hash)
		}
		if !maps.Equal(want, got) {
			t.Fatalf("step %d (-rebuilt +incremental):\n%s", step, cmp.Diff(want, got))
		}
		versions[set.Version()] = true
	}
	if len(versions) < 300 {
		t.Errorf("the changes produced only %d different results", len(versions))
	}
}

// BenchmarkPodEvent enrolls or removes one of 10,000 pods.
func BenchmarkPodEvent(b *testing.B) {
	for _, pods := range []int{10, 1000} {
		b.Run(fmt.Sprint(pods, " pods per Service"), func(b *testing.B) {
			j := populated(10_000/pods, pods)
			states := []object.Change{pod("p0-0", "10.0.0.0", enrolled), pod("p0-0", "10.0.0.0")}
			for i := 0; b.Loop(); i++ {
				if d := j.Apply(states[i%2:][:1]); d.IsZero() {
					b.Fatal("no record changed")
				}
			}
		})
	}
}

func TestSandboxIPsListAPodBeforeItsStatusDoes(t *testing.T) {
	const ip = "10.0.0.1"
	type pods = []object.Change
	reports := func(ips string) func(*corev1.Pod) {
		return func(p *corev1.Pod) {
			p.Status.Conditions = append(p.Status.Conditions, corev1.PodCondition{Type: mesh.SandboxIPsCondition, Message: ips})
		}
	}
	elsewhere := func(p *corev1.Pod) { p.Spec.NodeName = "n2" }
	annotated := func(p *corev1.Pod) { p.Annotations = map[string]string{mesh.SandboxIPsCondition: ip} }
	starting := pod("new", "", enrolled, newer, reports(ip))
	toNew, toOld := []string{"peer 10.0.0.1 new"}, []string{"peer 10.0.0.1 old"}
	for name, tt := range map[string]struct {
		objects pods
		want    []string
	}{
		"a new pod":                           {pods{starting}, toNew},
		"both families":                       {pods{pod("new", "", enrolled, reports(ip+",fd00::1"))}, []string{"peer 10.0.0.1 new", "peer fd00::1 new"}},
		"the status has caught up":            {pods{pod("new", ip, enrolled, reports(ip))}, toNew},
		"the status has an earlier sandbox":   {pods{pod("new", "10.0.0.2", enrolled, reports(ip))}, []string{"peer 10.0.0.1 new", "peer 10.0.0.2 new"}},
		"not enrolled":                        {pods{pod("new", "", reports(ip))}, nil},
		"finished":                            {pods{pod("new", "", enrolled, finished, reports(ip))}, nil},
		"an annotation":                       {pods{pod("new", "", enrolled, annotated)}, nil},
		"two of one family":                   {pods{pod("new", "", enrolled, reports(ip+",10.0.0.2"))}, nil},
		"loopback":                            {pods{pod("new", "", enrolled, reports("127.0.0.1"))}, nil},
		"not an address":                      {pods{pod("new", "", enrolled, reports("x"))}, nil},
		"reused on the same node":             {pods{starting, pod("old", ip, enrolled, ready, terminating)}, toNew},
		"a ready pod of the same node has it": {pods{pod("new", "", enrolled, ready, newer, reports(ip)), pod("old", ip, enrolled, ready)}, toOld},
		"a pod of another node has it":        {pods{starting, pod("old", ip, enrolled, elsewhere)}, toOld},
		"that pod is terminating":             {pods{starting, pod("old", ip, enrolled, elsewhere, terminating)}, toOld},
		"that pod is outside the mesh":        {pods{starting, pod("old", ip, elsewhere)}, nil},
		"that pod is on the host network":     {pods{starting, pod("old", ip, elsewhere, hostNetwork)}, nil},
		"that pod has finished":               {pods{starting, pod("old", ip, enrolled, elsewhere, finished)}, toNew},
		"two nodes report it":                 {pods{starting, pod("old", "", enrolled, elsewhere, reports(ip))}, nil},
		"endpoints do not use it":             {pods{starting, service("web"), sliceOf("web-1", "web", at(ip, ""))}, []string{"peer 10.0.0.1 new", "endpoint 10.0.0.1 plaintext"}},
	} {
		t.Run(name, func(t *testing.T) {
			if diff := cmp.Diff(tt.want, describe(t, newJoin().Apply(tt.objects))); diff != "" {
				t.Errorf("records (-want +got):\n%s", diff)
			}
		})
	}
}
