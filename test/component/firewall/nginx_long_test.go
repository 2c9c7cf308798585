//go:build component && long

package firewall_test

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	coreruleset "github.com/corazawaf/coraza-coreruleset/v4"

	"aether.io/aether/test/cluster/image"
	"aether.io/aether/test/framework/freeport"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/wait"
)

const (
	nginxProgram = "/usr/sbin/nginx"
	nginxModule  = "/usr/lib/nginx/modules/ngx_http_modsecurity_module.so"

	nginxConfig = `load_module %s; daemon off; master_process off; pid nginx.pid; error_log stderr crit; pcre_jit on; events {}
http {
  access_log off; client_body_buffer_size 1m; proxy_http_version 1.1; proxy_set_header Connection "";
  client_body_temp_path tmp; proxy_temp_path tmp; fastcgi_temp_path tmp; uwsgi_temp_path tmp; scgi_temp_path tmp;
  upstream shop { server 127.0.0.1:%d; keepalive 8; }
  %s
}`
	nginxServer = `server {
  listen %[1]s; server_name level%[2]d.test; modsecurity on;
  modsecurity_rules '
    Include %[3]s
    SecAction "id:900000,phase:1,pass,nolog,setvar:tx.blocking_paranoia_level=%[2]d"
    Include %[4]s/setup.conf
    Include %[4]s/rules/REQUEST-*.conf
  ';
  location / { proxy_pass http://shop; }
}`
)

// startBoth runs Aether and Debian's nginx with the same rule files. Both serve level1.test to level4.test.
func startBoth(t testing.TB) (r *rig, nginxAddress string, nginxPID int) {
	t.Helper()
	dir, address := t.TempDir(), fmt.Sprint("127.0.0.1:", freeport.One(t))
	must.NoError(t, os.CopyFS(dir, coreruleset.FS))
	must.NoError(t, os.Rename(filepath.Join(dir, "@owasp_crs"), filepath.Join(dir, "rules")))
	must.NoError(t, os.Rename(filepath.Join(dir, "@crs-setup.conf.example"), filepath.Join(dir, "setup.conf")))
	// The Go module has no blank lines, but ModSecurity needs one after a rule without actions.
	for _, file := range must.Get(filepath.Glob(filepath.Join(dir, "rules", "*.conf")))(t) {
		spaced := strings.ReplaceAll(string(must.Get(os.ReadFile(file))(t)), "\nSec", "\n\nSec")
		must.NoError(t, os.WriteFile(file, []byte(spaced), 0o600))
	}
	setup := must.Get(filepath.Abs("../../../internal/proxy/waf/setup.conf"))(t)
	routes := map[string]string{}
	var servers []byte
	for level := 1; level <= 4; level++ {
		routes[fmt.Sprint("level", level)] = fmt.Sprint("mode: Enforce, paranoiaLevel: ", level)
		servers = fmt.Appendf(servers, nginxServer, address, level, setup, dir)
	}
	r = newRig(t, routes)

	packages := image.Debian{Packages: []string{"nginx", "libnginx-mod-http-modsecurity"}, Programs: []string{nginxProgram, nginxModule}}
	files := must.Get(packages.Unpack(t.Context(), t.TempDir()))(t).Files
	var libraries []string
	for _, file := range files {
		libraries = append(libraries, filepath.Dir(file))
	}
	must.NoError(t, os.WriteFile(filepath.Join(dir, "nginx.conf"), fmt.Appendf(nil, nginxConfig, files[nginxModule], r.backend, servers), 0o600))
	cmd := exec.CommandContext(t.Context(), files[nginxProgram], "-p", dir, "-c", "nginx.conf", "-e", "stderr")
	cmd.Env = []string{"LD_LIBRARY_PATH=" + strings.Join(libraries, ":")}
	cmd.Stderr, cmd.SysProcAttr = os.Stderr, &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	must.NoError(t, cmd.Start())
	t.Cleanup(func() { _ = cmd.Wait() })
	wait.For(t, "nginx listens", func() error {
		conn, err := new(net.Dialer).DialContext(t.Context(), "tcp", address)
		if err != nil {
			return err
		}
		return conn.Close()
	})
	return r, address, cmd.Process.Pid
}
