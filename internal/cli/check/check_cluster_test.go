//go:build cluster

package check

import (
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"aether.io/aether/internal/cli/remote"
	"aether.io/aether/internal/controller/rotation"
	"aether.io/aether/internal/discovery/health"
	"aether.io/aether/internal/identity/ca"
	cakube "aether.io/aether/internal/identity/ca/kube"
	"aether.io/aether/internal/model/fleet"
	"aether.io/aether/internal/process/inspect"
	"aether.io/aether/test/framework/keypair"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/wait"
)

// The loopback addresses of the controller replicas. Nothing listens on the last.
const (
	firstIP, secondIP, thirdIP = "127.0.3.1", "127.0.3.2", "127.0.3.3"
	closedIP                   = "127.0.3.4"
)

const (
	sharedProxy       = "coxswain-shared-proxy"
	hookConfiguration = "validatingwebhookconfiguration/aether-controller-webhook.aether-system"
)

// TestChecks starts from an empty cluster, installs Aether, and then breaks one thing at a time. Each
// subtest undoes its change, and requires that no other check fails.
func TestChecks(t *testing.T) {
	t.Parallel()
	r := newRig(t)

	if !r.run("before installation", testPre) {
		return
	}
	stop := r.install("mesh.enabled=true")
	r.stub(r.pod("aether-agent", "agent-1", nil), health.State{State: health.Ready})
	r.stub(r.pod(registrarService, "registrar-1", nil), health.State{State: health.Ready})
	r.run("healthy", func(r rig) {
		want := outcome{}
		for _, d := range installedChecks() {
			want[d.name] = "ok"
		}
		for _, name := range []string{loadBalancer, multiCluster, spire} {
			want[name] = "skipped NotApplicable"
		}
		before := r.writes()
		if report := r.expect(want, as("reader")); !report.Passed || !report.Complete {
			r.Errorf("passed %t, complete %t", report.Passed, report.Complete)
		}
		if writes := r.writes() - before; writes != 0 {
			r.Errorf("the command made %d writes", writes)
		}
	})
	for _, group := range []map[string]func(rig){clusterFaults(), clientFaults(), trustFaults(), gatewayFaults(), meshFaults()} {
		for name, test := range group {
			r.run(name, test)
		}
	}
	r.run("repaired", func(r rig) { r.expect(outcome{proxies: "ok"}) })
	r.run("limited permissions", testLimitedUser)
	r.run("stuck rotation", testStuckRotation)
	stop()
	r.run("controller down", testControllerDown)
	r.run("other releases", testOtherReleases)
}

// install starts two controllers, each with one proxy.
func (r rig) install(value string) (stopControllers func()) {
	r.apply(r.render(namespace, value, "meshConfig.createDefault=false", "discovery.port="+r.streamPort, "discovery.bootstrapPort="+r.bootstrapPort))
	// The API server calls the webhook by the chart's Service name, which resolves to the first replica.
	r.kubectl("", "delete", "service", "-n", namespace, "aether-controller-webhook")
	r.apply("{apiVersion: v1, kind: Service, metadata: {name: aether-controller-webhook, namespace: aether-system}, spec: {type: ExternalName, externalName: " + firstIP + "}}")
	r.replace(hookConfiguration, "/webhooks/0/clientConfig/service/port", r.webhookPort)
	r.apply(`
{apiVersion: v1, kind: Namespace, metadata: {name: shop, labels: {aether.io/managed: "true"}}}
---
{apiVersion: v1, kind: ServiceAccount, metadata: {name: default, namespace: shop}}
---
{apiVersion: v1, kind: Pod, metadata: {name: web, namespace: shop}, spec: {nodeName: node-1, containers: [{name: web, image: web}]}}
---
{apiVersion: rbac.authorization.k8s.io/v1, kind: ClusterRoleBinding, metadata: {name: reader}, roleRef: {kind: ClusterRole, name: aether-check}, subjects: [{kind: User, name: reader}]}
---
` + documentedRole(r))
	stopFirst, stopSecond := r.controller("controller-1", firstIP), r.controller("controller-2", secondIP)
	wait.For(r, "the trust bundle exists", func() error {
		r.probe()
		if _, err := r.client.CoreV1().ConfigMaps(namespace).Get(r.ctx(), "coxswain-discovery-trust", metav1.GetOptions{}); err != nil {
			return err
		}
		return nil
	}, wait.Timeout(waitTimeout))
	r.proxy(r.pod(sharedProxy, "proxy-1", nil), firstIP, true)
	r.proxy(r.pod(sharedProxy, "proxy-2", nil), secondIP, true)
	return func() { stopFirst(); stopSecond() }
}

