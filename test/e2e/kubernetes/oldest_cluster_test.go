//go:build cluster

package kubernetes_test

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/tools/clientcmd"
	"sigs.k8s.io/gateway-api/pkg/consts"

	"aether.io/aether/internal/routing"
	"aether.io/aether/test/cluster/apiserver"
	"aether.io/aether/test/cluster/build"
	"aether.io/aether/test/framework/audit"
	"aether.io/aether/test/framework/keypair"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/programs"
)

// grantedObjects is a Gateway and a route in namespace edge, with their certificate and backend in
// namespace default. The SCTP listener has no supported kinds, which old schemas require as a field.
const grantedObjects = `
apiVersion: v1
kind: Pod
metadata: {name: proxy-1, namespace: aether-system}
spec: {serviceAccountName: coxswain-shared-proxy, automountServiceAccountToken: false, containers: [{name: c, image: i}]}
---
apiVersion: v1
kind: Service
metadata: {name: shop, namespace: default}
spec: {ports: [{port: 80}]}
---
apiVersion: gateway.networking.k8s.io/v1beta1
kind: ReferenceGrant
metadata: {name: edge, namespace: default}
spec:
  from: [{group: gateway.networking.k8s.io, kind: Gateway, namespace: edge}, {group: gateway.networking.k8s.io, kind: HTTPRoute, namespace: edge}]
  to: [{group: "", kind: Secret}, {group: "", kind: Service}]
---
apiVersion: gateway.networking.k8s.io/v1beta1
kind: Gateway
metadata: {name: web, namespace: edge}
spec:
  gatewayClassName: coxswain
  listeners:
    - {name: https, port: 443, protocol: HTTPS, tls: {certificateRefs: [{name: pair, namespace: default}]}}
    - {name: sctp, port: 3868, protocol: example.com/sctp}
---
apiVersion: gateway.networking.k8s.io/v1beta1
kind: HTTPRoute
metadata: {name: shop, namespace: edge}
spec:
  parentRefs: [{name: web}]
  rules: [{backendRefs: [{name: shop, namespace: default, port: 80}]}]
`

// experimentalObjects need the experimental channel of v1.2 or v1.3.
const experimentalObjects = `
apiVersion: gateway.networking.k8s.io/v1alpha3
kind: BackendTLSPolicy
metadata: {name: shop, namespace: default}
spec:
  targetRefs: [{group: "", kind: Service, name: shop}]
  validation: {hostname: shop.example.com, caCertificateRefs: [{group: "", kind: ConfigMap, name: roots}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: mutual, namespace: default}
spec:
  gatewayClassName: coxswain
  backendTLS: {clientCertificateRef: {name: absent}}
  listeners:
    - {name: http, port: 80, protocol: HTTP}
    - name: https
      port: 443
      protocol: HTTPS
      tls: {certificateRefs: [{name: pair}], frontendValidation: {caCertificateRefs: [{group: "", kind: ConfigMap, name: roots}]}}
    - {name: tls, port: 8443, protocol: TLS, tls: {mode: Passthrough}}
    - {name: tcp, port: 5432, protocol: TCP}
    - {name: udp, port: 5432, protocol: UDP}
`

// alphaRoute has a verb for the kind. In those releases, a TLSRoute needs no hostname.
const alphaRoute = `
apiVersion: gateway.networking.k8s.io/v1alpha2
kind: %s
metadata: {name: shop, namespace: default}
spec: {parentRefs: [{name: mutual}], rules: [{backendRefs: [{name: shop, port: 80}]}]}
`

