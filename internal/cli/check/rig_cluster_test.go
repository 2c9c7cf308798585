//go:build cluster

package check

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	authenticationv1 "k8s.io/api/authentication/v1"
	corev1 "k8s.io/api/core/v1"
	endpointsv1 "k8s.io/api/discovery/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"

	"aether.io/aether/internal/cli/remote"
	"aether.io/aether/internal/discovery/health"
	"aether.io/aether/internal/model/slice"
	"aether.io/aether/internal/process/inspect"
	"aether.io/aether/test/cluster/apiserver"
	"aether.io/aether/test/cluster/build"
	"aether.io/aether/test/framework/freeport"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/programs"
	"aether.io/aether/test/framework/wait"
)

const (
	root        = "../../.."
	namespace   = "aether-system"
	waitTimeout = 2 * time.Minute

	// mountedBundle is a pod annotation that replaces the trust bundle that the rig mounts.
	mountedBundle = "test.aether.io/bundle"
)

// rig is an API server with the rendered chart. It stands in for the kubelet: it runs the pods' programs
// as local processes, and writes pod statuses and EndpointSlices.
type rig struct {
	*testing.T
	*state
}

type state struct {
	server *apiserver.Server
	client kubernetes.Interface
	dir    string

	tree, programs string // the directories of the charts' source tree and of the binaries

	streamPort, bootstrapPort, webhookPort string

	mu      sync.Mutex                   // guards the fields below
	ports   map[string]map[uint16]string // by pod name and port: the local address
	dialled int                          // connections to pods
}

func newRig(t *testing.T) rig {
	r := rig{t, &state{server: apiserver.Start(t), ports: map[string]map[uint16]string{}}}
	r.client = must.Get(kubernetes.NewForConfig(r.server.Config))(r)
	r.dir = must.Get(os.MkdirTemp("", "ac"))(r) //nolint:usetesting // Unix socket paths must be short
	t.Cleanup(func() { _ = os.RemoveAll(r.dir) })
	r.tree, r.programs = root, programs.Dir(t)
	r.streamPort, r.bootstrapPort, r.webhookPort = r.port(), r.port(), r.port()
	return r
}

func (r rig) port() string { return strconv.Itoa(freeport.One(r)) }

func (r rig) run(name string, f func(rig)) bool {
	return r.Run(name, func(t *testing.T) { f(rig{t, r.state}) })
}

// ctx also works during cleanup.
func (r rig) ctx() context.Context { return context.WithoutCancel(r.Context()) }

func (r rig) kubectl(input string, args ...string) string {
	r.Helper()
	return must.Get(r.server.Kubectl(r.ctx(), input, args...))(r)
}

func (r rig) apply(manifest string) {
	r.Helper()
	r.kubectl(manifest, "apply", "--server-side", "--force-conflicts", "-f", "-")
}

// create applies a manifest until the test ends.
func (r rig) create(manifest string) {
	r.Helper()
	r.apply(manifest)
	r.Cleanup(func() { r.kubectl(manifest, "delete", "--ignore-not-found", "--wait=false", "-f", "-") })
}

// replace changes one field of an object until the test ends. The value is JSON.
func (r rig) replace(object, path, value string) {
	r.Helper()
	set := func(value string) {
		r.kubectl("", "patch", "-n", namespace, object, "--type=json", "-p", fmt.Sprintf(`[{"op":"replace","path":%q,"value":%s}]`, path, value))
	}
	query := ""
	for step := range strings.SplitSeq(path[1:], "/") {
		if _, err := strconv.Atoi(step); err == nil {
			query += "[" + step + "]"
		} else {
			query += "." + strings.NewReplacer(".", `\.`, "~1", "/").Replace(step)
		}
	}
	old := r.kubectl("", "get", "-n", namespace, object, "-o", "jsonpath-as-json={"+query+"}")
	set(value)
	r.Cleanup(func() { set(strings.TrimSuffix(strings.TrimPrefix(strings.TrimSpace(old), "["), "]")) })
}

func (r rig) render(namespace string, values ...string) string {
	r.Helper()
	helm := must.Get(build.Helm(root).Find(must.Get(build.Cache())(r)))(r)
	cmd := exec.CommandContext(r.Context(), helm, "template", "aether", r.tree+"/charts/aether", "--namespace", namespace, "--set", strings.Join(values, ","))
	cmd.Stderr = r.Output()
	return fmt.Sprintf("{apiVersion: v1, kind: Namespace, metadata: {name: %s}}\n---\n%s", namespace, must.Get(cmd.Output())(r))
}

