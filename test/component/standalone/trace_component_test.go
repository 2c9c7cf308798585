//go:build component

package standalone_test

import (
	"fmt"
	"net/http"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"aether.io/aether/internal/cli/standalone"
	"aether.io/aether/internal/process/statedir"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/programs"
)

func TestTraceSource(t *testing.T) {
	home, dir := t.TempDir(), t.TempDir()
	state := must.Get(statedir.For(home, dir))(t)
	w := startIn(t, dir, state.Root(), map[string]string{
		"gateway.yaml": gateway, "a.yaml": backend(t, "a"), "one.yaml": route("one", "a"), "two.yaml": route("two", "absent"),
	})
	w.waitForResponse("one.example.com", http.StatusOK, "a")
	w.waitForResponse("two.example.com", http.StatusInternalServerError, "")

	const url, forwarded, noCluster = "http://one.example.com:8080/", "forward to default/a:80", "no kubeconfig found: pass --kubeconfig"
	bound := fmt.Sprintf("http://one.example.com:%d/", port+must.Get(standalone.ReadSettings(state))(t).PortOffset)
	source := "standalone instance of " + dir
	for name, c := range map[string]struct{ args, want []string }{
		"the only instance":   {[]string{url}, []string{"Source    " + source + "\n", forwarded}},
		"by manifests":        {[]string{url, "--dir", dir}, []string{source, forwarded}},
		"by state":            {[]string{url, "--state-dir", state.Root()}, []string{source, forwarded}},
		"as JSON":             {[]string{url, "-o", "json"}, []string{`"kind": "standalone"`, `"` + dir + `"`}},
		"the port and offset": {[]string{bound}, []string{forwarded}},
		"a missing Service":   {[]string{"http://two.example.com:8080/"}, []string{"500 from the proxy"}},
		"an error":            {[]string{url, "--gateway", "absent"}, []string{source + ": found no Gateway"}},
		"files":               {[]string{url, dir}, []string{"Source    " + dir + "\n"}},
		"a release":           {[]string{url, "--release-namespace", "aether-system"}, []string{noCluster}},
		"a context":           {[]string{url, "--context", "production"}, []string{"kubeconfig: ", "production"}},
		"a call in the mesh":  {[]string{url, "--from", "sa/shop/web"}, []string{noCluster}},
	} {
		cmd := exec.Command(programs.Path(t, "aetherctl"), append([]string{"trace"}, c.args...)...)
		cmd.Env = []string{"XDG_STATE_HOME=" + home, "KUBECONFIG=" + filepath.Join(home, "absent")}
		out, err := cmd.CombinedOutput()
		for _, want := range c.want {
			if !strings.Contains(string(out), want) {
				t.Errorf("%s: got %v, want %q in:\n%s", name, err, want, out)
			}
		}
	}
}
