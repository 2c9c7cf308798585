package rig

import (
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	authenticationv1 "k8s.io/api/authentication/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	"aether.io/aether/test/cluster/build"
	"aether.io/aether/test/framework/freeport"
)

// pod is the name of the first proxy's pod.
const pod = "proxy-1"

// program is a child process.
type program struct {
	cmd *exec.Cmd
	log string
}

// run starts a program that runs until Close.
func (r *Rig) run(name string, args ...string) (*program, error) {
	return r.start(exec.Command(name, args...))
}

func (r *Rig) start(cmd *exec.Cmd) (*program, error) {
	name := filepath.Base(cmd.Path)
	p := &program{cmd: cmd, log: filepath.Join(r.c.Dir, name+".log")}
	out, err := os.OpenFile(p.log, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return nil, err
	}
	p.cmd.Stdout, p.cmd.Stderr = out, out
	p.cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	err = p.cmd.Start()
	_ = out.Close() // the child has its own descriptor
	if err != nil {
		return nil, err
	}
	r.programs[name] = p
	r.stop = append(r.stop, func() {
		_ = p.cmd.Process.Signal(syscall.SIGCONT) // a paused process cannot handle SIGTERM
		_ = p.cmd.Process.Signal(syscall.SIGTERM)
		force := time.AfterFunc(20*time.Second, func() { _ = p.cmd.Process.Kill() })
		_ = p.cmd.Wait()
		force.Stop()
	})
	return p, nil
}

// Run starts another program, which runs until Close. Its output is included in Logs.
func (r *Rig) Run(cmd *exec.Cmd) error {
	_, err := r.start(cmd)
	return err
}

// PIDs returns the process IDs of the programs that the rig has started, by the programs' names.
// The API server and etcd are not included.
func (r *Rig) PIDs() map[string]int {
	pids := map[string]int{}
	for name, p := range r.programs {
		pids[name] = p.cmd.Process.Pid
	}
	return pids
}

// Logs returns the end of each program's log.
func (r *Rig) Logs() string {
	var out strings.Builder
	files, _ := filepath.Glob(filepath.Join(r.c.Dir, "*.log"))
	for _, f := range files {
		text, _ := os.ReadFile(f)
		if filepath.Base(f) != "audit.log" {
			fmt.Fprintf(&out, "--- %s\n%s\n", filepath.Base(f), text[max(0, len(text)-3000):])
		}
	}
	return out.String()
}

func (r *Rig) installCRDs(ctx context.Context) error {
	root, err := build.Root(".")
	if err != nil {
		return err
	}
	if _, err := r.server.Kubectl(ctx, "", "apply", "--server-side", "-f", root+"/internal/source/crd/gateway-api", "-f", root+"/charts/crds/templates"); err != nil {
		return err
	}
	_, err = r.server.Kubectl(ctx, "", "wait", "--for=condition=Established", "--timeout=60s", "customresourcedefinition", "--all")
	return err
}

// identities creates the release namespace and the proxy's ServiceAccount, as the chart would.
func (r *Rig) identities(ctx context.Context) error {
	if err := r.namespace(ctx, release); err != nil {
		return err
	}
	_, err := r.API.Core.ServiceAccounts(release).Create(ctx, &corev1.ServiceAccount{ObjectMeta: metav1.ObjectMeta{Name: account}}, metav1.CreateOptions{})
	return err
}

func (r *Rig) namespace(ctx context.Context, name string) error {
	_, err := r.API.Core.Namespaces().Create(ctx, &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: name}}, metav1.CreateOptions{})
	return err
}

func (r *Rig) processes(ctx context.Context) error {
	kubeconfig, err := r.server.As(controller)
	if err != nil {
		return err
	}
	// All routes are in one namespace, so the largest benchmarks exceed the default quota.
	flags := []string{"--shared-proxy-memory=4Gi"}
	if r.c.Mesh {
		flags = append(flags, "--mesh-enabled")
	}
	if err := r.StartController(kubeconfig, flags...); err != nil {
		return err
	}
	return r.StartProxy(ctx)
}

// StartController starts the controller with additional flags. It does not wait for readiness.
func (r *Rig) StartController(kubeconfig string, flags ...string) error {
	port, err := freeport.Range(3)
	if err != nil {
		return err
	}
	r.stream, r.boot = strconv.Itoa(port), strconv.Itoa(port+1)
	inspect := strconv.Itoa(port + 2)
	run, err := r.run(filepath.Join(r.c.Programs, controller), append([]string{
		"--kubeconfig=" + kubeconfig, "--release-namespace=" + release, "--bind=" + r.c.Bind,
		"--discovery-bind=127.0.0.1", "--discovery-port=" + r.stream, "--discovery-bootstrap-port=" + r.boot, "--inspect-port=" + inspect,
	}, flags...)...)
	if err != nil {
		return err
	}
	r.controller = process{pid: run.cmd.Process.Pid, metrics: net.JoinHostPort("127.0.0.1", inspect)}
	return nil
}

