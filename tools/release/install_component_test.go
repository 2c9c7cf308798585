//go:build component

package main

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/google/go-containerregistry/pkg/name"
	"github.com/google/go-containerregistry/pkg/v1/tarball"

	"aether.io/aether/test/framework/must"
)

// standIn replaces kubectl, Helm and kind. It logs each call, and fails the calls that match the pattern $FAIL.
// test/e2e/install runs the real kubectl and Helm.
const standIn = `#!/bin/sh
call="${0##*/} $*"
printf '%s\n' "$call$HELM_KUBEAPISERVER" >>"$TREE/calls"
case $call in
$FAIL) echo rejected >&2; exit 1 ;;
"kubectl config view"*) printf 'mine\nhttps://cluster.test' ;;
"kubectl get --raw"*) echo '{"gitVersion": "v1.30.3"}' ;;
"kubectl get nodes"*) echo "{\"items\": [$NODES]}" ;;
"kubectl get customresourcedefinitions"*) echo gateways.gateway.networking.k8s.io ;;
"helm version"*) echo "${HELM:-v3.14.4+g81c902a}" ;;
"helm list"*) echo "${HISTORY:+aether}" ;;
"helm history"*) echo "$HISTORY" ;;
"helm get values"*) echo '{"mesh": {"enabled": true}}' ;;
"kind get nodes --name=dev") echo dev-control-plane ;;
"kind load image-archive "*" --name=dev") cp "$3" "$TREE/loaded-$$.tar" ;;
esac
`

// failingCheck is an aetherctl whose check passes only with --pre.
const failingCheck = `package main
import ("os"; "slices")
func main() { if !slices.Contains(os.Args, "--pre") { println("1 check failed"); os.Exit(1) } }`

func nodeJSON(providerID, system, arch string) string {
	return fmt.Sprintf(`{"metadata": {"name": "dev-control-plane"}, "spec": {"providerID": %q},
		"status": {"nodeInfo": {"operatingSystem": %q, "architecture": %q}}}`, providerID, system, arch)
}

// newKindTree returns a tree whose PATH has only Go, cp and the stand-ins, which describe the kind cluster dev.
func newKindTree(t *testing.T) tree {
	t.Helper()
	s, files := newTree(t), fstest.MapFS{}
	for _, program := range []string{"kubectl", "helm", "kind"} {
		files["path/"+program] = &fstest.MapFile{Data: []byte(standIn), Mode: 0o755}
	}
	for _, resource := range []string{"gateways", "httproutes", "tlsroutes"} {
		files["internal/source/crd/gateway-api/gateway.networking.k8s.io_"+resource+".yaml"] = &fstest.MapFile{}
	}
	must.NoError(t, os.CopyFS(s.root, files))
	for _, program := range []string{"go", "cp"} {
		must.NoError(t, os.Symlink(must.Get(exec.LookPath(program))(t), filepath.Join(s.root, "path", program)))
	}
	t.Setenv("PATH", filepath.Join(s.root, "path"))
	t.Setenv("TREE", s.root)
	t.Setenv("NODES", nodeJSON("kind://docker/dev/dev-control-plane", "linux", runtime.GOARCH))
	return s
}

// checkCalls checks whether the stand-ins' log contains each text, and that the calls name the context.
func (s tree) checkCalls(want map[string]bool) {
	s.t.Helper()
	calls := string(s.read("../calls"))
	for text, wanted := range want {
		if strings.Contains(calls, text) != wanted {
			s.t.Errorf("a call with %q: want %t, got:\n%s", text, wanted, calls)
		}
	}
	for call := range strings.Lines(calls) {
		if !strings.HasPrefix(call, "kind ") && !strings.HasPrefix(call, "kubectl config") && !strings.Contains(call, "context=mine ") {
			s.t.Errorf("the call does not name the context: %s", call)
		}
	}
}

