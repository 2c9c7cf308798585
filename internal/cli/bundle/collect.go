package bundle

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"
	"sync"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"aether.io/aether/internal/cli/instance"
	"aether.io/aether/internal/cli/load"
	"aether.io/aether/internal/diagnose/analyze"
	"aether.io/aether/internal/process/inspect"
	"aether.io/aether/internal/process/version"
)

// Limits bounds the work of [Collect]. There are no defaults.
type Limits struct {
	Bytes    int           // size of a page of the controller
	Pods     int           // number of pods whose logs and metrics are collected
	LogLines int           // number of recent lines of each log
	Timeout  time.Duration // parts that need longer are listed as missing
}

// Collect returns the state of an instance, which should be selected with [instance.Selector.ForBundle]. A part that
// cannot be read is listed as missing. Collect fails only if there is nothing to inspect, or if ctx is canceled.
func Collect(ctx context.Context, i *instance.Instance, limits Limits) (*Archive, error) {
	c := &collector{limits: limits, instance: i, archive: New()}
	if err := c.run(ctx); err != nil {
		return nil, err
	}
	return c.archive, nil
}

// collector fills an archive. Its parts are collected concurrently, so that one that hangs costs no other.
type collector struct {
	limits   Limits
	instance *instance.Instance
	archive  *Archive

	tasks sync.WaitGroup
}

// versions is the content of versions.json. The versions of proxies and pods are in their own parts.
type versions struct {
	Aetherctl  version.Build `json:"aetherctl"`
	Mode       string        `json:"mode"`
	Kubernetes string        `json:"kubernetes,omitempty"`
}

func (c *collector) run(ctx context.Context) error {
	limited, cancel := context.WithTimeoutCause(ctx, c.limits.Timeout, fmt.Errorf("timed out after %s; raise --timeout", c.limits.Timeout))
	defer cancel()
	start := c.startStandalone
	if c.instance.Cluster != nil {
		start = c.startCluster
	}
	if err := start(limited); err != nil {
		return err
	}
	c.startController(limited)
	c.tasks.Wait()
	return ctx.Err()
}

// abandonAfter is how long a task may outlast its context. Reading a file cannot be canceled.
const abandonAfter = time.Second

// start collects a part in the background, and records its failure.
func (c *collector) start(ctx context.Context, name string, collect func(name string) error) {
	c.tasks.Go(func() {
		done := make(chan error, 1)
		go func() { done <- collect(name) }()
		var err error
		select {
		case err = <-done:
		case <-ctx.Done():
			select {
			case err = <-done:
			case <-time.After(abandonAfter):
				err = ctx.Err()
			}
		}
		c.note(ctx, name, err)
	})
}

// note records err, unless it is nil, as the reason why a part is missing.
func (c *collector) note(ctx context.Context, name string, err error) {
	switch status, isStatus := errors.AsType[*apierrors.StatusError](err); {
	case err == nil:
	case ctx.Err() != nil:
		c.archive.Omit(name, context.Cause(ctx).Error())
	case isStatus && apierrors.IsForbidden(status): // the rest names the permission, and is the same for all pods
		c.archive.Omit(name, strings.TrimSuffix(err.Error(), ": "+status.Error()))
	default:
		c.archive.Omit(name, err.Error())
	}
}

// report collects a value in the background. Each warning marks the part as incomplete.
func (c *collector) report(ctx context.Context, name string, get func() (value any, warnings []string, err error)) {
	c.start(ctx, name, func(name string) error {
		v, warnings, err := get()
		if err != nil {
			return err
		}
		for _, text := range warnings {
			c.archive.Omit(name, text)
		}
		return c.archive.AddReport(name, v)
	})
}

// explain is like [instance.Instance.Explain], and accepts nil.
func (c *collector) explain(err error) error {
	if err == nil {
		return nil
	}
	if i := c.instance; i.Cluster == nil && !i.Running() {
		return errors.New("the instance is not running")
	}
	return c.instance.Explain(err)
}

