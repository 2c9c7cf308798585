package telemetry

import (
	"context"
	"io"
	"log/slog"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"

	"aether.io/aether/internal/process/logkey"
	"aether.io/aether/internal/process/otlpflag"
	"aether.io/aether/internal/process/version"
)

// flushTimeout bounds the final export, which runs after the process's components have stopped. It must
// fit within the pod's termination grace period.
const flushTimeout = 3 * time.Second

// Program holds the logging and telemetry settings of an Aether binary.
type Program struct {
	Component string         // service name without the "aether-" prefix
	Namespace string         // release namespace; optional
	Debug     bool           // enables debug logging
	Flags     otlpflag.Flags // must be validated; nothing is exported unless Enabled is set
}

// Run sets up a logger, a metrics registry and their exporters, then calls serve and returns its
// error. Logs always go to out. Before returning, Run exports any queued telemetry along with that
// error.
func (p Program) Run(ctx context.Context, out io.Writer, serve func(context.Context, *slog.Logger, *prometheus.Registry, *Telemetry) error) error {
	level := slog.LevelInfo
	if p.Debug {
		level = slog.LevelDebug
	}
	local := slog.NewJSONHandler(out, &slog.HandlerOptions{Level: level}).WithAttrs([]slog.Attr{slog.String(logkey.Component, p.Component)})
	metrics := prometheus.NewRegistry()
	metrics.MustRegister(collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	t, err := New(p.config(metrics, slog.New(local))) //nolint:contextcheck // Shutdown stops the goroutines that New starts
	if err != nil {
		return err
	}
	err = serve(ctx, slog.New(t.LogHandler(local, level)), metrics, t)
	ending, cancel := context.WithTimeout(context.WithoutCancel(ctx), flushTimeout)
	defer cancel()
	if err != nil {
		t.logExitError(ending, err)
	}
	if lost := t.Shutdown(ending); lost != nil {
		t.c.Log.Debug("cannot flush telemetry at shutdown", logkey.Error, lost)
	}
	return err
}

// config builds the program's Config. log must not export its records.
func (p Program) config(metrics *prometheus.Registry, log *slog.Logger) Config {
	c := Config{
		Service: "aether-" + p.Component, Namespace: p.Namespace, Version: version.Get().Version,
		Metrics: metrics, Registerer: metrics, Log: log,
	}
	if f := p.Flags; f.Enabled {
		c.Endpoint, c.TLS, c.ServerName, c.CustomCA = f.Endpoint, f.TLS, f.ServerName, f.CASource != ""
		c.Logs, c.Traces, c.SampleRate = f.Logs, f.TraceExport, f.SampleRate
	}
	return c
}