// documentedRole returns the ClusterRole of the reference page.
func documentedRole(r rig) string {
	page := must.Get(os.ReadFile(root + "/docs/reference/installation-checks.md"))(r)
	return string(regexp.MustCompile("(?s)```yaml\n(.*?)```").FindSubmatch(page)[1])
}

// writes counts the requests of user reader that are neither dry runs nor access reviews.
func (r rig) writes() (n int) {
	for line := range strings.Lines(string(must.Get(os.ReadFile(r.server.AuditLog))(r))) {
		if strings.Contains(line, `"username":"reader"`) && !strings.Contains(line, "dryRun=All") && !strings.Contains(line, "subjectaccessreviews") {
			n++
		}
	}
	return n
}

func testPre(r rig) {
	r.expect(outcome{
		kubernetesVersion: "ok", installPermissions: "ok", conflicts: "ok", meshNodes: "skipped NotApplicable",
		gatewayAPICRDs: "failed … CRD gateways.gateway.networking.k8s.io … not installed … install the CRDs of Gateway API v1.2",
		aetherCRDs:     "warning … CRD meshconfigs.config.aether.io … helm upgrade --install aether-crds",
	}, planning(Plan{}))
	r.expect(outcome{gatewayAPICRDs: "failed", aetherCRDs: "failed", installation: "failed … aetherctl check --pre", proxies: "skipped DependencyFailed fix installation first"})

	r.kubectl("", "apply", "--server-side", "-f", root+"/internal/source/crd/gateway-api", "-f", root+"/charts/crds/templates")
	node := func(kernel, runtime string) string {
		return fmt.Sprintf("{apiVersion: v1, kind: Node, metadata: {name: n%.1s}, status: {nodeInfo: {operatingSystem: linux, kernelVersion: %[1]s, containerRuntimeVersion: '%s'}}}", kernel, runtime)
	}
	label := func(level string) {
		r.apply("{apiVersion: v1, kind: Namespace, metadata: {name: aether-system, labels: {pod-security.kubernetes.io/enforce: " + level + "}}}")
	}
	mesh := planning(Plan{Mesh: true})
	r.create(`
{apiVersion: apps/v1, kind: DaemonSet, metadata: {name: cilium, namespace: kube-system},
 spec: {selector: {matchLabels: {a: b}}, template: {metadata: {labels: {a: b}}, spec: {containers: [{name: c, image: i}]}}}}
---
{apiVersion: v1, kind: ConfigMap, metadata: {name: cilium-config, namespace: kube-system}, data: {cni-exclusive: "false"}}`)
	r.kubectl("", "patch", "--namespace=kube-system", "daemonset/cilium", "--subresource=status", "--type=merge", `--patch={"status": {"desiredNumberScheduled": 1}}`)
	r.kubectl(node("6.1.0-18-amd64", "containerd://2.1.0"), "create", "-f", "-")
	r.expect(outcome{gatewayAPICRDs: "ok", aetherCRDs: "ok", meshNodes: "ok", podSecurity: "warning … kubectl create namespace aether-system"}, mesh)
	label("restricted")
	r.kubectl(node("4.18.0-553.el8", "docker://24.0.0"), "create", "-f", "-")
	r.expect(outcome{
		meshNodes:   "failed … Node n4: runs Linux 4.18 … upgrade the kernel … use containerd or CRI-O",
		podSecurity: "failed … enforces the Pod Security level restricted … pod-security.kubernetes.io/enforce=privileged",
	}, mesh)
	label("privileged")
	r.kubectl("", "delete", "node", "n4")
	r.expect(outcome{meshNodes: "ok", meshPlatform: "ok", meshNetwork: "ok … Cilium", podSecurity: "ok"}, mesh)
	r.expect(outcome{installPermissions: "failed", meshPlatform: "skipped CannotRun … nodes", meshNetwork: "skipped CannotRun … daemonsets"}, mesh, as("nobody"))

	r.expect(outcome{installPermissions: "failed … you may not … install as a cluster administrator", conflicts: "skipped CannotRun", aetherCRDs: "skipped CannotRun"}, planning(Plan{}), as("nobody"))
	r.create(`
{apiVersion: rbac.authorization.k8s.io/v1, kind: ClusterRole, metadata: {name: creator}, rules: [{apiGroups: ["*"], resources: ["*"], verbs: [get, list, create]}]}
---
{apiVersion: rbac.authorization.k8s.io/v1, kind: ClusterRoleBinding, metadata: {name: creator}, roleRef: {kind: ClusterRole, name: creator}, subjects: [{kind: User, name: creator}]}`)
	r.expect(outcome{installPermissions: "failed … you may not watch … only the permissions that you hold"}, planning(Plan{}), as("creator"))
	r.create(`
{apiVersion: gateway.networking.k8s.io/v1, kind: GatewayClass, metadata: {name: taken}, spec: {controllerName: example.com/other}}
---
{apiVersion: rbac.authorization.k8s.io/v1, kind: ClusterRole, metadata: {name: "aether-controller:aether-system"}}`)
	r.expect(outcome{
		conflicts: "failed … GatewayClass taken belongs to controller example.com/other … ClusterRole aether-controller:aether-system: remains … Namespace absent: is in --watch-namespaces",
	}, planning(Plan{GatewayClass: "taken", WatchNamespaces: []string{"absent"}}))
}

