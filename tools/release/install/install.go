package install

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/util/version"
)

const (
	namespace  = "aether-system"
	release    = "aether"
	crdRelease = "aether-crds"
	deployed   = "deployed" // the status of a Helm revision that succeeded
	oldestHelm = "3.14"
	privileged = "pod-security.kubernetes.io/enforce=privileged"
)

// Build holds the paths of a build's outputs.
type Build struct {
	Images    string // Helm values that select the images
	Aetherctl string
}

// Install adds the missing Gateway API CRDs, installs or upgrades both charts, and runs "aetherctl check".
func (c *Cluster) Install(ctx context.Context, b Build) error {
	p, err := c.plan(ctx) // the release may have changed during the build
	if err != nil {
		return err
	}
	if err := c.prepare(ctx, p); err != nil {
		return err
	}
	if p.from.Status != deployed || p.after.Mesh.Enabled && !p.before.Mesh.Enabled {
		report, err := c.check(ctx, b, "--pre", "--mesh="+strconv.FormatBool(p.after.Mesh.Enabled),
			"--gateway-class="+p.after.GatewayClass.Name, "--watch-namespaces="+strings.Join(p.after.WatchNamespaces, ","))
		fmt.Fprintf(c.config.Out, "running aetherctl check --pre\n%s\n", report)
		if err != nil {
			return err
		}
	}
	if err := c.rollOut(ctx, p, b); err != nil {
		report, cause := c.check(ctx, b) // Helm reports only a timeout
		fmt.Fprintln(c.config.Out, report)
		return errors.Join(err, cause)
	}
	fmt.Fprintln(c.config.Out, "running aetherctl check")
	report, err := c.awaitCheck(ctx, b)
	fmt.Fprintln(c.config.Out, report)
	return err
}

// prepare provides the CRDs and the namespace.
func (c *Cluster) prepare(ctx context.Context, p plan) error {
	if err := c.addGatewayAPI(ctx); err != nil {
		return err
	}
	fmt.Fprintf(c.config.Out, "applying release %s in namespace %s\n", crdRelease, namespace)
	err := run(c.helm(ctx, "upgrade", crdRelease, c.chart("crds"), "--install", "--create-namespace", "--wait", c.timeoutFlag()))
	if err != nil || !p.after.Mesh.Enabled {
		return err
	}
	fmt.Fprintf(c.config.Out, "labeling namespace %s with %s for the mesh's agents\n", namespace, privileged)
	return run(c.kubectl(ctx, "label", "namespace", namespace, "--overwrite", privileged))
}

func (c *Cluster) rollOut(ctx context.Context, p plan, b Build) error {
	if p.from.Revision > 0 {
		fmt.Fprintf(c.config.Out, "keeping the values that were set in revision %d\n", p.from.Revision)
	}
	fmt.Fprintf(c.config.Out, "applying release %s, and waiting up to %s for its pods\n", release, c.config.Timeout)
	err := run(c.helmWithValues(ctx, p, "upgrade", "--values="+b.Images, "--install", "--reset-values", "--wait", c.timeoutFlag()))
	if err != nil {
		return err
	}
	// Helm 3 stops waiting while up to maxUnavailable pods are not Ready.
	const selector = "--selector=app.kubernetes.io/managed-by=Helm,app.kubernetes.io/instance=" + release
	return run(c.kubectl(ctx, "rollout", "status", "deployments,daemonsets", selector, c.timeoutFlag()))
}

// awaitCheck repeats a failed check for up to a minute. After the rollout, proxies still reconnect, and the
// controller replaces the dedicated proxies.
func (c *Cluster) awaitCheck(ctx context.Context, b Build) (string, error) {
	retry, cancel := context.WithTimeout(ctx, min(time.Minute, c.config.Timeout))
	defer cancel()
	for {
		report, err := c.check(ctx, b)
		if err == nil {
			return report, nil
		}
		select {
		case <-retry.Done():
			return report, err
		case <-time.After(5 * time.Second):
		}
	}
}

func (c *Cluster) check(ctx context.Context, b Build, flags ...string) (string, error) {
	args := []string{"check", "--context=" + c.context, "--release-namespace=" + namespace}
	return output(command(ctx, b.Aetherctl, append(args, flags...)...))
}

func (c *Cluster) checkHelm(ctx context.Context) error {
	text, err := output(c.helm(ctx, "version", "--short"))
	if err != nil {
		return err
	}
	found, err := version.ParseGeneric(text)
	if err != nil || found.LessThan(version.MustParseGeneric(oldestHelm)) {
		return fmt.Errorf("helm has the version %q: install Helm %s or newer", text, oldestHelm)
	}
	return nil
}

func (c *Cluster) chart(name string) string { return filepath.Join(c.config.Root, "charts", name) }

func (c *Cluster) timeoutFlag() string { return "--timeout=" + c.config.Timeout.String() }
