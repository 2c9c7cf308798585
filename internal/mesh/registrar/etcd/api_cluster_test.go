//go:build cluster

package etcd

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"path"
	"strconv"
	"sync"
	"testing"

	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/kubernetes/scheme"

	"aether.io/aether/internal/model/mesh"
)

// api is the API server of one cluster. It has the Service shop/cart, and the objects that the backend
// reads by name. TestRegistrarFollowsTheAPIServer runs both backends against a real one.
type api struct {
	url string

	mu      sync.Mutex // guards the fields below
	events  []event    // event i has the resourceVersion i+1
	added   chan struct{}
	imports corev1.ConfigMap
	down    bool
}

type event struct {
	resource string
	Type     string        `json:"type"`
	Object   metav1.Object `json:"object"`
}

func kindOf(resource string) metav1.TypeMeta {
	return map[string]metav1.TypeMeta{
		"pods": {APIVersion: "v1", Kind: "Pod"}, "services": {APIVersion: "v1", Kind: "Service"}, "nodes": {APIVersion: "v1", Kind: "Node"},
		"endpointslices":  {APIVersion: "discovery.k8s.io/v1", Kind: "EndpointSlice"},
		"referencegrants": {APIVersion: "gateway.networking.k8s.io/v1beta1", Kind: "ReferenceGrant"},
	}[resource]
}

func newAPI(t *testing.T) *api {
	a := &api{added: make(chan struct{}), imports: corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Name: ImportsConfigMap}}}
	server := httptest.NewServer(a)
	t.Cleanup(server.Close)
	a.url = server.URL
	a.setService(true)
	return a
}

func (a *api) add(resource, kind string, o metav1.Object) {
	a.edit(func() {
		o.SetNamespace("shop")
		o.SetResourceVersion(strconv.Itoa(len(a.events) + 1))
		a.events = append(a.events, event{resource, kind, o})
	})
}

// edit changes the state and wakes the watches.
func (a *api) edit(change func()) {
	a.mu.Lock()
	defer a.mu.Unlock()
	change()
	close(a.added)
	a.added = make(chan struct{})
}

func cart(exported bool) *corev1.Service {
	return &corev1.Service{
		TypeMeta: kindOf("services"), ObjectMeta: metav1.ObjectMeta{Name: "cart", Labels: map[string]string{mesh.ExportLabel: strconv.FormatBool(exported)}},
		Spec: corev1.ServiceSpec{ClusterIPs: []string{"10.96.0.1"}, Ports: []corev1.ServicePort{{Port: 80, Protocol: corev1.ProtocolTCP}}},
	}
}

func (a *api) setService(exported bool) { a.add("services", "MODIFIED", cart(exported)) }

func (a *api) addPod(ip string, meshed corev1.ConditionStatus) {
	a.add("pods", "MODIFIED", &corev1.Pod{
		TypeMeta: kindOf("pods"), ObjectMeta: metav1.ObjectMeta{Name: "pod-" + ip}, Spec: corev1.PodSpec{ServiceAccountName: "cart"},
		Status: corev1.PodStatus{PodIPs: []corev1.PodIP{{IP: ip}}, Conditions: []corev1.PodCondition{{Type: mesh.Condition, Status: meshed}}},
	})
}

// setEndpoints makes enrolled pods the endpoints of the Service.
func (a *api) setEndpoints(ips ...string) {
	slice := &discoveryv1.EndpointSlice{
		TypeMeta: kindOf("endpointslices"), ObjectMeta: metav1.ObjectMeta{Name: "cart", Labels: map[string]string{discoveryv1.LabelServiceName: "cart"}},
		AddressType: discoveryv1.AddressTypeIPv4, Ports: []discoveryv1.EndpointPort{{Port: new(int32(8080))}},
	}
	for _, ip := range ips {
		slice.Endpoints = append(slice.Endpoints, discoveryv1.Endpoint{Addresses: []string{ip}, TargetRef: &corev1.ObjectReference{Kind: "Pod", Name: "pod-" + ip}})
		a.addPod(ip, corev1.ConditionTrue)
	}
	a.add("endpointslices", "MODIFIED", slice)
}

// saved returns the text of the ConfigMap's imports.
func (a *api) saved() string {
	a.mu.Lock()
	defer a.mu.Unlock()
	return fmt.Sprint(decodeImports(a.imports.BinaryData[importsKey]))
}

func (a *api) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Content-Type", "application/json")
	a.mu.Lock()
	defer a.mu.Unlock()
	out := json.NewEncoder(w)
	switch name := path.Base(r.URL.Path); {
	case a.down:
		w.WriteHeader(http.StatusServiceUnavailable)
	case name == metav1.NamespaceSystem:
		out.Encode(corev1.Namespace{ObjectMeta: metav1.ObjectMeta{UID: types.UID(a.url)}})
	case name == ImportsConfigMap:
		if body, _ := io.ReadAll(r.Body); r.Method == http.MethodPut {
			a.imports = corev1.ConfigMap{}
			scheme.Codecs.UniversalDeserializer().Decode(body, nil, &a.imports)
		}
		out.Encode(a.imports)
	case r.URL.Query().Has("sendInitialEvents"):
		w.WriteHeader(http.StatusUnprocessableEntity)
	case r.URL.Query().Has("watch"):
		a.watch(w, r, name)
	default:
		out.Encode(a.list(name))
	}
}

func (a *api) list(resource string) map[string]any {
	latest, items := map[string]event{}, []metav1.Object{}
	for _, e := range a.events {
		if e.resource == resource {
			latest[e.Object.GetName()] = e
		}
	}
	for _, e := range latest {
		if e.Type != "DELETED" {
			items = append(items, e.Object)
		}
	}
	kind := kindOf(resource)
	return map[string]any{"apiVersion": kind.APIVersion, "kind": kind.Kind + "List", "metadata": metav1.ListMeta{ResourceVersion: strconv.Itoa(len(a.events))}, "items": items}
}

// watch sends events until the client leaves. It releases mu while it waits.
func (a *api) watch(w http.ResponseWriter, r *http.Request, resource string) {
	for next, _ := strconv.Atoi(r.URL.Query().Get("resourceVersion")); r.Context().Err() == nil && !a.down; {
		for ; next < len(a.events); next++ {
			if a.events[next].resource == resource {
				json.NewEncoder(w).Encode(a.events[next])
			}
		}
		http.NewResponseController(w).Flush()
		added := a.added
		a.mu.Unlock()
		select {
		case <-added:
		case <-r.Context().Done():
		}
		a.mu.Lock()
	}
}