func clusterFaults() map[string]func(rig) {
	return map[string]func(rig){
		"unsupported Gateway API": func(r rig) {
			r.replace("crd/httproutes.gateway.networking.k8s.io", "/metadata/annotations/gateway.networking.k8s.io~1bundle-version", `"v1.0.0"`)
			r.expect(outcome{gatewayAPICRDs: `warning … CRD httproutes.gateway.networking.k8s.io: Gateway API release "v1.0.0" … install the CRDs`})
		},
		"old Aether CRD": func(r rig) {
			r.replace("crd/meshconfigs.config.aether.io", "/spec/versions/0/schema/openAPIV3Schema/properties/spec/properties/proxy/properties", `{"tracingEnabled":{"type":"boolean"}}`)
			r.expect(outcome{aetherCRDs: "warning … lacks spec.proxy.accessLogSuccessSampleRate … helm upgrade --install aether-crds"})
		},
		"wrong namespace": func(r rig) {
			r.expect(outcome{installation: "failed … pass --release-namespace aether-system", rbac: "skipped DependencyFailed"}, in("default"))
		},
		"missing permission": func(r rig) {
			const role = "aether-controller:aether-system"
			rules := must.Get(r.client.RbacV1().ClusterRoles().Get(r.ctx(), role, metav1.GetOptions{}))(r).Rules
			for n, rule := range rules {
				if slices.Contains(rule.Resources, "tokenreviews") {
					r.replace("clusterrole/"+role, fmt.Sprintf("/rules/%d/verbs", n), `["get"]`)
				}
			}
			r.expect(outcome{rbac: "failed … ServiceAccount aether-system/aether-controller may not create tokenreviews.authentication.k8s.io cluster-wide … helm upgrade aether"})
		},
		"one replica cannot start": func(r rig) {
			r.setState(r.pod(controllerDeployment, "controller-3", nil), "", corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{ExitCode: 137, Reason: "OOMKilled"}})
			r.expect(outcome{controllerPods: "warning … controller-3: container aether-controller was OOMKilled … memory limit", proxies: "ok"})
		},
		"replicas cannot reach each other": func(r rig) {
			// Replicas find each other in EndpointSlices, which cannot hold loopback addresses, so this one is a stub.
			r.serve(r.pod(controllerDeployment, "isolated", nil), inspect.Handler(slog.New(slog.DiscardHandler), nil, map[string]inspect.Page{
				inspect.ReadyPath: func(*http.Request) (any, error) { return readiness{}, nil },
				inspect.ReplicasPath: func(*http.Request) (any, error) {
					return []fleet.Replica{{Name: "controller-1", Error: "no report"}}, nil
				},
			}, nil))
			r.expect(outcome{controllerReplicas: "warning … isolated: receives no reports from replica controller-1: no report … between the controller pods"})
		},
		"webhook blocked": func(r rig) {
			r.replace(hookConfiguration, "/webhooks/0/clientConfig/service/port", r.port())
			r.expect(outcome{webhook: "failed … did not reach Service aether-system/aether-controller-webhook … port 9443"})
		},
		"webhook caBundle of another CA": func(r rig) {
			r.replace(hookConfiguration, "/webhooks/0/clientConfig/caBundle", encoded(keypair.Authority(r, "other", nil).CertPEM()))
			r.expect(outcome{webhook: "failed … does not verify Secret aether-system/aether-controller-webhook … webhook.certificate=self"})
		},
	}
}

func encoded(data []byte) string { return `"` + base64.StdEncoding.EncodeToString(data) + `"` }

func withFlag(flag string) func(*corev1.Pod) {
	return func(p *corev1.Pod) { p.Spec.InitContainers[0].Args = append(p.Spec.InitContainers[0].Args, flag) }
}

