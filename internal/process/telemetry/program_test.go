package telemetry

import (
	"context"
	"log/slog"
	"slices"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	dto "github.com/prometheus/client_model/go"
)

func TestProgramHasRuntimeMetrics(t *testing.T) {
	var families []*dto.MetricFamily
	gather := func(_ context.Context, _ *slog.Logger, metrics *prometheus.Registry, _ *Telemetry) (err error) {
		families, err = metrics.Gather()
		return err
	}
	if err := (Program{Component: "test"}).Run(t.Context(), t.Output(), gather); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"go_goroutines", "go_memstats_heap_inuse_bytes", "process_open_fds", "process_cpu_seconds_total"} {
		if !slices.ContainsFunc(families, func(f *dto.MetricFamily) bool { return f.GetName() == name }) {
			t.Errorf("%s is missing", name)
		}
	}
}
