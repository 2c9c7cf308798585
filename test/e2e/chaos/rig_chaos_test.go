//go:build cluster

package chaos_test

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"aether.io/aether/test/cluster"
	"aether.io/aether/test/cluster/build"
	"aether.io/aether/test/cluster/machine"
	"aether.io/aether/test/cluster/network"
	"aether.io/aether/test/cluster/release"
)

// waitTimeout limits each wait, excluding the duration of the fault itself.
const waitTimeout = 90 * time.Second

var (
	previous = flag.String("previous", "HEAD~1", "revision to upgrade from")
	keep     = flag.String("keep", "", "directory of a cluster to reuse or create, and to leave running")
)

func TestMain(m *testing.M) {
	cluster.Main()
	os.Exit(m.Run())
}

// rig gives a test or subtest access to the cluster and the Aether release.
type rig struct {
	*testing.T
	root    string
	cluster cluster.Cluster
	current release.Release // built from the working tree
	routes  *int            // number of health check routes created so far
}

// on returns a copy of the rig for a subtest.
func (r *rig) on(t *testing.T) *rig {
	s := *r
	s.T = t
	return &s
}

// newRig creates an empty cluster. No other test cluster may be running.
func newRig(t *testing.T) *rig {
	t.Helper()
	root, err := build.Root(".")
	if err != nil {
		t.Fatal(err)
	}
	cache, err := build.Cache()
	if err != nil {
		t.Fatal(err)
	}
	config := cluster.Config{Root: root, Dir: filepath.Join(t.TempDir(), "c"), Nodes: 1, Out: os.Stderr}
	if *keep != "" {
		config.Dir = *keep
	}
	c, err := cluster.In(config.Dir)
	if err != nil {
		t.Fatal(err)
	}
	if *keep == "" {
		t.Cleanup(func() {
			if err := c.Down(context.Background()); err != nil {
				t.Error(err)
			}
		})
	}
	if err := cluster.Up(t.Context(), config); err != nil {
		t.Fatal(err)
	}
	helm, err := build.Helm(root).Find(cache)
	if err != nil {
		t.Fatal(err)
	}
	probe, err := build.Tool(root, "probe")
	if err != nil {
		t.Fatal(err)
	}
	now, err := release.New(release.Config{
		Cluster: c, Root: root, Programs: filepath.Join(root, "bin"), Probe: probe, Helm: helm,
		Envoy: os.Getenv("AETHER_ENVOY"), Values: []string{filepath.Join(root, "test/e2e/chaos/testdata/values.yaml")}, Out: os.Stderr,
	})
	if err != nil {
		t.Fatal(err)
	}
	return &rig{T: t, root: root, cluster: c, current: now, routes: new(int)}
}

// previousRelease returns a release with the charts and binaries of the -previous revision.
func (r *rig) previousRelease() release.Release {
	r.Helper()
	dir, err := build.Revision(r.Context(), r.root, *previous, r.Output())
	if err != nil {
		r.Fatalf("%v (use -previous to choose another revision)", err)
	}
	old := r.current
	old.Root, old.Programs = dir, filepath.Join(dir, "bin")
	return old
}

// node returns the cluster's only node.
func (r *rig) node() machine.Machine { return r.cluster.Node(network.Node(1)) }

func (r *rig) kubectl(input string, args ...string) string {
	r.Helper()
	out, err := r.cluster.Kubectl(r.Context(), input, args...)
	if err != nil {
		r.fatal(err)
	}
	return strings.TrimSpace(out)
}

// field returns an object's field by JSONPath, or "" if the object cannot be read.
func (r *rig) field(ctx context.Context, object, namespace, path string) string {
	args := []string{"get", object, "--output=jsonpath=" + path, "--request-timeout=5s"}
	if namespace != "" {
		args = append(args, "--namespace="+namespace)
	}
	out, err := r.cluster.Kubectl(ctx, "", args...)
	if err != nil {
		return ""
	}
	return strings.TrimSpace(out)
}

