//go:build component

package ingress_test

import (
	"cmp"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"

	"aether.io/aether/test/cluster/image"
	"aether.io/aether/test/framework/freeport"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/wait"
)

const nginxProgram, nginxModule = "/usr/sbin/nginx", "/usr/lib/nginx/modules/ngx_http_headers_more_filter_module.so"

// unpacked holds Debian's nginx. The first test that needs it downloads it, and TestMain removes it.
var unpacked struct {
	sync.Mutex
	dir   string
	files map[string]string
}

// nginxFiles returns the local paths of nginxProgram and nginxModule.
func nginxFiles(t *testing.T) map[string]string {
	t.Helper()
	unpacked.Lock()
	defer unpacked.Unlock()
	if unpacked.files == nil {
		packages := image.Debian{Packages: []string{"nginx", "libnginx-mod-http-headers-more-filter"}, Programs: []string{nginxProgram}, Dirs: []string{nginxModule}}
		unpacked.files = must.Get(packages.Unpack(t.Context(), unpacked.dir))(t).Files
	}
	return unpacked.files
}

// startNginx runs Debian's nginx with a server for each list of Ingresses, and returns its port.
func startNginx(t *testing.T, hosts [][]ingress, backends map[string]int) int {
	t.Helper()
	files, dir, port := nginxFiles(t), t.TempDir(), freeport.One(t)

	config := fmt.Sprintf("load_module %s; daemon off; master_process off; pid nginx.pid; error_log error.log crit; events {}\n", files[nginxModule])
	config += "http { access_log off; port_in_redirect off; default_type text/html; root empty; server_names_hash_max_size 8192;\n"
	config += "limit_conn_zone $host$binary_remote_addr zone=clients:1m;\n"
	for _, kind := range []string{"client_body", "proxy", "fastcgi", "uwsgi", "scgi"} {
		config += fmt.Sprintf("%[1]s_temp_path %[1]s;\n", kind)
	}
	config += fmt.Sprintf("server { listen 127.0.0.1:%d default_server; return 404; }\n", port)
	for _, members := range hosts {
		config += server(port, members, backends)
	}
	must.NoError(t, os.WriteFile(filepath.Join(dir, "nginx.conf"), []byte(config+"}\n"), 0o600))

	args := []string{"-p", dir, "-c", "nginx.conf", "-e", "stderr"}
	if out, err := exec.CommandContext(t.Context(), files[nginxProgram], append(args, "-t")...).CombinedOutput(); err != nil {
		t.Fatalf("nginx -t: %v\n%s", err, out)
	}
	cmd := exec.CommandContext(t.Context(), files[nginxProgram], args...)
	cmd.Stderr, cmd.SysProcAttr = t.Output(), &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	must.NoError(t, cmd.Start())
	t.Cleanup(func() { _ = cmd.Wait() })
	wait.For(t, "nginx listens", func() error {
		_, err := send(t, port, request{url: "http://unknown.test/"})
		return err
	})
	return port
}

// nginxLocation is a location that ingress-nginx generates for a path.
type nginxLocation struct {
	path
	of ingress
}

func (l nginxLocation) rewrites() bool {
	target := l.of.annotations["rewrite-target"]
	return target != "" && target != l.text
}

func (l nginxLocation) regex() bool { return l.rewrites() || l.of.annotations["use-regex"] == "true" }

// locations lists the locations of a host as ingress-nginx is documented to order them. members is sorted by age.
func locations(members []ingress) (list []nginxLocation) {
	var paths []nginxLocation
	has := func(text string, exact bool) bool {
		return slices.ContainsFunc(paths, func(l nginxLocation) bool { return l.text == text && l.exact == exact })
	}
	for _, in := range members {
		for _, p := range in.paths {
			if !has(p.text, p.exact) {
				paths = append(paths, nginxLocation{p, in})
			}
		}
	}
	if !has("/", false) {
		paths = append(paths, nginxLocation{path{text: "/"}, members[0]})
	}
	for _, l := range paths {
		if exact := l; !l.exact && l.text != "/" && !l.regex() {
			if exact.exact = true; !has(l.text, true) {
				list = append(list, exact)
			}
			l.text = strings.TrimSuffix(l.text, "/") + "/"
		}
		list = append(list, l)
	}
	slices.SortStableFunc(list, func(a, b nginxLocation) int {
		return cmp.Or(cmp.Compare(len(b.text), len(a.text)), cmp.Compare(b.text, a.text))
	})
	return list
}

// server returns the server block for the Ingresses of one host.
func server(port int, members []ingress, backends map[string]int) string {
	var b strings.Builder
	add := func(format, value string) {
		if value != "" {
			fmt.Fprintf(&b, format+"\n", value)
		}
	}
	first := func(annotation string) (value string) {
		for _, in := range members {
			value = cmp.Or(value, in.annotations[annotation])
		}
		return value
	}
	fmt.Fprintf(&b, "server { listen 127.0.0.1:%d; server_name %s;\n", port, members[0].host)
	add("%s", first("server-snippet"))
	add("if ($uri = /) { return 302 $scheme://$http_host%s; }", first("app-root"))
	list := locations(members)
	regex := slices.ContainsFunc(list, nginxLocation.regex)
	for _, l := range list {
		switch {
		case regex:
			add(`location ~* "^%s" {`, l.text)
		case l.exact:
			add(`location = "%s" {`, l.text)
		default:
			add(`location "%s" {`, l.text)
		}
		own := l.of.annotations
		add("client_max_body_size %s;", own["proxy-body-size"])
		add("proxy_request_buffering %s;", own["proxy-request-buffering"])
		add("limit_conn clients %s;", own["limit-connections"])
		add("deny %s;", own["denylist-source-range"])
		add("allow %s; deny all;", own["whitelist-source-range"])
		b.WriteString("proxy_http_version 1.1; proxy_set_header Host $http_host; proxy_set_header X-Real-IP $remote_addr; proxy_set_header X-Scheme $scheme;\n")
		add("%s", own["configuration-snippet"])
		add("return 301 %s;", own["permanent-redirect"])
		if l.rewrites() {
			fmt.Fprintf(&b, "rewrite \"(?i)%s\" %s break;\n", l.text, own["rewrite-target"])
			add("proxy_set_header X-Forwarded-Prefix %q;", own["x-forwarded-prefix"])
		}
		if l.service != "" { // otherwise nginx finds no file, and answers 404 like the default backend
			fmt.Fprintf(&b, "proxy_pass http://127.0.0.1:%d;\n", backends[l.service])
		}
		b.WriteString("}\n")
	}
	return b.String() + "}\n"
}
