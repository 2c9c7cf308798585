//go:build cluster

package cli

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"path/filepath"
	"strings"
	"testing"

	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"

	"aether.io/aether/test/cluster/apiserver"
	"aether.io/aether/test/framework/canary"
	"aether.io/aether/test/framework/must"
)

const bundleObjects = `
{apiVersion: v1, kind: Service, metadata: {name: unrelated, namespace: shop}, spec: {ports: [{port: 80}]}}
---
{apiVersion: v1, kind: Secret, metadata: {name: coxswain-discovery-ca, namespace: aether-system}, stringData: {tls.key: CanaryCAKey}}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: web, namespace: shop, annotations: {example.com/key: CanaryAnnotation}}
spec:
  parentRefs: [{name: absent}]
  rules:
  - filters: [{type: RequestHeaderModifier, requestHeaderModifier: {set: [{name: X-Api-Key, value: CanaryHeader}]}}]
    backendRefs: [{name: web, port: 80}]
---
{apiVersion: apps/v1, kind: Deployment, metadata: {name: aether-controller, namespace: aether-system, labels: {app.kubernetes.io/name: aether, app.kubernetes.io/component: controller}},
 spec: {selector: {matchLabels: {app: a}}, template: {metadata: {labels: {app: a}}, spec: {containers: [{name: aether-controller, image: aether}]}}}}
---
{apiVersion: v1, kind: Event, metadata: {name: crash, namespace: aether-system}, type: Warning, reason: BackOff,
 involvedObject: {kind: Pod, namespace: aether-system, name: z-crashing}, message: "cannot use CanaryVariable"}
---
{apiVersion: rbac.authorization.k8s.io/v1, kind: Role, metadata: {name: viewer, namespace: aether-system}, rules: [{apiGroups: [""], resources: [pods], verbs: [list]}]}
---
{apiVersion: rbac.authorization.k8s.io/v1, kind: RoleBinding, metadata: {name: viewer, namespace: aether-system}, roleRef: {kind: Role, name: viewer}, subjects: [{kind: User, name: viewer}]}
`

// bundlePod is a pod without a node, so the API server cannot forward a port to it.
const bundlePod = `---
apiVersion: v1
kind: Pod
metadata: {namespace: aether-system, name: %s, labels: {app.kubernetes.io/name: aether, app.kubernetes.io/component: %s}}
spec:
  containers:
  - name: aether-proxy
    image: aether:1
    args: [--mesh-enabled, "--otlp-endpoint=https://ann:CanaryEndpoint@collector:4317", --otlp-headers=key=CanaryArgument]
    env: [{name: OTEL_EXPORTER_OTLP_HEADERS, value: CanaryVariable}]
  - {name: envoy, image: envoy:1}
  - {name: sidecar, image: other:1}
`

const (
	readyStatus = `{"status":{"conditions":[{"type":"Ready","status":"True"}],"containerStatuses":[{"name":"aether-proxy","state":{"running":{}}}]}}`
	crashStatus = `{"status":{"containerStatuses":[
{"name":"aether-proxy","state":{"running":{}}},
{"name":"envoy","restartCount":3,"state":{"waiting":{"reason":"CrashLoopBackOff"}},"lastState":{"terminated":{"exitCode":1,"message":"GET /CanaryTermination"}}},
{"name":"sidecar","state":{"running":{}}}]}}`
	aetherLog = `{"level":"ERROR","msg":"export failed","error":"the collector rejects CanaryVariable and CanaryKubeconfig"}` + "\n"
	envoyLog  = `{"path":"/CanaryAccessLog"}
[2026-01-02 03:04:05.678][1][debug][http] 'x-key', 'CanaryDebug'
[2026-01-02 03:04:05.678][1][critical][main] out of memory
`
)

// logServer stands in front of an API server. It supplies the logs that a kubelet would, and fails the test
// on a request that could return the data of a Secret or ConfigMap.
func logServer(t *testing.T, server *apiserver.Server) *httptest.Server {
	config := must.Get(clientcmd.BuildConfigFromFlags("", server.Kubeconfig))(t)
	config.NextProtos = []string{"http/1.1"} // port forwarding upgrades the connection
	behind := must.Get(url.Parse(config.Host))(t)
	proxy := &httputil.ReverseProxy{Transport: must.Get(rest.TransportFor(config))(t), Rewrite: func(r *httputil.ProxyRequest) {
		r.SetURL(behind)
		r.Out.Header.Del("Authorization")
	}}
	front := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		path := r.URL.Path
		if (strings.Contains(path, "/secrets") || strings.Contains(path, "/configmaps")) && !strings.Contains(r.Header.Get("Accept"), "PartialObjectMetadata") {
			t.Errorf("the command requests %s", path)
		}
		switch {
		case !strings.HasSuffix(path, "/log") || r.Header.Get("Impersonate-User") != "":
			proxy.ServeHTTP(w, r)
		case r.FormValue("container") == "envoy" && r.FormValue("previous") == "true":
			fmt.Fprint(w, envoyLog)
		default:
			fmt.Fprint(w, aetherLog)
		}
	}))
	t.Cleanup(front.Close)
	return front
}

