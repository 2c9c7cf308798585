package rig

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/prometheus/common/expfmt"
	"github.com/prometheus/common/model"
)

// Usage is the controller's resource use since it started.
type Usage struct {
	CPU  time.Duration
	RSS  int64   // current resident memory, in bytes
	Peak int64   // peak resident memory, in bytes
	Sent float64 // snapshot bytes sent to all proxies

	Snapshots  float64 // snapshots sent to all proxies
	Resources  float64 // resources in those snapshots
	Bootstraps float64 // bootstrap requests, including rejected ones
}

// Usage reads the controller's current resource use.
func (r *Rig) Usage(ctx context.Context) (Usage, error) {
	cpu, err1 := CPU(r.controller.pid)
	rss, peak, err2 := Memory(r.controller.pid)
	m, err3 := r.metrics(ctx)
	return Usage{
		CPU: cpu, RSS: rss, Peak: peak, Sent: m["coxswain_discovery_sent_bytes_total"], Snapshots: m["coxswain_discovery_snapshots_sent_total"],
		Resources: m["coxswain_discovery_resources_sent_total"], Bootstraps: m["coxswain_discovery_bootstrap_total"],
	}, errors.Join(err1, err2, err3)
}

// ServerCPU returns the CPU time that the API server and etcd have used. It needs a rig from Start.
func (r *Rig) ServerCPU() (time.Duration, error) {
	var sum time.Duration
	for _, s := range r.server.Status() {
		cpu, err := CPU(s.PID)
		if err != nil {
			return 0, err
		}
		sum += cpu
	}
	return sum, nil
}

// CPU returns the CPU time that a process has used, in steps of 10 ms.
func CPU(pid int) (time.Duration, error) {
	path := fmt.Sprintf("/proc/%d/stat", pid)
	stat, err := os.ReadFile(path)
	if err != nil {
		return 0, err
	}
	// The command name may contain any character. Field 3 follows its closing parenthesis.
	fields := strings.Fields(string(stat[strings.LastIndexByte(string(stat), ')')+1:]))
	if len(fields) < 13 {
		return 0, fmt.Errorf("%s has %d fields", path, len(fields))
	}
	user, err1 := strconv.ParseInt(fields[11], 10, 64)
	system, err2 := strconv.ParseInt(fields[12], 10, 64)
	const tick = 10 * time.Millisecond // USER_HZ is 100 on every Linux that Go runs on
	return time.Duration(user+system) * tick, errors.Join(err1, err2)
}

// Memory returns the current and the peak resident memory of a process, in bytes.
func Memory(pid int) (current, peak int64, err error) {
	proc := fmt.Sprintf("/proc/%d/", pid)
	current, err1 := statusField(proc, "VmRSS:")
	peak, err2 := statusField(proc, "VmHWM:")
	return current, peak, errors.Join(err1, err2)
}

// ThreadCPU returns the CPU time that the current threads of a process have used, to the nanosecond.
func ThreadCPU(pid int) (time.Duration, error) {
	threads, err := os.ReadDir(fmt.Sprintf("/proc/%d/task", pid))
	if err != nil {
		return 0, err
	}
	var total time.Duration
	for _, thread := range threads {
		path := fmt.Sprintf("/proc/%d/task/%s/schedstat", pid, thread.Name())
		text, err := os.ReadFile(path)
		if err != nil {
			return 0, err
		}
		var used time.Duration
		if _, err := fmt.Sscan(string(text), &used); err != nil {
			return 0, fmt.Errorf("parse %s: %w", path, err)
		}
		total += used
	}
	return total, nil
}

// TreeCPU is like ThreadCPU, but includes the running descendants of the main thread, such as nginx's workers.
func TreeCPU(pid int) (time.Duration, error) {
	total, err1 := ThreadCPU(pid)
	children, err2 := os.ReadFile(fmt.Sprintf("/proc/%[1]d/task/%[1]d/children", pid))
	if err := errors.Join(err1, err2); err != nil {
		return 0, err
	}
	for field := range strings.FieldsSeq(string(children)) {
		child, err := strconv.Atoi(field)
		if err != nil {
			return 0, fmt.Errorf("parse the children of process %d: %w", pid, err)
		}
		used, err := TreeCPU(child)
		if err != nil {
			return 0, err
		}
		total += used
	}
	return total, nil
}

// StatusWrites is how many statuses the controller has tried to write.
func (r *Rig) StatusWrites(ctx context.Context) (float64, error) {
	return r.metric(ctx, "aether_status_writes_total")
}

func statusField(proc, name string) (bytes int64, err error) {
	text, err := os.ReadFile(proc + "status")
	if err != nil {
		return 0, err
	}
	for line := range strings.Lines(string(text)) {
		if rest, ok := strings.CutPrefix(line, name); ok {
			kib, err := strconv.ParseInt(strings.Fields(rest)[0], 10, 64)
			return kib << 10, err
		}
	}
	return 0, fmt.Errorf("%sstatus has no %s", proc, name)
}

// metric returns the sum of all series of a controller counter or gauge.
func (r *Rig) metric(ctx context.Context, name string) (float64, error) {
	m, err := r.metrics(ctx)
	return m[name], err
}

// metrics returns the sum of all series of each controller counter and gauge.
func (r *Rig) metrics(ctx context.Context) (map[string]float64, error) {
	text, err := r.Inspect(ctx, "/metrics")
	if err != nil {
		return nil, err
	}
	parser := expfmt.NewTextParser(model.UTF8Validation)
	families, err := parser.TextToMetricFamilies(bytes.NewReader(text))
	if err != nil {
		return nil, err
	}
	sums := map[string]float64{}
	for name, family := range families {
		for _, m := range family.GetMetric() {
			sums[name] += m.GetCounter().GetValue() + m.GetGauge().GetValue()
		}
	}
	return sums, nil
}

// Inspect fetches path from the controller's admin API. After Attach, only /metrics is available.
func (r *Rig) Inspect(ctx context.Context, path string) ([]byte, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+r.controller.metrics+path, http.NoBody)
	if err != nil {
		return nil, err
	}
	c := &http.Client{Timeout: 10 * time.Second}
	defer c.CloseIdleConnections()
	resp, err := c.Do(req)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("get %s from the controller: %s", path, resp.Status)
	}
	return io.ReadAll(resp.Body)
}