func clientFaults() map[string]func(rig) {
	return map[string]func(rig){
		"wrong token audience": func(r rig) {
			r.proxy(r.pod(sharedProxy, "audience", func(p *corev1.Pod) { (&pod{Pod: *p}).token().Audience = "other" }), secondIP, false)
			r.expect(outcome{
				tokenAudience: `failed … Pod aether-system/audience: the projected token has audience "other" … set the audience of volume discovery-token to coxswain-discovery`,
				proxies:       "failed … Pod aether-system/audience: NotReady NoIdentity … the controller rejected its request: WrongAudience",
			})
		},
		"wrong trust domain": func(r rig) {
			r.proxy(r.pod(sharedProxy, "domain", func(p *corev1.Pod) {
				withFlag("--discovery-trust-domain=other.example")(p)
				withFlag("--discovery-server-id=spiffe://other.example/ns/aether-system/sa/aether-controller")(p)
			}), firstIP, false)
			r.expect(outcome{trustDomain: "failed … Pod aether-system/domain: --discovery-trust-domain is other.example … discovery.trustDomain", proxies: "failed … TLS handshake failed"})
		},
		"wrong endpoint flag": func(r rig) {
			r.proxy(r.pod(sharedProxy, "flag", withFlag("--discovery-endpoint=https://coxswain-controller-discovery.other.svc:"+r.streamPort)), closedIP, false)
			r.expect(outcome{discoveryEndpoint: "failed … Pod aether-system/flag: --discovery-endpoint is … at https://coxswain-controller-discovery.aether-system.svc:" + r.streamPort, proxies: "failed"})
		},
		"endpoint blocked": func(r rig) {
			r.proxy(r.pod(sharedProxy, "blocked", nil), closedIP, false)
			r.expect(outcome{discoveryEndpoint: "failed … Pod aether-system/blocked … connection refused … NetworkPolicies", proxies: "failed … endpoint is unreachable"})
		},
		"Service selects nothing": func(r rig) {
			r.replace("service/"+discoveryService, "/spec/selector", `{"app":"other"}`)
			r.expect(outcome{discoveryEndpoint: "failed … the selector app=other of Service aether-system/coxswain-controller-discovery … helm upgrade"})
		},
		"wire version skew": func(r rig) {
			skewed := health.Facts{Configured: true, Envoy: true, HasSVID: true, Skewed: true, StreamErr: errors.New("client wire version 2 does not match controller wire version 1")}
			r.stub(r.pod(sharedProxy, "skewed", nil), health.State{}.Next(skewed, time.Now()))
			r.expect(outcome{wireVersion: "failed … Pod aether-system/skewed: image aether.invalid/aether-proxy … wire version 2 … roll back", proxies: "failed … Degraded WireVersionMismatch"})
		},
		"denied pod": func(r rig) {
			p := r.pod(sharedProxy, "denied", nil)
			r.create(fmt.Sprintf("{apiVersion: v1, kind: ConfigMap, metadata: {name: aether-denied-identities, namespace: aether-system}, data: {a: '%s # stolen', b: typo}}", p.UID))
			r.proxy(p, firstIP, false)
			r.expect(outcome{deniedIdentities: "failed … Pod aether-system/denied: is denied … (stolen) … key b … aetherctl identity allow " + string(p.UID), proxies: "failed … Denied"})
		},
		"pods that cannot start": testPodFailures,
		"large fleet": func(r rig) {
			for n := range maxQueried + 8 {
				r.stub(r.pod(sharedProxy, fmt.Sprint("many-", n), nil), health.State{}.Next(health.Facts{}, time.Now()))
			}
			r.expect(outcome{proxies: "failed … more: NotReady NoIdentity", discoveryEndpoint: "skipped CannotRun only 32"})
			r.dialled = 0
			if must.Get(r.try())(r); r.dialled != maxQueried+2 {
				r.Errorf("%d connections, want %d and one for each controller", r.dialled, maxQueried)
			}
		},
	}
}

func (r rig) event(kind string, o metav1.Object, reason, message string) {
	must.Get(r.client.CoreV1().Events(namespace).Create(r.ctx(), &corev1.Event{
		ObjectMeta: metav1.ObjectMeta{GenerateName: "event-"}, Type: corev1.EventTypeWarning, Reason: reason, Message: message,
		InvolvedObject: corev1.ObjectReference{Kind: kind, Namespace: namespace, Name: o.GetName(), UID: o.GetUID()},
	}, metav1.CreateOptions{}))(r)
}

func waiting(reason string) corev1.ContainerState {
	return corev1.ContainerState{Waiting: &corev1.ContainerStateWaiting{Reason: reason}}
}