func (r rig) write(name string, content []byte) string {
	path := filepath.Join(r.dir, name)
	must.NoError(r, os.MkdirAll(filepath.Dir(path), 0o700))
	must.NoError(r, os.WriteFile(path, content, 0o600))
	return path
}

// pod creates a pod from the template of a workload, until the test ends. It has no status.
func (r rig) pod(workload, name string, change func(*corev1.Pod)) *corev1.Pod {
	r.Helper()
	var template corev1.PodTemplateSpec
	if workload == "aether-agent" {
		template = must.Get(r.client.AppsV1().DaemonSets(namespace).Get(r.ctx(), workload, metav1.GetOptions{}))(r).Spec.Template
	} else {
		template = must.Get(r.client.AppsV1().Deployments(namespace).Get(r.ctx(), workload, metav1.GetOptions{}))(r).Spec.Template
	}
	p := &corev1.Pod{ObjectMeta: template.ObjectMeta, Spec: template.Spec}
	if p.Name, p.Spec.NodeName = name, "node-1"; change != nil {
		change(p)
	}
	p = must.Get(r.client.CoreV1().Pods(namespace).Create(r.ctx(), p, metav1.CreateOptions{}))(r)
	r.Cleanup(func() { r.deletePod(name) })
	return p
}

func (r rig) deletePod(name string) {
	_ = r.client.CoreV1().Pods(namespace).Delete(r.ctx(), name, metav1.DeleteOptions{GracePeriodSeconds: new(int64)})
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.ports, name)
}

func (r rig) setStatus(p *corev1.Pod, change func(*corev1.PodStatus)) {
	r.Helper()
	p = must.Get(r.client.CoreV1().Pods(namespace).Get(r.ctx(), p.Name, metav1.GetOptions{}))(r)
	change(&p.Status)
	must.Get(r.client.CoreV1().Pods(namespace).UpdateStatus(r.ctx(), p, metav1.UpdateOptions{}))(r)
}

// setState sets the state of a pod's first container.
func (r rig) setState(p *corev1.Pod, ip string, state corev1.ContainerState) {
	r.Helper()
	r.setStatus(p, func(s *corev1.PodStatus) {
		c := slices.Concat(p.Spec.InitContainers, p.Spec.Containers)[0]
		status := []corev1.ContainerStatus{{Name: c.Name, Image: c.Image, State: state}}
		if s.Phase, s.PodIP = corev1.PodRunning, ip; len(p.Spec.InitContainers) > 0 {
			s.InitContainerStatuses = status
		} else {
			s.ContainerStatuses = status
		}
	})
}

// running marks a pod as running, with its ports at the given local addresses.
func (r rig) running(p *corev1.Pod, ip, inspectAddress, healthAddress string) {
	r.setState(p, ip, corev1.ContainerState{Running: &corev1.ContainerStateRunning{StartedAt: metav1.Now()}})
	r.mu.Lock()
	defer r.mu.Unlock()
	r.ports[p.Name] = map[uint16]string{remote.InspectPort: inspectAddress, remote.HealthPort: healthAddress}
}

// start runs a program until the test ends or stop is called.
func (r rig) start(p *corev1.Pod, program string, env, args []string) (stop func()) {
	r.Helper()
	var log bytes.Buffer
	cmd := exec.Command(program, args...)
	cmd.Env, cmd.Stdout, cmd.Stderr = env, &log, &log
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	must.NoError(r, cmd.Start())
	stop = sync.OnceFunc(func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
	})
	r.Cleanup(func() {
		if stop(); r.Failed() {
			r.Logf("output of %s in pod %s:\n%s", filepath.Base(program), p.Name, log.Bytes()[max(0, log.Len()-3000):])
		}
	})
	return stop
}

func (r rig) token(p *corev1.Pod, audiences ...string) string {
	return must.Get(r.client.CoreV1().ServiceAccounts(namespace).CreateToken(r.ctx(), p.Spec.ServiceAccountName, &authenticationv1.TokenRequest{Spec: authenticationv1.TokenRequestSpec{
		Audiences: audiences, BoundObjectRef: &authenticationv1.BoundObjectReference{Kind: "Pod", APIVersion: "v1", Name: p.Name, UID: p.UID},
	}}, metav1.CreateOptions{}))(r).Status.Token
}