// KillController kills the controller and waits for it to exit.
func (r *Rig) KillController() error {
	if err := r.Signal(controller, syscall.SIGKILL); err != nil {
		return err
	}
	_ = r.programs[controller].cmd.Wait() // reports the signal
	return nil
}

// RestartController starts a killed controller again, with the same flags and ports.
func (r *Rig) RestartController() error { return r.RestartControllerFrom(r.c.Programs) }

// RestartControllerFrom is like RestartController, but runs the program from another directory.
func (r *Rig) RestartControllerFrom(programs string) error {
	run, err := r.run(filepath.Join(programs, controller), r.programs[controller].cmd.Args[1:]...)
	if err != nil {
		return err
	}
	r.controller.pid = run.cmd.Process.Pid
	return nil
}

// StartProxy mounts the trust bundle and starts the first proxy and its Envoy.
func (r *Rig) StartProxy(ctx context.Context) error {
	if err := r.MountBundle(ctx); err != nil {
		return err
	}
	return r.proxy(ctx, pod, r.c.Dir)
}

// AddProxy starts another proxy and Envoy. EnvoyOf queries that Envoy, and later calls to Signal go to
// the new processes.
func (r *Rig) AddProxy(ctx context.Context, name string) error {
	dir := filepath.Join(r.c.Dir, name)
	if err := os.Mkdir(dir, 0o700); err != nil {
		return err
	}
	return r.proxy(ctx, name, dir)
}

// proxy starts a proxy and an Envoy with their files in dir.
func (r *Rig) proxy(ctx context.Context, name, dir string) error {
	token, err := r.createPod(ctx, name)
	if err != nil {
		return err
	}
	in := func(name string) string { return filepath.Join(dir, name) }
	if err := os.WriteFile(in("token"), []byte(token), 0o600); err != nil {
		return err
	}
	if _, err := r.run(filepath.Join(r.c.Programs, "aether-proxy"),
		"--discovery-endpoint=https://127.0.0.1:"+r.stream, "--discovery-bootstrap-endpoint=https://127.0.0.1:"+r.boot,
		"--discovery-sa-token-path="+in("token"), "--discovery-ca-bundle-path="+r.bundlePath(),
		"--discovery-server-id=spiffe://cluster.local/ns/"+release+"/sa/aether-controller", "--proxy-id="+name, "--scope=shared",
		"--xds-socket="+in("xds.sock"), "--envoy-admin-socket="+in("admin.sock"), "--envoy-bootstrap="+in("envoy.json"),
		"--last-good-dir="+in("last-good"), "--inspect-socket="+in("proxy.sock")); err != nil {
		return err
	}
	if err := await(ctx, "Envoy's bootstrap", func(context.Context) bool { _, err := os.Stat(in("envoy.json")); return err == nil }); err != nil {
		return err
	}
	flags := []string{"--config-path", in("envoy.json"), "--log-level", "warn", "--concurrency", "2", "--disable-hot-restart"}
	_, err = r.run(r.c.Envoy, append(flags, r.c.EnvoyFlags...)...)
	return err
}

// MountBundle waits for the trust bundle and copies it to the file that all proxies read, as a kubelet
// does for a ConfigMap volume.
func (r *Rig) MountBundle(ctx context.Context) error {
	var text string
	if err := await(ctx, "the trust bundle", func(ctx context.Context) bool {
		m, err := r.API.Core.ConfigMaps(release).Get(ctx, "coxswain-discovery-trust", metav1.GetOptions{})
		if err != nil {
			return false
		}
		text = m.Data["ca.crt"]
		return text != ""
	}); err != nil {
		return err
	}
	if err := os.WriteFile(r.bundlePath()+".new", []byte(text), 0o600); err != nil {
		return err
	}
	return os.Rename(r.bundlePath()+".new", r.bundlePath())
}

func (r *Rig) bundlePath() string { return filepath.Join(r.c.Dir, "ca.crt") }

// createPod creates a shared proxy's pod and returns a ServiceAccount token that is bound to it.
func (r *Rig) createPod(ctx context.Context, name string) (token string, err error) {
	p, err := r.API.Core.Pods(release).Create(ctx, &corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{Name: name, Labels: map[string]string{"app.kubernetes.io/component": "shared-proxy"}},
		Spec: corev1.PodSpec{
			ServiceAccountName: account, AutomountServiceAccountToken: ptr.To(false),
			Containers: []corev1.Container{{Name: "c", Image: "i"}},
		},
	}, metav1.CreateOptions{})
	if err != nil {
		return "", err
	}
	t, err := r.API.Core.ServiceAccounts(release).CreateToken(ctx, account, &authenticationv1.TokenRequest{Spec: authenticationv1.TokenRequestSpec{
		Audiences:      []string{"coxswain-discovery"},
		BoundObjectRef: &authenticationv1.BoundObjectReference{Kind: "Pod", APIVersion: "v1", Name: name, UID: p.UID},
	}}, metav1.CreateOptions{})
	if err != nil {
		return "", err
	}
	return t.Status.Token, nil
}