func testPodFailures(r rig) {
	r.setStatus(r.pod(sharedProxy, "pending", func(p *corev1.Pod) { p.Spec.NodeName = "" }), func(s *corev1.PodStatus) {
		s.Conditions = []corev1.PodCondition{{Type: corev1.PodScheduled, Status: corev1.ConditionFalse, Reason: "Unschedulable", Message: "1 Insufficient cpu"}}
	})
	r.setState(r.pod(sharedProxy, "image", nil), "", waiting("ImagePullBackOff"))
	r.setState(r.pod(sharedProxy, "crash", nil), "", corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{ExitCode: 2}})
	mount := r.pod(sharedProxy, "mount", nil)
	r.setState(mount, "", waiting("PodInitializing"))
	r.event("Pod", mount, "FailedMount", `MountVolume.SetUp failed for volume "trust-bundle"`)
	r.expect(outcome{proxies: "failed … pending: Unschedulable: 1 Insufficient cpu … image: container aether-proxy cannot pull image … imagePullSecrets" +
		` … crash: container aether-proxy exited with status 2 … --previous … mount: FailedMount: MountVolume.SetUp failed for volume "trust-bundle"`})
}

func trustFaults() map[string]func(rig) {
	return map[string]func(rig){
		"CA with the wrong key": func(r rig) {
			r.replace("secret/coxswain-discovery-ca", "/data/tls.key", encoded(keypair.Authority(r, "other", nil).KeyPEM(r)))
			r.expect(outcome{caSecret: "failed … Secret aether-system/coxswain-discovery-ca: CA key does not match … restore it from a backup", expiry: "skipped DependencyFailed", proxies: "ok"})
		},
		"the command for a damaged CA": func(r rig) {
			good := r.kubectl("", "get", "-n", namespace, "secret/coxswain-discovery-ca", "-o", "jsonpath={.data}")
			r.kubectl("", "patch", "-n", namespace, "secret/coxswain-discovery-ca", "-p", `{"data":{"tls.key":`+encoded([]byte("damaged"))+`}}`)
			checks := r.expect(outcome{caSecret: "failed … CA does not parse"}).Checks
			_, command, _ := strings.Cut(checks[slices.IndexFunc(checks, func(c Check) bool { return c.Name == caSecret })].Fix, "run: kubectl ")
			wait.Contains(r, "run: kubectl "+command, func() string {
				return r.kubectl("", "get", "events", "-n", namespace, "--field-selector=reason=CAUnusable")
			})
			r.kubectl("", strings.Fields(command)...)
			r.expect(outcome{caSecret: "ok"})
			if r.kubectl("", "get", "-n", namespace, "secret/coxswain-discovery-ca", "-o", "jsonpath={.data}") != good {
				r.Error("the controllers did not store the CA in use")
			}
		},
		"CA that is not valid yet": func(r rig) {
			early := keypair.New(r, &x509.Certificate{IsCA: true, BasicConstraintsValid: true, NotBefore: time.Now().AddDate(1, 0, 0), NotAfter: time.Now().AddDate(2, 0, 0)}, nil)
			r.replace("secret/coxswain-discovery-ca", "/data", fmt.Sprintf(`{"tls.crt":%s,"tls.key":%s}`, encoded(early.CertPEM()), encoded(early.KeyPEM(r))))
			r.expect(outcome{caSecret: "failed … CA is not valid yet … correct the clock … delete secret coxswain-discovery-ca && kubectl … delete pods"})
		},
		"foreign trust bundle": func(r rig) {
			r.create(fmt.Sprintf(`
{apiVersion: v1, kind: ConfigMap, metadata: {name: coxswain-discovery-trust, namespace: shop}, data: {ca.crt: %q}}
---
{apiVersion: config.aether.io/v1, kind: GatewayParameters, metadata: {name: own, namespace: shop}, spec: {mode: Dedicated}}
---
{apiVersion: gateway.networking.k8s.io/v1, kind: Gateway, metadata: {name: own, namespace: shop}, spec: {gatewayClassName: coxswain,
  infrastructure: {parametersRef: {group: config.aether.io, kind: GatewayParameters, name: own}}, listeners: [{name: http, protocol: HTTP, port: 80}]}}`,
				keypair.Authority(r, "other", nil).CertPEM()))
			r.expect(outcome{
				trustBundle:  "failed … ConfigMap shop/coxswain-discovery-trust: lacks the CA's root … not created by Aether … delete the ConfigMap",
				loadBalancer: "warning … of Gateway shop/own: has no load balancer address yet", proxies: "failed … Deployment shop/own-coxswain: has no pods",
			})
			r.kubectl("", "delete", "-n", "shop", "gateway/own")
			r.kubectl("", "delete", "-n", "shop", "deployment,service", "--all") // there is no garbage collector
		},
		"outdated mounted bundle": func(r rig) {
			r.proxy(r.pod(sharedProxy, "stale", func(p *corev1.Pod) {
				p.Annotations = map[string]string{mountedBundle: string(keypair.Authority(r, "other", nil).CertPEM())}
			}), firstIP, false)
			r.expect(outcome{trustBundle: "failed … Pod aether-system/stale: its mounted trust bundle does not verify the controller … delete the pod", proxies: "failed"})
		},
		"certificates near expiry": func(r rig) {
			r.expect(outcome{expiry: "warning … CA SERIALNUMBER … expires at … aetherctl ca rotate … the webhook certificate in Secret aether-system/aether-controller-webhook expires" +
				" … Pod aether-system/proxy-1 … its SVID was not renewed … aetherctl get identity"}, after(3640*24*time.Hour))
		},
	}
}

