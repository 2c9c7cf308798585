//go:build cluster

package kubernetes_test

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	discoveryv1 "aether.io/aether/api/discovery/v1"
	"aether.io/aether/test/framework/must"
)

const sharedAndDedicated = `
{apiVersion: v1, kind: Pod, metadata: {name: proxy-1, namespace: aether-system}, spec: {serviceAccountName: coxswain-shared-proxy, containers: [{name: c, image: i}]}}
---
{apiVersion: v1, kind: Service, metadata: {name: shop, namespace: default}, spec: {ports: [{port: 80}]}}
---
{apiVersion: v1, kind: Service, metadata: {name: kube-dns, namespace: kube-system}, spec: {ports: [{port: 53}]}}
---
{apiVersion: config.aether.io/v1, kind: GatewayParameters, metadata: {name: own, namespace: default}, spec: {mode: Dedicated}}
---`

// gatewayWith returns a Gateway in namespace default. With parameters "own", it asks for dedicated proxies.
func gatewayWith(name, parameters string) string {
	infrastructure := "{}"
	if parameters != "" {
		infrastructure = "{parametersRef: {group: config.aether.io, kind: GatewayParameters, name: " + parameters + "}}"
	}
	return fmt.Sprintf(`
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: %s, namespace: default}
spec: {gatewayClassName: coxswain, infrastructure: %s, listeners: [{name: http, port: 80, protocol: HTTP}]}
`, name, infrastructure)
}

// chartFlags returns the arguments of the installed controller Deployment that concern Gateways, with
// the chart's RBAC permissions and pod template.
func (r *rig) chartFlags() []string {
	r.Helper()
	template := filepath.Join(r.dir, "pod.yaml")
	if err := os.WriteFile(template, []byte(r.jsonpath("configmap", namespace, "aether-proxy-template", `{.data.pod\.yaml}`)), 0o600); err != nil {
		r.Fatal(err)
	}
	args := []string{"--kubeconfig=" + r.account(namespace), "--proxy-template=" + template}
	for arg := range strings.FieldsSeq(r.jsonpath("deployment", namespace, "aether-controller", "{.spec.template.spec.containers[0].args[*]}")) {
		if strings.HasPrefix(arg, "--dedicated-gateways") || strings.HasPrefix(arg, "--shared-proxy-") {
			args = append(args, arg)
		}
	}
	return args
}

// dedicatedPod creates a ReplicaSet and a pod for a dedicated Gateway's Deployment, as Kubernetes would.
// It returns a function that requests an SVID with the pod's token.
func (r *rig) dedicatedPod(name string) (bootstrap func() codes.Code) {
	r.Helper()
	owner := func(kind string) string {
		r.waitForField(kind+"/default/"+name, "{.metadata.name}", name)
		return fmt.Sprintf("[{apiVersion: apps/v1, kind: %s, name: %s, uid: %q, controller: true}]", kind, name, r.jsonpath(kind, "default", name, "{.metadata.uid}"))
	}
	owners := owner("Deployment")
	labels := r.jsonpath("deployment", "default", name, "{.spec.template.metadata.labels}")
	spec := "{serviceAccountName: " + name + ", containers: [{name: c, image: i}]}"
	r.kubectl(fmt.Sprintf(`
apiVersion: apps/v1
kind: ReplicaSet
metadata: {name: %s, namespace: default, ownerReferences: %s}
spec: {selector: {matchLabels: %[3]s}, template: {metadata: {labels: %[3]s}, spec: %s}}`, name, owners, labels, spec), "create", "-f", "-")
	r.kubectl(fmt.Sprintf(`
apiVersion: v1
kind: Pod
metadata: {name: %s, namespace: default, ownerReferences: %s, labels: %s}
spec: %s`, name, owner("ReplicaSet"), labels, spec), "create", "-f", "-")
	token := r.kubectl("", "create", "token", name, "--audience=coxswain-discovery", "--bound-object-kind=Pod", "--bound-object-name="+name)
	csr := must.Get(x509.CreateCertificateRequest(rand.Reader, &x509.CertificateRequest{}, must.Get(ecdsa.GenerateKey(elliptic.P256(), rand.Reader))(r)))(r)
	return func() codes.Code {
		ctx, cancel := context.WithTimeout(r.Context(), waitTimeout)
		defer cancel()
		_, err := r.connect(r.boot).Bootstrap(ctx, &discoveryv1.BootstrapRequest{SaToken: strings.TrimSpace(token), CsrDer: csr}, grpc.WaitForReady(true))
		return status.Code(err)
	}
}