// controller runs a replica at a loopback address, with the chart's flags and the chart's ServiceAccount.
func (r rig) controller(name, ip string, flags ...string) (stop func()) {
	r.Helper()
	p := r.pod(controllerDeployment, name, nil)
	config := must.Get(clientcmd.LoadFromFile(r.server.Kubeconfig))(r)
	config.AuthInfos[config.Contexts[config.CurrentContext].AuthInfo] = &clientcmdapi.AuthInfo{Token: r.token(p)}
	template := must.Get(r.client.CoreV1().ConfigMaps(namespace).Get(r.ctx(), "aether-proxy-template", metav1.GetOptions{}))(r)
	for key, value := range must.Get(r.client.CoreV1().Secrets(namespace).Get(r.ctx(), "aether-controller-webhook", metav1.GetOptions{}))(r).Data {
		r.write(name+"/webhook/"+key, value)
	}
	env := []string{"POD_NAME=" + name}
	for _, e := range slice.Filter(p.Spec.Containers[0].Env, func(e corev1.EnvVar) bool { return strings.HasPrefix(e.Name, "COXSWAIN_") }) {
		env = append(env, e.Name+"="+e.Value)
	}
	inspectPort, healthAddress := r.port(), ip+":"+r.port()
	args := slices.Concat(p.Spec.Containers[0].Args, []string{
		"--kubeconfig=" + r.write(name+"/kubeconfig", must.Get(clientcmd.Write(*config))(r)), "--proxy-template=" + r.write(name+"/pod.yaml", []byte(template.Data["pod.yaml"])),
		"--bind=" + firstIP, "--discovery-bind=" + ip, "--inspect-port=" + inspectPort, "--health-probe-bind-address=" + healthAddress, "--metrics-bind-address=",
		"--webhook-bind-address=" + ip + ":" + r.webhookPort, "--webhook-certificate-dir=" + filepath.Join(r.dir, name, "webhook"), "--access-log=",
	}, flags)
	for n := range args {
		args[n] = strings.ReplaceAll(args[n], "$(POD_NAME)", name)
	}
	r.running(p, ip, "127.0.0.1:"+inspectPort, healthAddress)
	kill := r.start(p, filepath.Join(r.programs, "aether-controller"), env, args)
	return func() { kill(); r.deletePod(name) }
}

// proxy runs a pod's aether-proxy with the pod's token and trust flags. The controller's address replaces
// the Service. Envoy starts only if withEnvoy is set.
func (r rig) proxy(p *corev1.Pod, controllerIP string, withEnvoy bool) {
	r.Helper()
	spec, file := &pod{Pod: *p}, func(name string) string { return filepath.Join(r.dir, p.Name, name) }
	bundle := must.Get(r.client.CoreV1().ConfigMaps(namespace).Get(r.ctx(), "coxswain-discovery-trust", metav1.GetOptions{}))(r)
	port := r.port()
	r.running(p, "", "127.0.0.1:"+port, "127.0.0.1:"+port)
	r.start(p, filepath.Join(r.programs, "aether-proxy"), nil, []string{
		"--scope=shared", "--proxy-id=" + p.Name, "--inspect-port=" + port,
		"--discovery-endpoint=https://" + controllerIP + ":" + r.streamPort, "--discovery-bootstrap-endpoint=https://" + controllerIP + ":" + r.bootstrapPort,
		"--discovery-trust-domain=" + spec.flag("--discovery-trust-domain"), "--discovery-server-id=" + spec.flag("--discovery-server-id"),
		"--discovery-sa-token-path=" + r.write(p.Name+"/token", []byte(r.token(p, spec.token().Audience))),
		"--discovery-ca-bundle-path=" + r.write(p.Name+"/ca.crt", []byte(cmp.Or(p.Annotations[mountedBundle], bundle.Data["ca.crt"]))),
		"--xds-socket=" + file("xds.sock"), "--envoy-admin-socket=" + file("admin.sock"), "--envoy-bootstrap=" + file("envoy.json"), "--last-good-dir=" + file("last-good"),
	})
	if !withEnvoy {
		return
	}
	wait.For(r, "Envoy has its bootstrap file", func() error {
		if _, err := os.Stat(file("envoy.json")); err != nil {
			return err
		}
		return nil
	}, wait.Timeout(waitTimeout))
	envoyProgram := programs.Envoy(r)
	r.start(p, envoyProgram, nil, []string{"--config-path", file("envoy.json"), "--concurrency", "1", "--disable-hot-restart"})
}

// stub serves a pod's /readyz, for programs that need a node or another release.
func (r rig) stub(p *corev1.Pod, s health.State) {
	r.serve(p, health.Handler(func() health.State { return s }))
}

// serve answers a pod's health and inspection ports.
func (r rig) serve(p *corev1.Pod, h http.Handler) {
	server := httptest.NewServer(h)
	r.Cleanup(server.Close)
	r.running(p, "", server.Listener.Addr().String(), server.Listener.Addr().String())
}