func gatewayFaults() map[string]func(rig) {
	return map[string]func(rig){
		"class not accepted": func(r rig) {
			r.create(`{apiVersion: gateway.networking.k8s.io/v1, kind: GatewayClass, metadata: {name: second}, spec: {controllerName: config.aether.io/gateway-controller,
  parametersRef: {group: config.aether.io, kind: GatewayParameters, name: absent, namespace: shop}}}`)
			r.expect(outcome{gatewayClass: "failed … GatewayClass second: is not accepted: InvalidParameters … spec.parametersRef"})
		},
		"no load balancer, expired certificate": func(r rig) {
			old := keypair.New(r, &x509.Certificate{DNSNames: []string{"shop.example.com"}, NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(-time.Minute)}, nil)
			r.create(fmt.Sprintf(`
{apiVersion: gateway.networking.k8s.io/v1, kind: Gateway, metadata: {name: web, namespace: shop}, spec: {gatewayClassName: coxswain,
  listeners: [{name: https, protocol: HTTPS, port: 443, tls: {certificateRefs: [{name: old}]}}]}}
---
{apiVersion: v1, kind: Secret, type: kubernetes.io/tls, metadata: {name: old, namespace: shop}, data: {tls.crt: %s, tls.key: %s}}`, encoded(old.CertPEM()), encoded(old.KeyPEM(r))))
			const either = "" // the two Envoys share an address, so one of them cannot bind the listener's port
			expired := "failed … the Gateway certificate in Secret shop/old expired at … renew the certificate"
			r.expect(outcome{expiry: expired, proxies: either, loadBalancer: "failed … of Gateway shop/web: has no load balancer address … install a load balancer provider"}, after(provisioningTime))
			service := strings.TrimSpace(r.kubectl("", "get", "service", "-n", namespace, "--field-selector=spec.type=LoadBalancer", "-o", "name"))
			r.kubectl("", "patch", "-n", namespace, service, "--subresource=status", "-p", `{"status":{"loadBalancer":{"ingress":[{"ip":"192.0.2.2"}]}}}`)
			r.expect(outcome{expiry: expired, proxies: either, loadBalancer: "ok"})
		},
	}
}

