package install

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"

	"sigs.k8s.io/yaml"
)

// settings are the Helm values that affect the steps of an installation.
type settings struct {
	Mesh            struct{ Enabled bool }
	GatewayClass    struct{ Name string }
	WatchNamespaces []string
}

// plan holds the values of the next revision.
type plan struct {
	from          revision // zero before the first installation
	reused        string   // the values that the user set in that revision
	before, after settings
}

type revision struct {
	Revision int
	Status   string
}

// CheckValues returns an error if the chart rejects the values or the cluster's version.
func (c *Cluster) CheckValues(ctx context.Context) error {
	_, err := c.plan(ctx)
	return err
}

func (c *Cluster) plan(ctx context.Context) (p plan, err error) {
	defaults, err := os.ReadFile(filepath.Join(c.chart("aether"), "values.yaml"))
	if err != nil {
		return p, err
	}
	var given []byte
	if c.config.Values != "" {
		if given, err = os.ReadFile(c.config.Values); err != nil {
			return p, fmt.Errorf("VALUES: %w", err)
		}
	}
	if p.from, err = c.currentRevision(ctx); err != nil {
		return p, err
	}
	if p.from.Revision > 0 {
		p.reused, err = output(c.helm(ctx, "get", "values", release, "--revision="+strconv.Itoa(p.from.Revision), "--output=json"))
		if err != nil {
			return p, err
		}
	}
	if err := run(c.helmWithValues(ctx, p, "template", "--kube-version="+c.version)); err != nil {
		return p, fmt.Errorf("render the chart with VALUES and the release's values: %w", err)
	}
	if p.before, err = merge(string(defaults), p.reused); err != nil {
		return p, err
	}
	p.after, err = merge(string(defaults), p.reused, string(given))
	return p, err
}

func merge(layers ...string) (settings, error) {
	var s settings
	for _, layer := range layers {
		if err := yaml.Unmarshal([]byte(layer), &s); err != nil {
			return s, fmt.Errorf("parse the Helm values: %w", err)
		}
	}
	return s, nil
}

// currentRevision returns the revision that Helm upgrades from: the deployed one, or else the last.
func (c *Cluster) currentRevision(ctx context.Context) (revision, error) {
	found, err := output(c.helm(ctx, "list", "--short", "--deployed", "--failed", "--pending", "--filter=^"+release+"$"))
	if err != nil || found == "" {
		return revision{}, err
	}
	history, err := decode[[]revision](c.helm(ctx, "history", release, "--output=json"))
	if err != nil || len(history) == 0 {
		return revision{}, err
	}
	current := history[len(history)-1]
	if strings.HasPrefix(current.Status, "pending") {
		return revision{}, fmt.Errorf("release %s/%s is %s: wait for the other Helm command; if it was killed, run helm rollback, "+
			"or helm uninstall for a first installation", namespace, release, current.Status)
	}
	for _, r := range history {
		if r.Status == deployed {
			current = r
		}
	}
	return current, nil
}

// helmWithValues passes the release's values as a file, because helm template cannot reuse them.
func (c *Cluster) helmWithValues(ctx context.Context, p plan, verb string, flags ...string) *exec.Cmd {
	args := []string{verb, release, c.chart("aether"), "--values=-"}
	if c.config.Values != "" {
		args = append(args, "--values="+c.config.Values)
	}
	cmd := c.helm(ctx, append(args, flags...)...)
	cmd.Stdin = strings.NewReader(p.reused)
	return cmd
}
