// Package spire installs SPIRE on the test cluster: a server, an agent on each node and the SPIFFE CSI
// driver. Use Register to give workloads an identity.
package spire

import (
	"context"
	"crypto/sha256"
	_ "embed"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	"aether.io/aether/test/cluster"
	"aether.io/aether/test/cluster/image"
)

const (
	// TrustDomain is SPIRE's trust domain.
	TrustDomain = "spire.test"
	// Namespace is the namespace of SPIRE's pods.
	Namespace = "spire"
	// Values is the Helm values file that makes Aether use SPIRE, relative to the repository root.
	Values = "test/cluster/spire/values.yaml"
	// waitTimeout limits each wait.
	waitTimeout = 2 * time.Minute
)

//go:embed files/server.yaml
var serverManifest string

//go:embed files/agent.yaml
var agentManifest string

// Config configures the installation.
type Config struct {
	Cluster cluster.Cluster
	Program string        // path of the build.SPIRE binary
	SVIDTTL time.Duration // lifetime of workload SVIDs, renewed halfway; default one hour
	Out     io.Writer     // receives progress messages
}

// SPIRE is an installation of SPIRE.
type SPIRE struct {
	Config
	image string
}

// New validates c and applies defaults. It installs nothing.
func New(c Config) (*SPIRE, error) {
	if c.SVIDTTL == 0 {
		c.SVIDTTL = time.Hour
	}
	if c.SVIDTTL < time.Second {
		return nil, fmt.Errorf("SVID lifetime %s: must be at least one second", c.SVIDTTL)
	}
	f, err := os.Open(c.Program)
	if err != nil {
		return nil, fmt.Errorf("open the SPIRE binary: %w", err)
	}
	defer f.Close()
	h := sha256.New()
	if _, err := io.Copy(h, f); err != nil {
		return nil, err
	}
	return &SPIRE{Config: c, image: "aether.test/spire:" + hex.EncodeToString(h.Sum(nil)[:6])}, nil
}

// Up installs or updates SPIRE and waits until every node has an attested agent and the CSI driver.
// Errors include diagnostics.
func (s *SPIRE) Up(ctx context.Context) error {
	timeout := "--timeout=" + waitTimeout.String()
	for _, step := range []struct {
		name string
		do   func(context.Context) error
	}{
		{"load SPIRE's image", s.load},
		{"apply SPIRE's server", s.apply(serverManifest)},
		{"wait for SPIRE's server", s.kubectl("rollout", "status", "deployment/spire-server", timeout)},
		{"wait for the trust bundle", s.published},
		{"apply SPIRE's agent", s.apply(agentManifest)},
		{"wait for SPIRE's agents", s.kubectl("rollout", "status", "daemonset/spire-agent", timeout)},
		{"wait for SPIFFE's driver", s.kubectl("rollout", "status", "daemonset/spiffe-csi-driver", timeout)},
		{"wait for CSI driver registration", s.kubectl("wait", "csinode", "--all", "--for=jsonpath={.spec.drivers[*].name}=csi.spiffe.io", timeout)},
		{"register the node alias", s.registerNodes},
	} {
		began := time.Now()
		if err := step.do(ctx); err != nil {
			return fmt.Errorf("%s: %w%s", step.name, err, s.State(ctx))
		}
		if took := time.Since(began); took > time.Second {
			fmt.Fprintf(s.Out, "%s: %.1f s\n", step.name, took.Seconds())
		}
	}
	return nil
}

// Agents starts or stops the agents and waits for the result. The CSI driver keeps running, so pods
// that use its volumes can still start.
func (s *SPIRE) Agents(ctx context.Context, run bool) error {
	selector, wait := `{"spire.test/agents": "none"}`, []string{"wait", "--for=delete", "pods", "--selector=app=spire-agent"}
	if run {
		selector, wait = "null", []string{"rollout", "status", "daemonset/spire-agent"}
	}
	patch := `{"spec": {"template": {"spec": {"nodeSelector": ` + selector + `}}}}`
	if err := s.kubectl("patch", "daemonset/spire-agent", "--type=merge", "--patch="+patch)(ctx); err != nil {
		return err
	}
	return s.kubectl(append(wait, "--timeout="+waitTimeout.String())...)(ctx)
}