func meshFaults() map[string]func(rig) {
	onSecondNode := func(r rig) func(*corev1.Pod) {
		r.apply("{apiVersion: v1, kind: Pod, metadata: {name: db, namespace: shop}, spec: {nodeName: node-2, containers: [{name: db, image: db}]}}")
		r.Cleanup(func() { r.kubectl("", "delete", "pod", "-n", "shop", "db", "--force") })
		return func(p *corev1.Pod) { p.Spec.NodeName = "node-2" }
	}
	return map[string]func(rig){
		"node without an agent": func(r rig) {
			onSecondNode(r)
			r.expect(outcome{agents: "failed … Node node-2: has pods of managed namespaces, but no agent … mesh.agent.nodeSelector"})
			set := must.Get(r.client.AppsV1().DaemonSets(namespace).Get(r.ctx(), "aether-agent", metav1.GetOptions{}))(r)
			r.event("DaemonSet", set, "FailedCreate", `violates PodSecurity "restricted:latest"`)
			desired := func(n string) {
				r.kubectl("", "patch", "-n", namespace, "daemonset/aether-agent", "--subresource=status", "-p", `{"status":{"desiredNumberScheduled":`+n+`}}`)
			}
			desired("2")
			r.expect(outcome{agents: "failed … DaemonSet aether-system/aether-agent cannot create pods … enforce=privileged"})
			desired("1")
			r.kubectl("", "delete", "events", "-n", namespace, "--field-selector=reason=FailedCreate")
		},
		"full node": func(r rig) {
			r.kubectl(`{apiVersion: v1, kind: Node, metadata: {name: node-1}, status: {allocatable: {cpu: 200m, memory: 64Gi, pods: "110"}}}`, "create", "-f", "-")
			r.Cleanup(func() { r.kubectl("", "delete", "node", "node-1") })
			r.expect(outcome{upgradeCapacity: "warning … Node node-1: has no room for a second agent pod, which needs 150m CPU, so an upgrade would preempt pods"}, as("reader"))
		},
		"role without nodes": func(r rig) {
			r.replace("clusterrole/aether-check", "/rules/1/resources", `["namespaces"]`)
			report := r.expect(outcome{upgradeCapacity: "skipped CannotRun you need permission to list nodes"}, as("reader"))
			if !report.Passed || !report.Complete {
				r.Errorf("got passed=%t and complete=%t, want both", report.Passed, report.Complete)
			}
		},
		"plugin not installed": func(r rig) {
			r.stub(r.pod("aether-agent", "agent-2", onSecondNode(r)), health.State{State: health.NotReady, Reason: "PluginNotInstalled", Checks: []fleet.Check{
				{Name: pluginCheck, State: fleet.CheckFailed, Reason: "no network configuration"},
			}})
			r.expect(outcome{
				cniPlugin: "failed … Node node-2: the CNI plugin is not installed: no network configuration … mesh.cni.confDir",
				agents:    "skipped DependencyFailed fix cni-plugin first", proxies: "failed … agent-2: NotReady PluginNotInstalled",
			})
		},
		"registrar down": func(r rig) {
			p := must.Get(r.client.CoreV1().Pods(namespace).Get(r.ctx(), "registrar-1", metav1.GetOptions{}))(r)
			ports := r.ports[p.Name]
			r.Cleanup(func() { r.ports[p.Name] = ports })
			r.stub(p, health.State{State: health.NotReady, Checks: []fleet.Check{{Name: "backend", State: fleet.CheckFailed, Reason: "cannot list pods"}}})
			r.expect(outcome{registrar: "failed … Pod aether-system/registrar-1 … cannot list pods … logs registrar-1 --container aether-registrar"})
		},
	}
}

// testLimitedUser runs as a user who may only list the release's pods.
func testLimitedUser(r rig) {
	if _, err := r.try(as("nobody")); err == nil || !strings.Contains(err.Error(), "you need permission to list pods in namespace aether-system") {
		r.Errorf("without permissions: %v", err)
	}
	r.create(`
{apiVersion: rbac.authorization.k8s.io/v1, kind: Role, metadata: {name: lister, namespace: aether-system}, rules: [{apiGroups: [""], resources: [pods], verbs: [list]}]}
---
{apiVersion: rbac.authorization.k8s.io/v1, kind: RoleBinding, metadata: {name: lister, namespace: aether-system}, roleRef: {kind: Role, name: lister}, subjects: [{kind: User, name: lister}]}`)
	want := outcome{}
	for _, d := range installedChecks() {
		want[d.name] = "skipped CannotRun you need permission to"
	}
	for _, name := range []string{kubernetesVersion, installation, controllerPods, controllerReplicas, caRotation} {
		want[name] = "ok"
	}
	want[spire] = "skipped NotApplicable"
	wait.For(r, "the role is in effect", func() error { _, err := r.try(as("lister")); return err }, wait.Timeout(waitTimeout))
	if r.expect(want, as("lister")).Complete {
		r.Error("the report is marked as complete")
	}
	r.proxy(r.pod(sharedProxy, "limited", nil), closedIP, false)
	r.expect(outcome{discoveryEndpoint: "failed … connection refused", proxies: "failed … Pod aether-system/limited"}, as("lister"))
}

// testStuckRotation starts a rotation while a running proxy cannot reach the controller.
func testStuckRotation(r rig) {
	r.proxy(r.pod(sharedProxy, "offline", nil), closedIP, false)
	blocked := func(want outcome) outcome {
		want[discoveryEndpoint], want[proxies] = "failed", "failed"
		return want
	}
	r.expect(blocked(outcome{caRotation: "ok … no rotation"}))
	client := r.connect(remote.Pod{Name: "controller-1"}, remote.InspectPort)
	defer client.Close()
	var status rotation.Status
	must.NoError(r, client.Get(r.ctx(), inspect.CAPath, &status))
	secret := must.Get(cakube.NewSecret(cakube.SecretConfig{Client: r.server.Config, Namespace: namespace, Name: cakube.DefaultSecret}))(r)
	must.NoError(r, secret.SetRequest(r.ctx(), must.Get(json.Marshal(ca.Request{Replace: status.CA.ID}))(r)))
	r.expect(blocked(outcome{caRotation: "ok … step prepare", caSecret: "ok", trustBundle: "ok"}))
	r.expect(blocked(outcome{caRotation: "warning … offline … is not connected, and has blocked step prepare … aetherctl ca status"}), after(2*slowStep))
	r.expect(blocked(outcome{caRotation: "failed … offline … beyond its deadline … aetherctl ca status"}), after(25*time.Hour))
}