// The oldest Kubernetes starts with the oldest Gateway API, whose CRDs are then upgraded under traffic.
func TestOldestKubernetesAndGatewayAPI(t *testing.T) {
	t.Parallel()
	r := newEmptyRig(t, apiserver.StartOldest(t))
	r.applyGatewayAPI("v1.2.1", "standard")
	r.kubectl("", "create", "namespace", "edge")
	r.shell(`helm install aether-crds charts/crds --namespace aether-system --create-namespace
		kubectl wait --for=condition=Established --timeout=60s customresourcedefinition --all
		helm install aether charts/aether --namespace aether-system --set webhook.enabled=false --set 'watchNamespaces={default,edge}'`)
	pair := keypair.New(t, &x509.Certificate{DNSNames: []string{host}, IsCA: true, BasicConstraintsValid: true}, nil)
	r.createBeyondBudget(pair)
	r.kubectl(grantedObjects+"---"+slice(r.serveTLS(pair))+"---\n"+secret(pair.CertPEM(), pair.KeyPEM(t)), "create", "-f", "-")
	r.startController("--kubeconfig="+r.controllerKubeconfig(), "--release-name=aether", "--gateway-class=coxswain", "--watch-namespaces=default,edge")
	r.startProxy("proxy-1")

	const release = `{.status.conditions[?(@.type=="SupportedVersion")]['status','message']}`
	r.waitForField("gatewayclass//coxswain", release, "True Gateway API v1.2.1")
	r.waitForField("gateway/edge/web", "{.status.listeners[*].supportedKinds}", "[]")
	r.waitForField("httproute/edge/shop", `{.status.parents[0].conditions[?(@.type=="ResolvedRefs")].status}`, "True")
	request := r.httpsRequest("edge-web-coxswain", pair)
	r.eventually("the backend's complaint about plaintext", func(context.Context) bool { return request() == "400 Bad Request" })

	r.applyGatewayAPI("v1.3.0", "experimental")
	r.kubectl(experimentalObjects, "create", "-f", "-")
	r.eventually("TLS to the backend", func(context.Context) bool { return request() == "200 OK" })
	const policy, policyStatus = "backendtlspolicy/default/shop", `{.status.ancestors[0].conditions[?(@.type=="Accepted")]['status','observedGeneration']}`
	r.waitForField(policy, policyStatus, "True 1")
	r.waitForField("gateway/default/mutual", `{.status.listeners[1].conditions[?(@.type=="Accepted")]['status','message']}`, "False tls.frontendValidation is not supported")
	r.waitForField("gateway/default/mutual", "{.status.conditions[*].message}", "Secret default/absent")
	for _, kind := range []string{"TLSRoute", "TCPRoute", "UDPRoute"} {
		r.kubectl(fmt.Sprintf(alphaRoute, kind), "create", "-f", "-")
		r.waitForField(strings.ToLower(kind)+"/default/shop", `{.status.parents[0].conditions[?(@.type=="Accepted")].status}`, "True")
		r.kubectl("", "delete", strings.ToLower(kind), "shop")
	}
	r.kubectl("", "delete", "gateway", "mutual")
	findings := string(must.Get(analyzeCluster(t, r.server).Output())(t))
	if !strings.Contains(findings, "protocol example.com/sctp") || regexp.MustCompile(`ReferenceGrant|BackendTLSPolicy|cannot be listed`).MatchString(findings) {
		t.Errorf("want a finding about the SCTP listener, and none about older API versions:\n%s", findings)
	}

	stop := r.requireSuccess(request)
	r.shell(r.installGuideCRDStep())
	r.waitForField("gatewayclass//coxswain", release, "True Gateway API v1.3.0, "+consts.BundleVersion) // unused kinds stay old
	var features []string
	for _, f := range routing.SupportedFeatures() {
		if !strings.HasPrefix(string(f.Name), "HTTPRouteRetry") { // the guide installs the standard channel
			features = append(features, string(f.Name))
		}
	}
	r.waitForField("gatewayclass//coxswain", "{.status.supportedFeatures[*].name}", strings.Join(features, " "))
	r.kubectl("", "api-resources") // refreshes kubectl's cache of API versions
	r.kubectl("", "patch", "backendtlspolicy", "shop", "--type=merge", "-p", `{"spec":{"validation":{"subjectAltNames":[{"type":"Hostname","hostname":"`+host+`"}]}}}`)
	r.waitForField(policy, policyStatus, "True 2")
	stop()

	r.kubectl("", "delete", "referencegrant", "edge")
	r.waitForField("httproute/edge/shop", "{.status.parents[0].conditions[*].reason}", "RefNotPermitted")
	r.checkNoAlarms()
}

func analyzeCluster(t testing.TB, server *apiserver.Server) *exec.Cmd {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), programs.Path(t, "aetherctl"),
		"analyze", "-A", "--fail-on=never", "--otel-enabled=false", "--kubeconfig", server.Kubeconfig)
	cmd.Stderr = t.Output()
	return cmd
}

func (r *rig) applyGatewayAPI(release, channel string) {
	r.Helper()
	r.kubectl("", "apply", "--server-side", "-f", strings.Join(must.Get(build.GatewayAPI(r.Context(), release, channel))(r), ","))
	r.kubectl("", "wait", "--for=condition=Established", "--timeout=60s", "customresourcedefinition", "--all")
}

// shell runs a script in the repository root, with kubectl and helm set up for the rig's server.
func (r *rig) shell(script string) {
	r.Helper()
	cmd := exec.CommandContext(r.Context(), "sh", "-ec", script)
	cmd.Dir = must.Get(build.Root("."))(r)
	helm := must.Get(build.Helm(cmd.Dir).Find(must.Get(build.Cache())(r)))(r)
	cmd.Env = append(os.Environ(), "KUBECONFIG="+r.server.Kubeconfig,
		"PATH="+filepath.Dir(r.server.Kubernetes.Path("kubectl"))+":"+filepath.Dir(helm)+":"+os.Getenv("PATH"))
	if out, err := cmd.CombinedOutput(); err != nil {
		r.Fatalf("%s\n%v\n%s", script, err, out)
	}
}

