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
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"aether.io/aether/test/cluster"
	"aether.io/aether/test/cluster/build"
	"aether.io/aether/test/cluster/machine"
	"aether.io/aether/test/cluster/network"
	"aether.io/aether/test/cluster/release"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/wait"
)

// waitTimeout limits each wait, excluding the duration of the fault itself.
const waitTimeout = 90 * time.Second

var (
	previous = flag.String("previous", "HEAD~1", "revision to upgrade from")
	only     = flag.String("scenarios", "", "regular expression that selects scenarios by name")
	skipped  = flag.String("skip-scenarios", "", "regular expression that excludes scenarios by name")
	keep     = flag.Bool("keep", false, "leave the cluster running in .build/cluster")
)

func TestMain(m *testing.M) {
	cluster.Main()
	os.Exit(m.Run())
}

// rig gives a test or subtest access to the cluster and the Aether release.
type rig struct {
	*testing.T
	*state
	current release.Release // built from the working tree
	load    *load           // the scenario's traffic
}

// state is shared by all scenarios.
type state struct {
	installed *settings // nil unless all pods run the working tree
	meshed    bool      // the meshed applications exist
	routes    int       // number of health check routes created so far
	joiners   int       // number of applications that have joined during rotations
}

// on returns a copy of the rig for a subtest.
func (r *rig) on(t *testing.T) *rig {
	s := *r
	s.T = t
	return &s
}

// newRig starts a cluster with two nodes. It reuses a cluster that -keep has left running.
func newRig(t *testing.T) *rig {
	t.Helper()
	r := &rig{T: t, state: &state{}}
	root, err := build.Root(".")
	must.NoError(r, err)
	cache, err := build.Cache()
	must.NoError(r, err)
	config := cluster.Config{Root: root, Dir: cluster.DefaultDir(root), Nodes: 2, KubeletSync: kubeletSync, Out: os.Stderr}
	c, err := cluster.In(config.Dir)
	must.NoError(r, err)
	if !*keep {
		t.Cleanup(func() { must.NoError(r, c.Down(context.Background())) })
	}
	must.NoError(r, cluster.Up(t.Context(), config))
	helm, err := build.Helm(root).Find(cache)
	must.NoError(r, err)
	probe, err := build.Tool(root, "probe")
	must.NoError(r, err)
	r.current, err = release.New(release.Config{
		Cluster: c, Root: root, Programs: filepath.Join(root, "bin"), Probe: probe, Helm: helm, Mesh: true,
		Envoy: os.Getenv("AETHER_ENVOY"), Values: []string{filepath.Join(root, "test/e2e/chaos/testdata/values.yaml")}, Out: os.Stderr,
	})
	must.NoError(r, err)
	return r
}

// node returns the node that runs the control plane.
func (r *rig) node() machine.Machine { return r.current.Cluster.Node(network.Node(1)) }

func (r *rig) kubectl(input string, args ...string) string {
	r.Helper()
	out, err := r.current.Cluster.Kubectl(r.Context(), input, args...)
	must.NoError(r, err)
	return strings.TrimSpace(out)
}

// undo runs kubectl if the scenario fails, so that the later scenarios can still pass.
func (r *rig) undo(args ...string) {
	r.Cleanup(func() {
		if !r.Failed() {
			return
		}
		if _, err := r.current.Cluster.Kubectl(context.Background(), "", append(args, "--request-timeout=10s")...); err != nil {
			r.Log(err)
		}
	})
}

// timestamp returns the current time in the format of the traffic's failures.
func timestamp() string { return time.Now().UTC().Format("15:04:05.000") }

// field returns an object's field by JSONPath, or "" if the object cannot be read.
func (r *rig) field(ctx context.Context, object, namespace, path string) string {
	args := []string{"get", object, "--output=jsonpath=" + path, "--request-timeout=5s"}
	if namespace != "" {
		args = append(args, "--namespace="+namespace)
	}
	out, err := r.current.Cluster.Kubectl(ctx, "", args...)
	if err != nil {
		return ""
	}
	return strings.TrimSpace(out)
}

// eventually polls the function until it returns nil.
func (r *rig) eventually(what string, check func(context.Context) error) {
	r.Helper()
	wait.ForContext(r, what, check, wait.Timeout(waitTimeout), wait.Dump(timestamp))
}

// want returns an error if the strings differ.
func want(got, want string) error {
	if got != want {
		return fmt.Errorf("got %q, want %q", got, want)
	}
	return nil
}

// logStateIfFailed logs the cluster's state if the test has failed.
func (r *rig) logStateIfFailed() {
	if !r.Failed() {
		return
	}
	programs, programsErr := r.node().Programs(context.WithoutCancel(r.Context()))
	var tenants strings.Builder
	for _, tenant := range []string{mainTenant, meshTenant, deletedTenant} {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(r.Context()), 10*time.Second)
		text, textErr := r.current.Cluster.Kubectl(ctx, "", "get", "pods,endpointslices,httproutes,gateways", "--namespace="+tenant, "--output=wide", "--request-timeout=5s")
		cancel()
		fmt.Fprintf(&tenants, "\n--- %s: %v\n%s", tenant, textErr, text)
	}
	r.Logf("\n--- programs: %+v, %v%s%s", programs, programsErr, tenants.String(), r.current.State(r.Context()))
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

// metric returns the value of a pod's metric. The name includes any labels.
func (r *rig) metric(ctx context.Context, pod, name string) (float64, error) {
	_, page, err := r.get(ctx, "http://"+pod+":8080/metrics", "")
	if err != nil {
		return 0, err
	}
	_, rest, found := strings.Cut(page, "\n"+name+" ")
	if !found {
		return 0, fmt.Errorf("pod %s has no metric %s", pod, name)
	}
	value, _, _ := strings.Cut(rest, "\n")
	return strconv.ParseFloat(value, 64)
}

// waitForMetricAbove waits until an unlabeled metric of a pod exceeds limit.
func (r *rig) waitForMetricAbove(pod, name string, limit float64) {
	r.Helper()
	r.eventually(name+" of "+pod, func(ctx context.Context) error {
		value, err := r.metric(ctx, pod, name)
		if err == nil && value <= limit {
			err = fmt.Errorf("got %v, want more than %v", value, limit)
		}
		return err
	})
}

// waitForStatusOutput waits until the output of "aetherctl status" contains text.
func (r *rig) waitForStatusOutput(text string) {
	r.Helper()
	r.eventually("aetherctl status prints "+text, func(ctx context.Context) error {
		ctx, cancel := context.WithTimeout(ctx, 20*time.Second)
		defer cancel()
		out, err := r.mesh().AetherctlCommand(ctx, "status").CombinedOutput()
		if !strings.Contains(string(out), text) {
			return fmt.Errorf("%w: %s", err, out)
		}
		r.Logf("aetherctl status, %v:\n%s", err, out)
		return nil
	})
}