// checkNoWorkloadPermissions makes requests as the controller that only dedicated Gateways justify.
func (r *rig) checkNoWorkloadPermissions() {
	r.Helper()
	for _, request := range []string{
		"create deployment x --image=i --namespace=kube-system", "create deployment x --image=i --namespace=" + namespace,
		"delete service kube-dns --namespace=kube-system", "create service clusterip x --tcp=80 --namespace=default",
		"create serviceaccount x --namespace=default", "create poddisruptionbudget x --selector=a=b --min-available=1 --namespace=default",
		"delete horizontalpodautoscaler x --namespace=default", "delete configmap coxswain-discovery-trust --namespace=default",
		"get replicaset old-coxswain --namespace=default",
	} {
		_, err := r.server.Kubectl(r.Context(), "", append(strings.Fields(request), "--as=system:serviceaccount:"+namespace+":aether-controller")...)
		if err == nil || !strings.Contains(err.Error(), "is forbidden") {
			r.Errorf("kubectl %s: %v, want forbidden", request, err)
		}
	}
}

// A release with a dedicated Gateway is upgraded to dedicatedGateways.enabled=false.
func TestDisablingDedicatedGatewaysRemovesWorkloadPermissions(t *testing.T) {
	r := newRig(t)
	r.kubectl("", "create", "namespace", namespace)
	r.install(namespace, "webhook.enabled=false")
	r.kubectl(sharedAndDedicated+gatewayWith("old", "own"), "create", "-f", "-")
	before := r.startController(r.chartFlags()...)
	bootstrap := r.dedicatedPod("old-coxswain")
	if code := bootstrap(); code != codes.OK {
		t.Fatalf("an SVID for a dedicated proxy before the upgrade: %s", code)
	}
	r.waitForField("service/default/old-coxswain", "{.metadata.name}", "old-coxswain")
	terminate(before)
	log := filepath.Join(r.dir, controllerProgram+".log")
	if err := os.Truncate(log, 0); err != nil {
		t.Fatal(err)
	}

	r.install(namespace, "webhook.enabled=false", "dedicatedGateways.enabled=false")
	r.checkNoWorkloadPermissions()
	r.kubectl("", "delete", "configmap", "coxswain-discovery-trust", "--namespace="+namespace) // the remaining permissions must suffice to create both
	r.kubectl("", "delete", "leases", "--all", "--namespace="+namespace)
	r.kubectl(strings.Join([]string{gatewayWith("web", ""), gatewayWith("new", "own"), route("shop", host), slice(r.backend.Listener.Addr().String())}, "---"), "create", "-f", "-")
	flags := r.chartFlags()
	r.startController(flags...)
	r.startProxy("proxy-1")
	r.eventually("the shared Gateway serves", func(ctx context.Context) bool {
		port, _ := strconv.Atoi(r.jsonpath("service", namespace, "default-web-coxswain", "{.spec.ports[0].targetPort}"))
		return port > 0 && r.get(ctx, port, host) == http.StatusOK
	})
	for _, gw := range []string{"old", "new"} {
		r.waitForField("gateway/default/"+gw, `{.status.conditions[?(@.type=="Programmed")]['status','reason']}`, "False DedicatedGatewaysDisabled")
	}
	if code := bootstrap(); code != codes.PermissionDenied && code != codes.Unauthenticated {
		t.Errorf("an SVID for a dedicated proxy after the upgrade: %s", code)
	}
	generated := r.kubectl("", "get", "services,deployments", "--all-namespaces", "--selector=app.kubernetes.io/managed-by=aether-controller", "--output=name")
	if want := "service/default-web-coxswain\nservice/old-coxswain\ndeployment.apps/old-coxswain\n"; generated != want {
		t.Errorf("generated objects:\n%swant:\n%s", generated, want)
	}

	// The earlier dedicated Gateway moves to the shared proxies, although its old Service cannot be changed.
	r.kubectl(gatewayWith("old", ""), "replace", "-f", "-")
	r.waitForField("service/"+namespace+"/default-old-coxswain", "{.metadata.name}", "default-old-coxswain")
	r.kubectl("", "patch", "service", "-n", namespace, "default-old-coxswain", "--subresource=status", "--type=merge", "-p", `{"status":{"loadBalancer":{"ingress":[{"ip":"192.0.2.7"}]}}}`)
	r.waitForField("gateway/default/old", `{.status.addresses[*].value} {.status.conditions[?(@.type=="Programmed")].status}`, "192.0.2.7 True")
	r.kubectl("", "delete", "gateway", "web")
	r.kubectl("", "wait", "--for=delete", "--timeout=2m", "service/default-web-coxswain", "--namespace="+namespace)
	if text := string(must.Get(os.ReadFile(log))(t)); strings.Contains(text, "forbidden") {
		t.Errorf("the controller was denied a request:\n%s", text)
	}

	r.kubectl("", append([]string{ // aetherctl reads the settings from a controller pod
		"run", "controller", "--namespace=" + namespace, "--image=i", `--overrides={"spec":{"serviceAccountName":"aether-controller"}}`,
		"--labels=app.kubernetes.io/name=aether,app.kubernetes.io/component=controller", "--",
	}, flags...)...)
	if findings := string(must.Get(analyzeCluster(t, r.server).Output())(t)); !strings.Contains(findings, "AET1110: Gateway/default/new: spec.infrastructure.parametersRef") {
		t.Errorf("aetherctl analyze does not report the dedicated Gateway:\n%s", findings)
	}
}