// Down uninstalls SPIRE. First delete the pods that use its volumes, or they cannot terminate.
func (s *SPIRE) Down(ctx context.Context) error {
	var errs []error
	for _, manifest := range []string{agentManifest, serverManifest} {
		_, err := s.Cluster.Kubectl(ctx, s.fill(manifest), "delete", "--ignore-not-found", "--timeout="+waitTimeout.String(), "-f", "-")
		errs = append(errs, err)
	}
	return errors.Join(errs...)
}

func (s *SPIRE) load(ctx context.Context) error {
	const target = "/usr/local/bin/spire"
	return s.Cluster.ImportImage(ctx, image.Image{Name: s.image, Entrypoint: []string{target}, Files: map[string]string{target: s.Program}})
}

// fill substitutes the settings into a manifest. They also go into a pod annotation to force a
// restart, because SPIRE reads its configuration only at startup.
func (s *SPIRE) fill(manifest string) string {
	settings := TrustDomain + " " + s.SVIDTTL.String()
	return strings.NewReplacer(
		"IMAGE", s.image, "TRUST_DOMAIN", TrustDomain, "SVID_TTL", s.SVIDTTL.String(), "SETTINGS", settings, "DELEGATE", delegate().ID(),
	).Replace(manifest)
}

func (s *SPIRE) apply(manifest string) func(context.Context) error {
	return func(ctx context.Context) error {
		_, err := s.Cluster.Kubectl(ctx, s.fill(manifest), "apply", "--server-side", "--force-conflicts", "-f", "-")
		return err
	}
}

func (s *SPIRE) kubectl(args ...string) func(context.Context) error {
	return func(ctx context.Context) error {
		_, err := s.Cluster.Kubectl(ctx, "", append([]string{"--namespace=" + Namespace}, args...)...)
		return err
	}
}

// published waits until the bundle ConfigMap holds the current server's CA certificates rather than
// those of a previous server.
func (s *SPIRE) published(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, waitTimeout)
	defer cancel()
	tick := time.NewTicker(200 * time.Millisecond)
	defer tick.Stop()
	for {
		want, err := s.Bundle(ctx)
		have, err2 := s.Cluster.Kubectl(ctx, "", "--namespace="+Namespace, "get", "configmap/spire-bundle", "--output=jsonpath={.data.bundle\\.crt}")
		err = errors.Join(err, err2)
		if err == nil && strings.TrimSpace(have) == strings.TrimSpace(want) {
			return nil
		}
		select {
		case <-ctx.Done():
			return errors.Join(err, fmt.Errorf("ConfigMap spire-bundle has\n%s\nthe server has\n%s", have, want))
		case <-tick.C:
		}
	}
}

// State returns diagnostics: pods, warning Events and logs.
func (s *SPIRE) State(ctx context.Context) string {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 30*time.Second)
	defer cancel()
	var out strings.Builder
	for _, args := range [][]string{
		{"get", "pods,csinodes", "--output=wide"},
		{"get", "events", "--field-selector=type=Warning", "--output=custom-columns=OBJECT:.involvedObject.name,TIMES:.count,MESSAGE:.message"},
		{"logs", "deployment/spire-server", "--tail=20"},
		{"logs", "daemonset/spire-agent", "--tail=20"},
		{"logs", "daemonset/spiffe-csi-driver", "--all-containers", "--tail=10"},
	} {
		text, err := s.Cluster.Kubectl(ctx, "", append(args, "--namespace="+Namespace, "--request-timeout=5s")...)
		fmt.Fprintf(&out, "\n--- kubectl %s\n%s", strings.Join(args, " "), text)
		if err != nil {
			fmt.Fprintln(&out, err)
		}
	}
	return out.String()
}
