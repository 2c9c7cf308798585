package instance

import (
	"context"
	"fmt"
	"os"
	"strconv"
	"strings"
	"syscall"

	"aether.io/aether/internal/cli/parallel"
	"aether.io/aether/internal/cli/remote"
	"aether.io/aether/internal/discovery/health"
	"aether.io/aether/internal/process/inspect"
)

// Process is a process of a standalone instance, or a pod of a cluster installation.
type Process struct {
	Name    string `json:"name"`
	PID     int    `json:"pid,omitempty"`
	Running bool   `json:"running"`
	Log     string `json:"log,omitempty"` // log file path, or the kubectl command that shows the log
}

// Processes lists the pods of a cluster installation, or the processes of a standalone instance, which must be running.
func (i *Instance) Processes(ctx context.Context) ([]Process, error) {
	if i.Cluster != nil {
		return i.pods(ctx)
	}
	if !i.Running() {
		return nil, i.NotRunning()
	}
	return i.LocalProcesses(), nil
}

// LocalProcesses lists the supervisor of a standalone instance and its children, whether or not they are running.
func (i *Instance) LocalProcesses() []Process {
	out := []Process{{Name: "aetherctl", PID: i.Settings.Supervisor, Running: i.Running()}}
	for _, name := range []string{"controller", "proxy", "envoy"} {
		p := Process{Name: name, Log: i.State.Log(name)}
		if text, err := os.ReadFile(i.State.PIDFile(name)); err == nil {
			p.PID, _ = strconv.Atoi(strings.TrimSpace(string(text))) // an invalid PID becomes 0, shown as not running
			p.Running = p.PID > 0 && processExists(p.PID)
		}
		out = append(out, p)
	}
	return out
}

func processExists(pid int) bool {
	p, err := os.FindProcess(pid)
	if err != nil {
		return false
	}
	defer func() { _ = p.Release() }()
	return p.Signal(syscall.Signal(0)) == nil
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
func (i *Instance) pods(ctx context.Context) ([]Process, error) {
	pods, err := listPods(ctx, i.Cluster.Controllers, i.Cluster.Proxies, i.Cluster.Registrars, i.Cluster.Agents)
	if err != nil {
		return nil, err
	}
	out := []Process{}
	for _, p := range pods {
		log := fmt.Sprintf("kubectl logs --namespace %s %s", p.Namespace, p.Name)
		if p.Container != "" {
			log += " --container " + p.Container
		}
		out = append(out, Process{Name: p.Name, Running: p.Ready, Log: log})
	}
	return out, nil
}

// ProxyState is the health that a proxy reports when queried directly.
type ProxyState struct {
	Pod   remote.Pod
	State health.State
	Err   error // why the query failed
}

// QueryProxies queries each proxy and agent directly. It is the fallback when no controller is available.
func (i *Instance) QueryProxies(ctx context.Context) ([]ProxyState, error) {
	pods, err := listPods(ctx, i.Cluster.Proxies, i.Cluster.Agents)
	if err != nil {
		return nil, err
	}
	return parallel.Map(pods, ParallelReads, func(p remote.Pod) ProxyState {
		c := i.Cluster.PodClient(p)
		defer c.Close()
		s := ProxyState{Pod: p}
		s.Err = c.Get(ctx, inspect.ReadyPath, &s.State)
		return s
	}), nil
}
