package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strconv"
	"time"

	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"

	"aether.io/aether/internal/cli/remote"
	"aether.io/aether/internal/cli/slice"
	"aether.io/aether/internal/discovery/health"
	"aether.io/aether/internal/process/inspect"
)

// errNoCluster means that no kubeconfig selects a cluster.
var errNoCluster = errors.New("no kubeconfig found")

// installation returns the cluster installation selected by the flags and the kubeconfig.
func (t *target) installation() (*remote.Installation, error) {
	config, err := t.remoteConfig()
	if err != nil {
		return nil, err
	}
	return remote.New(config)
}

func (t *target) remoteConfig() (remote.Config, error) {
	config, current, err := t.client()
	if err != nil {
		return remote.Config{}, err
	}
	if t.forBundle {
		config.WarningHandler = rest.NoWarnings{}
	}
	return remote.Config{Client: config, Namespace: t.release, Context: current, WithoutCredentials: t.forBundle}, nil
}

// loader reads the kubeconfig as kubectl does. Inside a pod, it falls back to the pod's ServiceAccount.
func (t *target) loader() clientcmd.ClientConfig {
	rules := clientcmd.NewDefaultClientConfigLoadingRules()
	rules.ExplicitPath = t.kubeconfig
	return clientcmd.NewNonInteractiveDeferredLoadingClientConfig(rules, &clientcmd.ConfigOverrides{CurrentContext: t.context})
}

// client returns the client configuration and the name of the selected context.
func (t *target) client() (config *rest.Config, current string, err error) {
	loader := t.loader()
	config, err = loader.ClientConfig()
	if clientcmd.IsEmptyConfig(err) {
		return nil, "", fmt.Errorf("%w: pass --kubeconfig or set KUBECONFIG", errNoCluster)
	}
	if err != nil {
		return nil, "", fmt.Errorf("kubeconfig: %w", err)
	}
	config.QPS, config.Burst = t.qps, 2*int(t.qps)
	current = t.context
	if raw, err := loader.RawConfig(); err == nil && current == "" {
		current = raw.CurrentContext
	}
	return config, current, nil
}

func (t *target) dialCluster() (*instance, error) {
	installation, err := t.installation()
	if err != nil {
		return nil, err
	}
	return &instance{cluster: installation, controller: installation.LeaderClient()}, nil
}

// explainCluster adds the controller's location to a timeout error.
func (i *instance) explainCluster(err error) error {
	if errors.Is(err, context.DeadlineExceeded) && !errors.Is(err, remote.ErrUnreachable) {
		return fmt.Errorf("timed out waiting for the controller in %s: %w", i.cluster.Location(), err)
	}
	return err
}

// listPods concatenates the pods of several components.
func listPods(ctx context.Context, components ...func(context.Context) ([]remote.Pod, error)) ([]remote.Pod, error) {
	var out []remote.Pod
	for _, list := range components {
		pods, err := list(ctx)
		if err != nil {
			return nil, err
		}
		out = append(out, pods...)
	}
	return out, nil
}

// pods returns the installation's pods as rows for "get processes".
func (i *instance) pods(ctx context.Context) ([]process, error) {
	pods, err := listPods(ctx, i.cluster.Controllers, i.cluster.Proxies, i.cluster.Registrars, i.cluster.Agents)
	if err != nil {
		return nil, err
	}
	out := []process{}
	for _, p := range pods {
		log := fmt.Sprintf("kubectl logs --namespace %s %s", p.Namespace, p.Name)
		if p.Container != "" {
			log += " --container " + p.Container
		}
		out = append(out, process{Name: p.Name, Running: p.Ready, Log: log})
	}
	return out, nil
}

// proxyState is the health that a proxy reports when queried directly.
type proxyState struct {
	pod   remote.Pod
	state health.State
	err   error // why the query failed
}

// parallelQueries limits the number of open tunnels. A cluster has one agent for each node.
const parallelQueries = 16

// queryProxies queries each proxy and agent directly. It is the fallback when no controller is available.
func (i *instance) queryProxies(ctx context.Context) ([]proxyState, error) {
	pods, err := listPods(ctx, i.cluster.Proxies, i.cluster.Agents)
	if err != nil {
		return nil, err
	}
	return slice.ParallelMap(pods, parallelQueries, func(p remote.Pod) proxyState {
		c := i.cluster.PodClient(p)
		defer c.Close()
		s := proxyState{pod: p}
		s.err = c.Get(ctx, inspect.ReadyPath, &s.state)
		return s
	}), nil
}

// printProxyStates prints a table of proxy health, with durations measured up to now.
func printProxyStates(w io.Writer, list []proxyState, now time.Time) error {
	t := newTable(w, "PROXY", "POD", "RESTARTS", "STATE", "REASON", "FOR", "VERSION")
	for _, p := range list {
		state, since := p.state.State, ""
		if p.err != nil {
			state = "unknown"
		}
		if !p.state.Since.IsZero() {
			since = now.Sub(p.state.Since).Round(time.Second).String()
		}
		row(t, p.pod.Name, p.pod.State, strconv.Itoa(p.pod.Restarts), state, p.state.Reason, since, short(p.state.Version))
	}
	if err := t.Flush(); err != nil {
		return err
	}
	for _, p := range list {
		if p.err != nil {
			fmt.Fprintf(w, "\n%s: %v\n", p.pod.Name, p.err)
		}
	}
	return nil
}

// withoutController prints the proxies' own view of their health after a controller query failed. The
// returned error always includes that failure.
func (i *instance) withoutController(ctx context.Context, w io.Writer, why error) error {
	if i.cluster == nil || errors.Is(why, remote.ErrUnreachable) {
		return why
	}
	states, err := i.queryProxies(ctx)
	switch {
	case err != nil && err.Error() == why.Error(): // report a missing permission only once
		return why
	case err != nil || len(states) == 0:
		return errors.Join(why, err)
	}
	fmt.Fprintln(w, "No controller is available. State reported by the proxies:")
	return errors.Join(why, printProxyStates(w, states, time.Now()))
}