// connect replaces port forwarding.
func (r rig) connect(p remote.Pod, port uint16) *inspect.Client {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.dialled++
	address := r.ports[p.Name][port]
	return inspect.NewRemoteClient(func(ctx context.Context) (net.Conn, error) { return new(net.Dialer).DialContext(ctx, "tcp", address) })
}

// probe runs the readiness probes, and updates the pods' conditions and the Services' endpoints.
func (r rig) probe() {
	r.Helper()
	pods := must.Get(r.client.CoreV1().Pods(namespace).List(r.ctx(), metav1.ListOptions{}))(r).Items
	readyRoles := map[string]bool{}
	client := http.Client{Timeout: 5 * time.Second, Transport: &http.Transport{DisableKeepAlives: true}}
	for _, p := range pods {
		address, ready := r.ports[p.Name][remote.HealthPort], corev1.ConditionFalse
		if address == "" {
			continue
		}
		if response, err := client.Get("http://" + address + inspect.ReadyPath); err == nil {
			if response.Body.Close(); response.StatusCode == http.StatusOK {
				ready, readyRoles[p.Labels[componentLabel]] = corev1.ConditionTrue, true
			}
		}
		if len(p.Status.Conditions) == 0 || p.Status.Conditions[0].Status != ready {
			r.setStatus(&p, func(s *corev1.PodStatus) {
				s.Conditions = []corev1.PodCondition{{Type: corev1.PodReady, Status: ready}}
			})
		}
	}
	r.endpoints(discoveryService, readyRoles[controllerRole], map[string]string{"stream": r.streamPort, "bootstrap": r.bootstrapPort})
	r.endpoints(registrarService, readyRoles[registrarRole], map[string]string{"stream": "8443"})
}

// endpoints writes a Service's EndpointSlice. Nothing connects to its documentation address.
func (r rig) endpoints(service string, ready bool, ports map[string]string) {
	slice := &endpointsv1.EndpointSlice{
		ObjectMeta:  metav1.ObjectMeta{Name: service, Labels: map[string]string{endpointsv1.LabelServiceName: service}},
		AddressType: endpointsv1.AddressTypeIPv4,
		Endpoints:   []endpointsv1.Endpoint{{Addresses: []string{"192.0.2.1"}, Conditions: endpointsv1.EndpointConditions{Ready: &ready}}},
	}
	for name, port := range ports {
		slice.Ports = append(slice.Ports, endpointsv1.EndpointPort{Name: &name, Port: new(int32(must.Get(strconv.Atoi(port))(r)))})
	}
	api := r.client.DiscoveryV1().EndpointSlices(namespace)
	if old, err := api.Get(r.ctx(), service, metav1.GetOptions{}); err != nil {
		must.Get(api.Create(r.ctx(), slice, metav1.CreateOptions{}))(r)
	} else if *old.Endpoints[0].Conditions.Ready != ready {
		must.Get(api.Update(r.ctx(), slice, metav1.UpdateOptions{}))(r)
	}
}

// option changes the configuration of a run.
type option func(*Config)

func in(namespace string) option { return func(c *Config) { c.Remote.Namespace = namespace } }
func planning(p Plan) option     { return func(c *Config) { c.Plan = &p } }

func after(d time.Duration) option {
	return func(c *Config) { c.Now = func() time.Time { return time.Now().Add(d) } }
}

func as(user string) option {
	return func(c *Config) { c.Remote.Client.Impersonate = rest.ImpersonationConfig{UserName: user} }
}

func (r rig) try(options ...option) (Report, error) {
	c := Config{Remote: remote.Config{Client: rest.CopyConfig(r.server.Config)}, Connect: r.connect}
	for _, o := range options {
		o(&c)
	}
	return Run(r.ctx(), c)
}

// expect waits until the named checks have their outcome and no other check fails or warns.
func (r rig) expect(want outcome, options ...option) (report Report) {
	r.Helper()
	var text strings.Builder
	wait.For(r, "the report is as expected", func() error {
		if len(r.ports) > 0 {
			r.probe()
		}
		report = must.Get(r.try(options...))(r)
		text.Reset()
		must.NoError(r, report.Print(&text))
		if why := mismatch(report, want); why != "" {
			return errors.New(why + "\n" + text.String())
		}
		return nil
	}, wait.Timeout(waitTimeout))
	if strings.Contains(text.String(), "PRIVATE KEY") {
		r.Error("the report contains a key")
	}
	r.Log("\n" + text.String())
	return report
}