// startController collects the parts that need a controller.
func (c *collector) startController(ctx context.Context) {
	i := c.instance
	c.start(ctx, "status.txt", func(name string) error {
		f, err := i.Findings(ctx)
		if err != nil {
			c.note(ctx, "statuses.json", c.explain(err))
			c.note(ctx, "problems.json", c.explain(err))
			return c.explain(err)
		}
		f = f.WithIngressNotes()
		var text strings.Builder
		err = f.Print(&text, instance.Query{})
		c.archive.AddText(name, text.String())
		return errors.Join(err, c.archive.AddReport("statuses.json", f.WithWarnings()), c.archive.AddReport("problems.json", append([]string{}, f.ProblemLines()...)))
	})
	c.report(ctx, "proxies.json", func() (any, []string, error) {
		list, warnings, err := i.Proxies(ctx)
		return list, warnings, c.explain(err)
	})
	c.report(ctx, "resources.json", func() (any, []string, error) {
		list, err := i.Resources(ctx)
		for _, r := range list {
			c.archive.Allow(r.Name) // Envoy's messages quote these names
		}
		return list, nil, c.explain(err)
	})
	c.report(ctx, "identity.json", func() (any, []string, error) {
		identity, warnings, err := i.Identity(ctx)
		return identity, warnings, c.explain(err)
	})
	if i.Cluster != nil {
		c.report(ctx, "replicas.json", func() (any, []string, error) {
			list, err := i.Replicas(ctx)
			return list, nil, c.explain(err)
		})
	}
	c.report(ctx, "ca.json", func() (any, []string, error) {
		page, err := c.page(ctx, i.Controller, inspect.CAPath)
		return page, nil, err
	})
	c.start(ctx, "config.json", func(name string) error {
		page, err := c.page(ctx, i.Controller, inspect.ConfigPath)
		if err != nil {
			return err
		}
		return c.archive.AddObjects(name, page) // it embeds the specs of MeshConfigs
	})
}

func (c *collector) page(ctx context.Context, from *inspect.Client, path string) (page json.RawMessage, err error) {
	err = from.GetAtMost(ctx, path, int64(c.limits.Bytes), &page)
	return page, c.explain(err)
}

// maxProcessPage limits a page of one process. Any user who can create pods can give one a dedicated proxy's labels.
const maxProcessPage = 4 << 20

// process collects the metrics of a process into a directory, and its health if it has such a page.
func (c *collector) process(ctx context.Context, dir string, from *inspect.Client, hasHealth bool) {
	if hasHealth {
		var state json.RawMessage
		err := c.explainProcess(from.GetAtMost(ctx, inspect.ReadyPath, maxProcessPage, &state))
		if err == nil {
			err = c.archive.AddReport(dir+"/health.json", state)
		}
		c.note(ctx, dir+"/health.json", err)
	}
	name := dir + "/metrics.txt"
	page, err := from.GetText(ctx, inspect.MetricsPath, maxProcessPage)
	if err != nil {
		c.note(ctx, name, c.explainProcess(err))
		return
	}
	text := string(page)
	if len(text) == maxProcessPage {
		text = text[:strings.LastIndexByte(text, '\n')+1]
		c.archive.Omit(name, fmt.Sprintf("size limit: has only the first %d MiB", maxProcessPage>>20))
	}
	c.archive.AddMetrics(name, text)
}

// explainProcess is like explain, for a process that need not be the controller.
func (c *collector) explainProcess(err error) error {
	if c.instance.Cluster == nil && !c.instance.Running() {
		return c.explain(err)
	}
	return err
}

// log collects the end of a log.
func (c *collector) log(name string, r io.Reader, p Program) error {
	lines, err := Tail(r, p, c.limits.LogLines)
	c.archive.AddLog(name, lines)
	return err
}

// analyze collects the findings about the objects of the instance.
func (c *collector) analyze(ctx context.Context) {
	c.report(ctx, "analysis.json", func() (any, []string, error) {
		in, err := load.Instance(ctx, c.instance, load.Options{})
		if err != nil {
			return nil, nil, err
		}
		result, err := analyze.Translate(in.Config, in.Documents)
		if err != nil {
			return nil, nil, err
		}
		return append(append([]analyze.Finding{}, result.Findings...), result.Verdicts...), in.Warnings, nil
	})
}
