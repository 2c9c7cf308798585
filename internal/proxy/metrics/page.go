// Package metrics serves the proxy's and Envoy's metrics as one page in Prometheus text format. It
// fetches Envoy's metrics on every scrape.
package metrics

import (
	"bytes"
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"strings"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/common/expfmt"

	"aether.io/aether/internal/process/logkey"
)

const (
	// maxEnvoyBytes limits the size of Envoy's metrics in a response.
	maxEnvoyBytes = 64 << 20
	// maxConcurrentScrapes bounds memory use, because each scrape buffers its whole response.
	maxConcurrentScrapes = 2
)

// Envoy is the source of Envoy's metrics.
type Envoy interface {
	// Prometheus writes whole lines up to limit bytes and reports whether the output is complete.
	Prometheus(ctx context.Context, w *bytes.Buffer, limit int64) (whole bool, err error)
}

// Page is the HTTP handler for the combined metrics.
type Page struct {
	own   prometheus.Gatherer
	envoy Envoy
	log   *slog.Logger
	slots chan struct{}

	up, whole prometheus.Gauge
}

// New returns a Page for the metrics in own and from envoy. It registers two gauges in own that
// describe the result of fetching Envoy's metrics.
func New(own *prometheus.Registry, envoy Envoy, log *slog.Logger) (*Page, error) {
	gauge := func(name, help string) prometheus.Gauge {
		return prometheus.NewGauge(prometheus.GaugeOpts{Name: "aether_envoy_metrics_" + name, Help: help})
	}
	p := &Page{
		own: own, envoy: envoy, log: log, slots: make(chan struct{}, maxConcurrentScrapes),
		up:    gauge("up", "1 if Envoy's metrics were fetched for this scrape, 0 if they are missing."),
		whole: gauge("whole", "1 if this scrape includes all of Envoy's metrics, 0 if they were truncated or could not be fetched."),
	}
	for _, g := range []prometheus.Gauge{p.up, p.whole} {
		if err := own.Register(g); err != nil {
			return nil, err
		}
	}
	return p, nil
}

// ServeHTTP implements http.Handler.
func (p *Page) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	select {
	case p.slots <- struct{}{}:
		defer func() { <-p.slots }()
	case <-r.Context().Done():
		return
	default:
		w.Header().Set("Retry-After", "1")
		http.Error(w, "too many concurrent scrapes", http.StatusServiceUnavailable)
		return
	}
	var envoyText bytes.Buffer
	whole, err := p.envoy.Prometheus(r.Context(), &envoyText, maxEnvoyBytes)
	if err != nil {
		p.log.Debug("cannot fetch Envoy's metrics; serving only the proxy's", logkey.Error, err)
	}
	p.up.Set(number(err == nil))
	p.whole.Set(number(err == nil && whole))
	proxyText, err := text(p.own, &envoyText)
	if err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	w.Header().Set("Content-Type", string(expfmt.NewFormat(expfmt.TypeTextPlain)))
	_, _ = w.Write(proxyText) // fails only if the scraper has disconnected
	_, _ = w.Write(envoyText.Bytes())
}

// text formats the metrics of g. It moves Envoy's samples of the same metrics to the result, because a page may have
// only one group for each.
func text(g prometheus.Gatherer, envoyText *bytes.Buffer) ([]byte, error) {
	families, err := g.Gather()
	if err != nil {
		return nil, fmt.Errorf("gather metrics: %w", err)
	}
	var b bytes.Buffer
	for _, f := range families {
		if _, err := expfmt.MetricFamilyToText(&b, f); err != nil {
			return nil, fmt.Errorf("write metrics: %w", err)
		}
		if strings.HasPrefix(f.GetName(), "envoy_") {
			moveSamples(&b, envoyText, f.GetName())
		}
	}
	return b.Bytes(), nil
}

// moveSamples removes a counter from Envoy's text, which has no HELP lines, and appends its samples to another text.
func moveSamples(to, from *bytes.Buffer, name string) {
	before, rest, found := bytes.Cut(from.Bytes(), []byte("# TYPE "+name+" counter\n"))
	if !found {
		return
	}
	for line := range bytes.Lines(rest) {
		if line[0] == '#' {
			break
		}
		to.Write(line)
		rest = rest[len(line):]
	}
	from.Truncate(len(before))
	from.Write(rest)
}

func number(b bool) float64 {
	if b {
		return 1
	}
	return 0
}
