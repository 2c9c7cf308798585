//go:build cluster

package kubernetes_test

import (
	"context"
	"crypto/x509"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"google.golang.org/grpc"

	discoveryv1 "aether.io/aether/api/discovery/v1"
	"aether.io/aether/test/cluster/build"
	"aether.io/aether/test/framework/keypair"
	"aether.io/aether/test/framework/monitoring"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/programs"
)

var (
	// Every selector in the alerts and the dashboard starts with the release's label.
	selectorPattern = regexp.MustCompile(`(\w+)\{release_namespace="[^"]*"([^}]*)\}`)
	matcherPattern  = regexp.MustCompile(`(\w+)(=~|!~|!=|=)"([^"]*)"`)
	groupingPattern = regexp.MustCompile(`\bby \(([^)]*)\)`)
)

// series returns the lines of a metric in the pages of the jobs that a selector's matchers allow.
func series(pages map[string]string, metric, matchers string) (lines []string) {
	for job, page := range pages {
		for line := range strings.Lines(page) {
			if !strings.HasPrefix(line, metric+"{") && !strings.HasPrefix(line, metric+" ") {
				continue
			}
			line = fmt.Sprintf(`job=%q,%s`, job, line)
			if !slices.ContainsFunc(matcherPattern.FindAllStringSubmatch(matchers, -1), func(m []string) bool {
				label := regexp.MustCompile(`\b` + m[1] + `="([^"]*)"`).FindStringSubmatch(line)
				return len(label) < 2 || regexp.MustCompile("^("+m[3]+")$").MatchString(label[1]) == (m[2][0] == '!')
			}) {
				lines = append(lines, line)
			}
		}
	}
	return lines
}

// unexported returns the selectors and grouping labels of the queries that no page has a series for.
func unexported(queries []string, pages map[string]string) (missing []string) {
	for _, query := range queries {
		selectors, selected := selectorPattern.FindAllStringSubmatch(query, -1), ""
		if len(selectors) == 0 || len(selectors) != strings.Count(query, "{") {
			missing = append(missing, "a selector without release_namespace in "+query)
		}
		for _, s := range selectors {
			lines := series(pages, s[1], s[2])
			if selected += strings.Join(lines, ""); len(lines) == 0 {
				missing = append(missing, s[0])
			}
		}
		for _, by := range groupingPattern.FindAllStringSubmatch(query, -1) {
			for label := range strings.SplitSeq(by[1], ", ") {
				if !slices.Contains([]string{"namespace", "pod", "node"}, label) && !strings.Contains(selected, label+`="`) { // Prometheus adds those three
					missing = append(missing, "label "+label+" in "+query)
				}
			}
		}
	}
	return missing
}

// startMeshPrograms runs a registrar and an agent without credentials, and returns their metrics ports.
// The agent's host directories are in the rig's directory.
func (r *rig) startMeshPrograms() (registrar, agent int) {
	r.Helper()
	host := filepath.Join(r.dir, "host")
	if err := os.Mkdir(host, 0o700); err != nil {
		r.Fatal(err)
	}
	common := func(metrics int) []string {
		return []string{
			"--discovery-endpoint=https://" + r.at(r.stream), "--discovery-bootstrap-endpoint=https://" + r.at(r.boot),
			"--discovery-server-id=spiffe://cluster.local/ns/" + namespace + "/sa/aether-controller",
			"--discovery-sa-token-path=" + host + "/absent", "--discovery-ca-bundle-path=" + filepath.Join(r.dir, "ca.crt"),
			"--inspect-port=" + strconv.Itoa(r.port()), "--metrics-bind-address=" + r.at(metrics),
		}
	}
	registrar, agent = r.port(), r.port()
	stream := r.at(r.port())
	r.start(programs.Path(r, "aether-registrar"), append(common(registrar), "--kubeconfig="+r.server.Kubeconfig, "--grpc-address="+stream, "--pod-name=registrar")...)
	args := append(common(agent), "--pod-name=agent", "--node-name=node", "--registrar-address="+stream)
	for _, flag := range []string{"mounted-registry-dir", "cni-bin-dir", "cni-conf-dir", "netns-dir"} {
		args = append(args, "--"+flag+"="+host)
	}
	for _, flag := range []string{"cni-socket", "cni-plugin", "mesh-config", "xds-socket", "envoy-admin-socket", "envoy-bootstrap", "last-good-dir"} {
		args = append(args, "--"+flag+"="+filepath.Join(host, flag))
	}
	r.start(programs.Path(r, "aether-agent"), args...)
	return registrar, agent
}