func TestBundleOfACluster(t *testing.T) {
	server := apiserver.Start(t)
	must.NoError(t, server.InstallCRDs(t.Context()))
	c := meshCluster{T: t, server: server}
	pods := [][3]string{
		{"a-agent", "agent", readyStatus},
		{"b-agent", "agent", readyStatus},
		{"controller", "controller", readyStatus},
		{"proxy", "shared-proxy", readyStatus},
		{"z-crashing", "agent", crashStatus},
	}
	manifest := meshObjects + "---" + bundleObjects
	for _, p := range pods {
		manifest += fmt.Sprintf(bundlePod, p[0], p[1])
	}
	c.kubectl(manifest, "apply", "--filename=-")
	for _, p := range pods {
		c.kubectl("", "patch", "pod", "--namespace=aether-system", p[0], "--subresource=status", "--patch="+p[2])
	}
	front := logServer(t, server)
	bundleOf := func(user string, words ...string) canary.Archive {
		t.Helper()
		dir := t.TempDir()
		c.kubeconfig = filepath.Join(dir, "kubeconfig")
		must.NoError(t, clientcmd.WriteToFile(clientcmdapi.Config{
			CurrentContext: "test", Contexts: map[string]*clientcmdapi.Context{"test": {Cluster: "test", AuthInfo: "test"}},
			Clusters:  map[string]*clientcmdapi.Cluster{"test": {Server: front.URL, InsecureSkipTLSVerify: true}},
			AuthInfos: map[string]*clientcmdapi.AuthInfo{"test": {Token: "CanaryKubeconfig", Impersonate: user}},
		}, c.kubeconfig))
		c.want("bundle --max-pods 4 -f "+dir+"/out.tar.gz", 0, words...)
		a := canary.Read(t, dir+"/out.tar.gz")
		a.Lacks(t, append(canary.In(manifest+crashStatus+aetherLog+envoyLog), "managedFields", "last-applied", "unrelated")...)
		a.Has(t, "versions.json", `"kubernetes": "v1.`)
		return a
	}

	const crashing = "pods/aether-system/z-crashing/"
	a := bundleOf("", "has 4 of the 5 pods")
	a.Has(t, "check.json", "gateway-api-crds", "a bundle reads no Secrets")
	a.Has(t, "analysis.json", "HTTPRoute/shop/web")
	a.Has(t, "workloads.json")
	a.Has(t, "objects/httproutes.json", "X-Api-Key")
	a.Has(t, "objects/services.json", "198.19.128.80")
	a.Has(t, "objects/namespaces.json", `"aether.io/mtls": "strict"`)
	a.Has(t, "events.json", "Pod/aether-system/z-crashing", "cannot use [masked]")
	a.Has(t, "pods.json", "b-agent")
	a.Has(t, "pods/aether-system/proxy/pod.json", "aether:1", "--mesh-enabled", "https://[masked]@collector:4317", "OTEL_EXPORTER_OTLP_HEADERS")
	a.Has(t, crashing+"pod.json", "CrashLoopBackOff")
	a.Has(t, crashing+"aether-proxy.log", "export failed")
	a.Has(t, crashing+"envoy.previous.log", "out of memory")
	a.Misses(t, crashing+"sidecar.log", "not Aether's")
	a.Misses(t, "status.txt", "does not have a host")
	a.Misses(t, "pods", "raise --max-pods")

	a = bundleOf("viewer")
	a.Has(t, crashing+"pod.json", "CrashLoopBackOff")
	a.Misses(t, crashing+"aether-proxy.log", "permission to get pods/log")
	a.Misses(t, "status.txt", "permission to create pods/portforward")
	a.Misses(t, "events.json", "permission to list events")
	a.Misses(t, "objects/httproutes.json", "permission to list")
	a.Misses(t, "pods.json", "dedicated proxies are unknown")

	bundleOf("nobody").Misses(t, "pods.json", "permission to list pods in namespace aether-system")
}