func TestInstallFailsBeforeBuilding(t *testing.T) {
	for title, tc := range map[string]struct{ env, missing, args, want string }{
		"no kubectl":    {missing: "kubectl", want: "kubectl is not installed"},
		"no Helm":       {missing: "helm", want: "helm is not installed"},
		"no kind":       {missing: "kind", want: "kind is not installed"},
		"old Helm":      {env: "HELM=v3.13.3", want: "install Helm 3.14 or newer"},
		"no context":    {env: "FAIL=kubectl config*", want: "find the current kubectl context"},
		"no cluster":    {env: "FAIL=kubectl get*", want: "reach the cluster of context mine"},
		"no Linux node": {env: "NODES=" + nodeJSON("", "windows", "amd64"), want: "no linux/amd64 or linux/arm64 node"},
		"no registry":   {env: "NODES=" + nodeJSON("", "linux", "amd64"), want: "not a kind cluster: set REGISTRY"},
		"remote kind":   {env: "NODES=" + nodeJSON("kind://docker/far/a", "linux", "amd64"), want: "kind does not find node"},
		"bad registry":  {args: "-registry=team", want: `REGISTRY "team"`},
		"absent values": {args: "-values=absent.yaml", want: "VALUES: open absent.yaml"},
		"bad values":    {env: "FAIL=helm template*", want: "render the chart with VALUES"},
		"busy release":  {env: `HISTORY=[{"revision": 2, "status": "pending-upgrade"}]`, want: "is pending-upgrade"},
	} {
		t.Run(title, func(t *testing.T) {
			s := newKindTree(t)
			if key, value, found := strings.Cut(tc.env, "="); found {
				t.Setenv(key, value)
			}
			if tc.missing != "" {
				must.NoError(t, os.Remove(filepath.Join(s.root, "path", tc.missing)))
			}
			wantError(t, s.run(strings.Fields(tc.args+" install")...), tc.want)
			if _, err := os.Stat(filepath.Join(s.root, ".build")); !errors.Is(err, fs.ErrNotExist) {
				t.Errorf("the programs were built (%v)", err)
			}
		})
	}
}

// installIntoKind returns the agent's image, after checking that kind received it.
func (s tree) installIntoKind() string {
	s.t.Helper()
	must.NoError(s.t, s.run("install"))
	agent := must.Get(readValues(s.output(valuesFile)))(s.t).Images["agent"]
	tag := must.Get(name.NewTag(agent.Repository + ":" + agent.Tag))(s.t)
	for _, file := range must.Get(filepath.Glob(filepath.Join(s.root, "loaded-*.tar")))(s.t) {
		if _, err := tarball.ImageFromPath(file, &tag); err == nil {
			return tag.String()
		}
	}
	s.t.Fatalf("%s was not loaded", tag)
	return ""
}

func TestInstallIntoKind(t *testing.T) {
	s := newKindTree(t)
	t.Setenv("HELM_KUBEAPISERVER", "https://other.test")
	t.Setenv("FAIL", "kubectl apply*tlsroutes*")
	first := s.installIntoKind()
	s.checkCalls(map[string]bool{"_httproutes.yaml": true, "_gateways.yaml": false, "privileged": false, "other.test": false})
	if built := must.Get(os.ReadDir(filepath.Join(s.root, ".build/release")))(t); len(built) != 1 {
		t.Errorf("built for %v, want only the node's platform", built)
	}

	t.Setenv("HISTORY", `[{"revision": 1, "status": "deployed"}, {"revision": 2, "status": "failed"}]`)
	if again := s.installIntoKind(); again != first {
		t.Errorf("the image changed from %s to %s without an edit", first, again)
	}
	s.checkCalls(map[string]bool{"get values aether --revision=1": true, "privileged": true})

	must.NoError(t, os.WriteFile(filepath.Join(s.root, "cmd/aether-cni/main.go"), []byte("package main\nfunc main() { println() }"), 0o600))
	if s.installIntoKind() == first {
		t.Errorf("the image is still %s after an edit", first)
	}
}

func TestInstallReportsFailedSteps(t *testing.T) {
	s := newKindTree(t)
	must.NoError(t, os.WriteFile(filepath.Join(s.root, "cmd/aetherctl/main.go"), []byte(failingCheck), 0o600))
	for pattern, want := range map[string]string{
		"kubectl apply*": "add CRD httproutes", "helm upgrade aether *": "helm upgrade: exit status 1: rejected", "": "1 check failed",
	} {
		t.Setenv("FAIL", pattern)
		wantError(t, s.run("-timeout=1ms", "install"), want)
	}
}
