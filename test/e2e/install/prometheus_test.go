//go:build cluster

package install_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"net/http"
	"net/url"
	"os/exec"
	"slices"
	"testing"
	"time"

	"github.com/prometheus/common/model"

	"aether.io/aether/test/cluster/build"
	"aether.io/aether/test/framework/freeport"
	"aether.io/aether/test/framework/monitoring"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/programs"
)

// prometheus is a Prometheus server on the host.
type prometheus struct{ address string }

const prometheusConfig = `
global: {evaluation_interval: 5s}
rule_files: [rules.yaml]
scrape_configs: %s
`

// startPrometheus starts a server with the PodMonitors and the rules of a release's manifest.
func startPrometheus(t testing.TB, manifest, kubeconfig string) prometheus {
	t.Helper()
	dir, p := t.TempDir(), prometheus{fmt.Sprintf("127.0.0.1:%d", freeport.One(t))}
	monitoring.CheckRules(t, dir, monitoring.Rules(t, manifest))
	var scrapes []scrapeConfig
	for _, document := range monitoring.Documents(manifest, "PodMonitor") {
		scrapes = append(scrapes, scrapeConfigs(t, document, kubeconfig)...)
	}
	config := write(t, dir, "prometheus.yaml", fmt.Sprintf(prometheusConfig, must.Get(json.Marshal(scrapes))(t)))
	program := must.Get(build.Prometheus(t.Context(), t.Output()))(t)
	programs.Start(t, exec.Command(program, "--config.file="+config, "--storage.tsdb.path="+dir+"/data", "--web.listen-address="+p.address))
	return p
}

// query omits samples that are NaN, which Grafana does not draw.
func (p prometheus) query(expr string) (model.Vector, error) {
	response, err := (&http.Client{Timeout: time.Minute}).PostForm("http://"+p.address+"/api/v1/query", url.Values{"query": {expr}})
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	var body struct {
		Error string
		Data  struct{ Result model.Vector }
	}
	if err := json.NewDecoder(response.Body).Decode(&body); err != nil {
		return nil, fmt.Errorf("%s: %s: %w", expr, response.Status, err)
	}
	if body.Error != "" {
		return nil, fmt.Errorf("%s: %s", expr, body.Error)
	}
	return slices.DeleteFunc(body.Data.Result, func(s *model.Sample) bool { return math.IsNaN(float64(s.Value)) }), nil
}

// hasData returns an error that lists all queries without a result.
func (p prometheus) hasData(queries ...string) error {
	var errs []error
	for _, expr := range queries {
		samples, err := p.query(expr)
		if err == nil && len(samples) == 0 {
			err = fmt.Errorf("no data: %s", expr)
		}
		errs = append(errs, err)
	}
	return errors.Join(errs...)
}