// eventually polls the function until it returns nil.
func (r *rig) eventually(what string, check func(context.Context) error) {
	r.Helper()
	ctx, cancel := context.WithTimeout(r.Context(), waitTimeout)
	defer cancel()
	tick := time.NewTicker(200 * time.Millisecond)
	defer tick.Stop()
	var last error // prefers a real error to one caused by the deadline
	for {
		err := check(ctx)
		if err == nil {
			return
		}
		if ctx.Err() == nil || last == nil {
			last = err
		}
		select {
		case <-ctx.Done():
			r.fatal(fmt.Errorf("%s: timed out after %s: %w", what, waitTimeout, last))
		case <-tick.C:
		}
	}
}

// want returns an error if the strings differ.
func want(got, want string) error {
	if got != want {
		return fmt.Errorf("got %q, want %q", got, want)
	}
	return nil
}

// fatal fails the test and logs the cluster's state.
func (r *rig) fatal(err error) {
	r.Helper()
	programs, programsErr := r.node().Programs(context.WithoutCancel(r.Context()))
	var tenants strings.Builder
	for _, tenant := range []string{mainTenant, deletedTenant} {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(r.Context()), 10*time.Second)
		text, textErr := r.cluster.Kubectl(ctx, "", "get", "pods,endpointslices,httproutes,gateways", "--namespace="+tenant, "--output=wide", "--request-timeout=5s")
		cancel()
		fmt.Fprintf(&tenants, "\n--- %s: %v\n%s", tenant, textErr, text)
	}
	r.Fatalf("%v\n--- programs: %+v, %v%s%s", err, programs, programsErr, tenants.String(), r.current.State(r.Context()))
}

// get sends a GET request and returns the status code and body.
func (r *rig) get(ctx context.Context, url, host string) (int, string, error) {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, url, http.NoBody)
	if err != nil {
		return 0, "", err
	}
	req.Host, req.Close = host, true
	resp, err := http.DefaultTransport.RoundTrip(req)
	if err != nil {
		return 0, "", err
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	return resp.StatusCode, string(body), err
}

// waitForCode waits until requests for host at address return the status code.
func (r *rig) waitForCode(address, host string, code int) {
	r.Helper()
	r.eventually(fmt.Sprintf("%s at %s answers %d", host, address, code), func(ctx context.Context) error {
		got, body, err := r.get(ctx, "http://"+address+"/", host)
		if err == nil && got != code {
			err = fmt.Errorf("got status %d: %.80s", got, body)
		}
		return err
	})
}

// waitForBody waits until a pod's HTTP endpoint returns a body that contains text.
func (r *rig) waitForBody(address, path, text string) {
	r.Helper()
	r.eventually(fmt.Sprintf("%s%s contains %s", address, path, text), func(ctx context.Context) error {
		_, body, err := r.get(ctx, "http://"+address+path, "")
		if err == nil && !strings.Contains(body, text) {
			err = errors.New(body)
		}
		return err
	})
}

// waitForPositiveMetric waits until an unlabeled metric of the pod is not zero.
func (r *rig) waitForPositiveMetric(pod, metric string) {
	r.Helper()
	r.eventually(metric+" of "+pod, func(ctx context.Context) error {
		_, page, err := r.get(ctx, "http://"+pod+":8080/metrics", "")
		if err != nil {
			return err
		}
		_, rest, there := strings.Cut(page, "\n"+metric+" ")
		value, _, _ := strings.Cut(rest, "\n")
		if !there || value == "0" {
			return fmt.Errorf("got %q, want a positive value", value)
		}
		return nil
	})
}

// waitForStatusOutput waits until the output of "aetherctl status" contains text.
func (r *rig) waitForStatusOutput(text string) {
	r.Helper()
	r.eventually("aetherctl status prints "+text, func(ctx context.Context) error {
		ctx, cancel := context.WithTimeout(ctx, 20*time.Second)
		defer cancel()
		cmd := exec.CommandContext(ctx, filepath.Join(r.root, "bin/aetherctl"), "status", "--kubeconfig="+r.cluster.Kubeconfig())
		out, err := cmd.CombinedOutput()
		if !strings.Contains(string(out), text) {
			return fmt.Errorf("%w: %s", err, out)
		}
		r.Logf("aetherctl status, %v:\n%s", err, out)
		return nil
	})
}
