package server_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"aether.io/aether/internal/discovery/server"
	"aether.io/aether/internal/model/snapshot"
)

var errBehind = fmt.Errorf("subscribe: %w", snapshot.ErrBehind)

func TestRevisionMonitorReportsPersistentRejections(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log bytes.Buffer
		var reported []string
		registry := prometheus.NewRegistry()
		w, err := server.NewRevisionMonitor(server.RevisionMonitorConfig{
			OnChange: func(ids []string) { reported = append(reported, strings.Join(ids, ",")) }, Help: "do something",
			Log: slog.New(slog.NewTextHandler(&log, nil)), Registerer: registry,
		})
		if err != nil {
			t.Fatal(err)
		}
		ctx, cancel := context.WithCancel(t.Context())
		done := make(chan error)
		go func() { done <- w.Run(ctx) }()
		defer func() {
			cancel()
			if err := <-done; !errors.Is(err, context.Canceled) {
				t.Error(err)
			}
		}()
		// rounds rejects the given proxies n times, 10 seconds of fake time apart.
		rounds := func(n int, ids ...string) {
			for range n {
				for _, id := range ids {
					w.Record(id, errBehind)
				}
				time.Sleep(10 * time.Second)
				synctest.Wait()
			}
		}
		check := func(when string, ahead int, want ...string) {
			t.Helper()
			if strings.Join(reported, ";") != strings.Join(want, ";") {
				t.Errorf("%s: OnChange received %q, want %q", when, reported, want)
			}
			families, err := registry.Gather()
			if err != nil || len(families) != 1 || families[0].GetName() != "coxswain_discovery_clients_ahead" {
				t.Fatalf("%s: metrics %v, %v", when, families, err)
			}
			if got := families[0].GetMetric()[0].GetGauge().GetValue(); got != float64(ahead) {
				t.Errorf("%s: metric is %v, want %d", when, got, ahead)
			}
		}
		rounds(3, "b") // this replica briefly lags behind another
		w.Record("b", nil)
		rounds(1, "b")
		w.Record("c", errors.New("something else"))
		check("brief rejection", 0)
		rounds(4, "b")
		check("persistent rejection", 1, "b")
		rounds(5, "a", "b")
		check("second proxy rejected", 2, "b", "a,b")
		w.Record("b", nil)
		rounds(1, "a")
		check("one proxy recovered", 1, "b", "a,b", "a")
		rounds(20) // proxy a stops retrying against this replica
		check("after the retention period", 0, "b", "a,b", "a", "")
		if n := strings.Count(log.String(), "level=WARN"); n != 1 || !strings.Contains(log.String(), "do something") {
			t.Errorf("%d warnings, want one with the suggested fix:\n%s", n, log.String())
		}
		if n := strings.Count(log.String(), "level=INFO"); n != 1 {
			t.Errorf("recovery was logged %d times, want once:\n%s", n, log.String())
		}
	})
}

func TestRevisionMonitorRequiresOnChange(t *testing.T) {
	if _, err := server.NewRevisionMonitor(server.RevisionMonitorConfig{}); err == nil {
		t.Error("a configuration without OnChange was accepted")
	}
}