func (r *rig) installGuideCRDStep() string {
	r.Helper()
	for i, block := range strings.Split(string(must.Get(os.ReadFile("../../../docs/operations/install.md"))(r)), "```") {
		if _, script, _ := strings.Cut(block, "\n"); i%2 == 1 && strings.Contains(script, "referencegrants") {
			return script
		}
	}
	r.Fatal("the install guide has no commands that install the referencegrants CRD")
	return ""
}

// controllerKubeconfig returns a kubeconfig with the permissions of the chart's ServiceAccount.
func (r *rig) controllerKubeconfig() string {
	r.Helper()
	config := must.Get(clientcmd.LoadFromFile(r.server.Kubeconfig))(r)
	for _, user := range config.AuthInfos {
		user.Impersonate = "system:serviceaccount:" + namespace + ":aether-controller"
	}
	file := filepath.Join(r.dir, "controller.kubeconfig")
	if err := clientcmd.WriteToFile(*config, file); err != nil {
		r.Fatal(err)
	}
	return file
}

// createBeyondBudget creates ConfigMap roots among more CA bundles than the controller holds without
// a reference, so that it has to fetch that ConfigMap when a policy names it.
func (r *rig) createBeyondBudget(ca *keypair.Pair) {
	r.Helper()
	data := map[string]string{"ca.crt": string(ca.CertPEM()) + strings.Repeat("\n", 200_000)}
	for i := range 60 {
		name := fmt.Sprintf("other-%d", i)
		if i == 59 {
			name = "roots"
		}
		must.Get(r.core.ConfigMaps("default").Create(r.Context(), &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Name: name}, Data: data}, metav1.CreateOptions{}))(r)
	}
}

// serveTLS starts a backend that answers plaintext requests with 400, and returns its address.
func (r *rig) serveTLS(pair *keypair.Pair) string {
	r.Helper()
	ip, _, _ := net.SplitHostPort(r.backend.Listener.Addr().String())
	server := &httptest.Server{
		Listener: must.Get(net.Listen("tcp", net.JoinHostPort(ip, "0")))(r), Config: &http.Server{Handler: r.backend.Config.Handler},
		TLS: &tls.Config{Certificates: []tls.Certificate{*pair.TLS()}},
	}
	server.StartTLS()
	r.Cleanup(server.Close)
	return server.Listener.Addr().String()
}

// httpsRequest returns a function that sends a request to the Gateway behind a Service, on a new
// connection, and returns the status or the error.
func (r *rig) httpsRequest(service string, pair *keypair.Pair) func() string {
	r.Helper()
	var port int
	r.eventually("Service "+service, func(context.Context) bool {
		port, _ = strconv.Atoi(r.jsonpath("service", namespace, service, "{.spec.ports[0].targetPort}"))
		return port > 0
	})
	client := &http.Client{Timeout: time.Minute, Transport: &http.Transport{
		DisableKeepAlives: true, TLSClientConfig: &tls.Config{RootCAs: pair.Pool(), ServerName: host},
	}}
	return func() string {
		resp, err := client.Get("https://" + r.at(port))
		if err != nil {
			return err.Error()
		}
		defer resp.Body.Close()
		_, _ = io.Copy(io.Discard, resp.Body)
		return resp.Status
	}
}

// requireSuccess repeats a request until stop is called, and fails the test if one fails.
func (r *rig) requireSuccess(request func() string) (stop func()) {
	ctx, cancel := context.WithCancel(r.Context())
	var running sync.WaitGroup
	running.Go(func() {
		for tick := time.Tick(10 * time.Millisecond); ctx.Err() == nil; <-tick {
			if got := request(); got != "200 OK" {
				r.Errorf("a request failed: %s", got)
				return
			}
		}
	})
	r.Cleanup(running.Wait)
	return func() { cancel(); running.Wait() }
}

// waitForField waits until a JSONPath of the object kind/namespace/name contains want.
func (r *rig) waitForField(object, path, want string) {
	r.Helper()
	id := strings.Split(object, "/")
	r.eventually(fmt.Sprintf("%q in %s of %s", want, path, object), func(context.Context) bool {
		return strings.Contains(r.jsonpath(id[0], id[1], id[2], path), want)
	})
}

// checkNoAlarms fails if the controller logged a warning, or the API server rejected one of its writes
// or dropped a field from it.
func (r *rig) checkNoAlarms() {
	r.Helper()
	alarm := regexp.MustCompile(`WARN|ERROR|unknown field|^[WE]\d{4} `)
	for line := range strings.Lines(string(must.Get(os.ReadFile(filepath.Join(r.dir, controllerProgram+".log")))(r))) {
		if alarm.MatchString(line) {
			r.Errorf("the controller logged: %s", line)
		}
	}
	for _, w := range must.Get(audit.Since(r.server.AuditLog, 0))(r) {
		if code := w.Response.Code; w.Program() == controllerProgram && (code == http.StatusForbidden || code == http.StatusUnprocessableEntity) {
			r.Errorf("%s failed with %d", w, code)
		}
	}
}