// Each selector in the alerts and the dashboard must match a series of the running programs.
func TestMonitoringUsesExportedMetrics(t *testing.T) {
	r := newRig(t)
	helm := must.Get(build.Helm("../../..").Find(must.Get(build.Cache())(t)))(t)
	template := exec.CommandContext(t.Context(), helm, "template", "../../../charts/aether", "--set", monitoring.Values+",mesh.enabled=true")
	rendered := string(must.Get(template.Output())(t))
	queries := monitoring.DashboardQueries(t, rendered)
	for _, rule := range monitoring.Rules(t, rendered) {
		// This test's cluster has no etcd backend, dedicated Gateway or meshed pod, so their metrics have no series.
		// make install-test checks the last three with real pods.
		omitted := []string{"AetherMultiClusterDegraded", "AetherDedicatedGatewayDown", "AetherNodeWithoutAgent", "AetherMeshCertificatesNotRenewed"}
		if !slices.Contains(omitted, rule.Alert) {
			queries = append(queries, rule.Expr)
		}
	}

	pair := keypair.New(t, &x509.Certificate{DNSNames: []string{host}}, nil)
	for name, data := range map[string][]byte{"tls.crt": pair.CertPEM(), "tls.key": pair.KeyPEM(t)} {
		if err := os.WriteFile(filepath.Join(r.dir, name), data, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	r.change = func(bootstrap []byte) []byte { return regexBound.ReplaceAll(bootstrap, []byte("${1}300")) } // makes Envoy reject rejectedRoute
	r.kubectl(objects+"---"+slice(r.backend.Listener.Addr().String())+"---"+route("shop", host), "create", "-f", "-")
	ports := map[string]int{"aether-controller": r.port(), "aether-shared-proxy": r.port()}
	r.startController("--metrics-bind-address="+r.at(ports["aether-controller"]), "--webhook-bind-address="+r.at(r.port()), "--webhook-certificate-dir="+r.dir,
		"--rate-limit-store="+r.at(r.port())) // Without a store, the controller has no metric for it.
	r.startProxy("proxy-1", "--metrics-bind-address="+r.at(ports["aether-shared-proxy"]), "--envoy-memory-limit=1073741824")
	ports["aether-registrar"], ports["aether-agent"] = r.startMeshPrograms()

	// Some series appear only after a response, a backend failure, a NACK or a rejected bootstrap.
	var port int
	r.eventually("the route answers", func(ctx context.Context) bool {
		port, _ = strconv.Atoi(r.jsonpath("service", namespace, "default-web-coxswain", "{.spec.ports[0].targetPort}"))
		return port > 0 && r.get(ctx, port, host) == http.StatusOK
	})
	r.backend.Close()
	r.eventually("the route fails", func(ctx context.Context) bool { return r.get(ctx, port, host) == http.StatusServiceUnavailable })
	r.kubectl(rejectedRoute, "create", "-f", "-")
	if _, err := r.connect(r.boot).Bootstrap(t.Context(), &discoveryv1.BootstrapRequest{}, grpc.WaitForReady(true)); err == nil {
		t.Error("an empty bootstrap request succeeded")
	}

	var missing []string
	t.Cleanup(func() {
		for _, selector := range missing {
			t.Errorf("not exported: %s", selector)
		}
	})
	r.eventually("a series for every selector", func(context.Context) bool {
		pages := map[string]string{}
		for job, port := range ports {
			pages[job] = "up 1\n" + r.page(t.Context(), port, "/metrics") // also after the deadline, so that the report is accurate
		}
		for line := range strings.Lines(pages["aether-shared-proxy"]) { // the agent has no Envoy here, and would serve the same statistics
			if strings.HasPrefix(line, "envoy_http_downstream_rq_xx") {
				pages["aether-agent"] += line
			}
		}
		missing = unexported(queries, pages)
		return len(missing) == 0
	})
	for job, port := range ports {
		page := r.page(t.Context(), port, "/metrics")
		for _, metric := range []string{"go_goroutines", "process_open_fds"} {
			if n := strings.Count(page, "\n"+metric+" "); n != 1 {
				t.Errorf("%s has %d series of %s, want 1", job, n, metric)
			}
		}
	}
}
