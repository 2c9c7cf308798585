//go:build cluster

package certmanager_test

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"k8s.io/client-go/tools/clientcmd"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"

	benchrig "aether.io/aether/test/bench/rig"
	"aether.io/aether/test/cluster/build"
	"aether.io/aether/test/framework/freeport"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/programs"
	"aether.io/aether/test/framework/wait"
)

const (
	root      = "../../.."
	namespace = "aether-system"
	timeout   = 3 * time.Minute
)

// rig is an API server with cert-manager and a controller in CA mode external.
type rig struct {
	*benchrig.Rig
	t      *testing.T
	dir    string
	cache  string
	health string // host:port of the controller's probes
}

func newRig(t *testing.T) *rig {
	t.Helper()
	envoy := programs.Envoy(t)
	r := &rig{t: t}
	var err error
	r.cache, err = build.Cache()
	must.NoError(r.t, err)
	r.dir, err = os.MkdirTemp("", "ac") //nolint:usetesting // Unix socket paths must be short
	must.NoError(r.t, err)
	t.Cleanup(func() { _ = os.RemoveAll(r.dir) })
	r.Rig, err = benchrig.Open(t.Context(), benchrig.Config{Programs: filepath.Join(root, "bin"), Envoy: envoy, Dir: r.dir})
	must.NoError(r.t, err)
	t.Cleanup(func() {
		if t.Failed() {
			t.Log(r.Logs())
		}
		r.Close()
	})
	must.NoError(r.t, r.Run(exec.Command(installCertManager(t, r.Kubectl), r.Server().Kubeconfig)))
	port, err := freeport.Range(1)
	must.NoError(r.t, err)
	r.health = fmt.Sprintf("127.0.0.1:%d", port)
	must.NoError(r.t, r.StartController(r.chartAccount(), "--discovery-ca-mode=external", "--discovery-ca-bundle-refresh=1s", "--health-probe-bind-address="+r.health))
	return r
}

// installCertManager installs the CRDs from cert-manager's Go module, and returns the path of its program.
func installCertManager(t *testing.T, kubectl func(ctx context.Context, input string, args ...string) (string, error)) string {
	t.Helper()
	program := build.CertManager(root)
	path := must.Get(program.Make(t.Context(), must.Get(build.Cache())(t), t.Output()))(t)
	var module struct{ Dir string }
	must.NoError(t, json.Unmarshal(output(t, "go", "-C", program.Dir, "mod", "download", "-json", "github.com/cert-manager/cert-manager"), &module))
	crds := filepath.Join(module.Dir, "deploy/crds")
	must.Get(kubectl(t.Context(), "", "apply", "--server-side", "-f", crds))(t)
	must.Get(kubectl(t.Context(), "", "wait", "--for=condition=Established", "--timeout="+timeout.String(), "-f", crds))(t)
	return path
}

var rbacKind = regexp.MustCompile(`(?m)^kind: (ServiceAccount|(Cluster)?Role(Binding)?)$`)

// chartAccount applies the chart's RBAC objects and returns a kubeconfig of the controller's
// ServiceAccount.
func (r *rig) chartAccount() string {
	helm, err := build.Helm(root).Find(r.cache)
	must.NoError(r.t, err)
	rendered := output(r.t, helm, "template", "aether", filepath.Join(root, "charts/aether"), "--namespace", namespace, "--set", "discovery.ca.mode=external")
	var rbac strings.Builder
	for document := range strings.SplitSeq(string(rendered), "\n---\n") {
		if rbacKind.MatchString(document) {
			rbac.WriteString(document + "\n---\n")
		}
	}
	_, err = r.Kubectl(r.t.Context(), rbac.String(), "apply", "--server-side", "-f", "-")
	must.NoError(r.t, err)
	config, err := clientcmd.LoadFromFile(r.Server().Kubeconfig)
	must.NoError(r.t, err)
	config.AuthInfos[config.Contexts[config.CurrentContext].AuthInfo] = &clientcmdapi.AuthInfo{Token: r.kubectl("create", "token", "aether-controller")}
	path := filepath.Join(r.dir, "controller.kubeconfig")
	must.NoError(r.t, clientcmd.WriteToFile(*config, path))
	return path
}

// readiness returns nil if the controller is Ready, and otherwise the text of its probe.
func (r *rig) readiness() error {
	req, err := http.NewRequestWithContext(r.t.Context(), http.MethodGet, "http://"+r.health+"/readyz", http.NoBody)
	must.NoError(r.t, err)
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	if err != nil || resp.StatusCode == http.StatusOK {
		return err
	}
	return errors.New(string(text))
}

// inspect decodes a page of the controller's admin API.
func inspect[T any](r *rig, path string) (page T, err error) {
	text, err := r.Inspect(r.t.Context(), path)
	if err == nil {
		err = json.Unmarshal(text, &page)
	}
	return page, err
}

// eventually waits until check returns nil, and fails the test with its last error on timeout.
func (r *rig) eventually(what string, check func() error) {
	r.t.Helper()
	wait.For(r.t, what, check, wait.Timeout(timeout))
	r.t.Log(time.Now().Format(time.TimeOnly), what)
}

func (r *rig) kubectl(args ...string) string {
	r.t.Helper()
	out, err := r.Kubectl(r.t.Context(), "", append([]string{"--namespace", namespace}, args...)...)
	must.NoError(r.t, err)
	return strings.TrimSpace(out)
}

func output(t *testing.T, name string, args ...string) []byte {
	t.Helper()
	var stderr bytes.Buffer
	cmd := exec.CommandContext(t.Context(), name, args...)
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s: %v\n%s%s", cmd, err, out, &stderr)
	}
	return out
}