// testControllerDown starts with no controller pods.
func testControllerDown(r rig) {
	const disconnected = "failed … proxy-1 … proxy-2 … Degraded Disconnected"
	skipped := func(root string, want outcome) outcome {
		for _, name := range []string{controllerReplicas, discoveryEndpoint, webhook, caRotation} {
			if want[name] == "" {
				want[name] = "skipped DependencyFailed fix " + root + " first"
			}
		}
		want[proxies] = disconnected
		return want
	}
	r.run("image", func(r rig) {
		r.setState(r.pod(controllerDeployment, "controller-1", nil), "", waiting("ErrImagePull"))
		r.expect(skipped(controllerPods, outcome{controllerPods: "failed … cannot pull image aether.invalid/aether-controller … images.*", caSecret: "ok", trustBundle: "ok"}))
	})
	r.run("mesh deadline", func(r rig) {
		cutOff := health.Facts{Configured: true, Envoy: true, MeshCertificates: &health.MeshCertificates{NotAfter: time.Now().Add(time.Hour)}}
		r.stub(r.pod("aether-agent", "agent-2", nil), health.State{}.Next(cutOff, time.Now()))
		deadline := "warning … new mesh connections start to fail at " + timestamp(cutOff.MeshCertificates.NotAfter) + " (in … Pod aether-system/agent-2"
		r.expect(skipped(controllerPods, outcome{controllerPods: "failed", expiry: deadline}))
	})
	r.run("external CA", func(r rig) {
		external := []string{"--discovery-ca-mode=external", "--discovery-ca-secret=absent"}
		r.controller("controller-4", thirdIP, external...)
		r.expect(skipped(controllerReplicas, outcome{controllerReplicas: "failed … controller-4: not Ready: ca: … logs controller-4 --container aether-controller"}))
		r.replace("deployment/aether-controller", "/spec/template/spec/containers/0/args", `["`+strings.Join(append(external, "--webhook-bind-address=:9443"), `","`)+`"]`)
		r.expect(skipped(caSecret, outcome{caSecret: "failed … Secret aether-system/absent does not exist, and discovery.ca.mode is external … cert-manager"}))
	})
}

// testOtherReleases applies the chart with other values. No controller runs for these releases.
func testOtherReleases(r rig) {
	result := func(name string, options ...option) Check {
		checks := must.Get(r.try(options...))(r).Checks
		return checks[slices.IndexFunc(checks, func(c Check) bool { return c.Name == name })]
	}
	want := func(name, text string, options ...option) {
		wait.Equal(r, "the difference from the expected result", "", func() string { return mismatch(Report{Checks: []Check{result(name, options...)}}, outcome{name: text}) }, wait.Timeout(waitTimeout))
	}
	want(conflicts, "warning … already installed … helm upgrade", planning(Plan{}))
	want(conflicts, "failed … release aether in namespace aether-system also manages GatewayClass coxswain, all namespaces … already runs the mesh", planning(Plan{Mesh: true}), in("second"))
	for name, values := range map[string]string{
		"watching":  "watchNamespaces={shop},mesh.enabled=true,meshConfig.seeder=controller,webhook.certificate=self",
		"minimal":   "dedicatedGateways.enabled=false,discovery.ca.mode=external,webhook.enabled=false,meshConfig.createDefault=false",
		"combining": "watchNamespaces={shop},dedicatedGateways.enabled=false,webhook.enabled=false,meshConfig.createDefault=false",
	} {
		r.apply(r.render(name, values, "gatewayClass.name="+name))
		// Nothing serves this release's webhook, so each dry run would wait for its timeout.
		r.kubectl("", "delete", "--ignore-not-found", "validatingwebhookconfiguration", "aether-controller-webhook."+name)
		want(rbac, "ok", in(name))
	}
	want(webhook, "failed … aether-controller-webhook.watching does not exist", in("watching"))
	want(webhook, "skipped NotApplicable", in("minimal"))
	want(agents, "skipped NotApplicable", in("minimal"))
	r.kubectl("", "delete", "rolebinding", "-n", "shop", "aether-controller-namespaces:watching")
	want(rbac, "failed … may not list gateways.gateway.networking.k8s.io in namespace shop", in("watching"))
}
