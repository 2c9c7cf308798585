package cli

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"

	"github.com/spf13/cobra"

	"aether.io/aether/internal/cli/remote"
	"aether.io/aether/internal/cli/standalone"
	"aether.io/aether/internal/diagnose/analyze"
	"aether.io/aether/internal/process/inspect"
	"aether.io/aether/internal/process/statedir"
)

// target holds the flags that select a running Aether and the output format.
type target struct {
	env Environment

	state, dir                   string
	kubeconfig, context, release string
	output                       string
	qps                          float32 // limit on API requests per second; 0 selects that of client-go, and -1 none

	forBundle bool // requests to a cluster print no warnings, and read no Secrets or ConfigMaps
}

func (t *target) flags(cmd *cobra.Command) {
	t.selectFlags(cmd)
	outputFlag(cmd, &t.output, "")
}

// selectFlags registers the flags that select a standalone instance or a cluster.
func (t *target) selectFlags(cmd *cobra.Command) {
	s := cmd.Flags()
	s.StringVar(&t.dir, "dir", "", "manifest directory of the standalone instance to query (default: the only running instance, or the kubeconfig's cluster if none is running)")
	s.StringVar(&t.state, "state-dir", "", "state directory of the standalone instance to query, instead of --dir")
	t.clusterFlags(cmd, "on a cluster: ")
}

// clusterFlags registers the flags that select a cluster. Each help text starts with prefix.
func (t *target) clusterFlags(cmd *cobra.Command, prefix string) {
	s := cmd.Flags()
	s.StringVar(&t.kubeconfig, "kubeconfig", "", prefix+"path to the kubeconfig file (default: same as kubectl)")
	s.StringVar(&t.context, "context", "", prefix+"kubeconfig context to use (default: the current context)")
	s.StringVar(&t.release, "release-namespace", "", prefix+"namespace that Aether is installed in (default: "+remote.DefaultNamespace+")")
}

func outputFlag(cmd *cobra.Command, output *string, what string) {
	cmd.Flags().StringVarP(output, "output", "o", "", "output format: json"+what)
}

func checkOutput(output string) error {
	if output != "" && output != "json" {
		return fmt.Errorf("unsupported output format %q: use -o json, or omit -o for text", output)
	}
	return nil
}

// instance is a client for a running Aether, either standalone or on a cluster.
type instance struct {
	controller *inspect.Client

	dir       statedir.Dir
	settings  standalone.Settings // zero if the instance has never run
	manifests string              // value of --dir; may be empty

	cluster *remote.Installation // nil for a standalone instance
}

// dial returns a client for the selected Aether. The caller must close its controller field.
func (t *target) dial() (*instance, error) {
	if err := checkOutput(t.output); err != nil {
		return nil, err
	}
	local, onCluster := t.state != "" || t.dir != "", t.kubeconfig != "" || t.context != "" || t.release != ""
	unsupported := t.env.checkStandalone()
	switch {
	case local && onCluster:
		return nil, errors.New("--dir and --state-dir select a standalone instance and cannot be combined with --kubeconfig, --context or --release-namespace")
	case local && unsupported != nil:
		return nil, unsupported
	case onCluster || unsupported != nil:
		return t.dialCluster()
	}
	i, err := t.dialLocal()
	if errors.Is(err, errNoInstance) {
		if installation, clusterErr := t.dialCluster(); !errors.Is(clusterErr, errNoCluster) {
			return installation, clusterErr
		}
	}
	return i, err
}

func (t *target) dialLocal() (*instance, error) {
	i := &instance{manifests: t.dir}
	var err error
	switch {
	case t.state != "" && t.dir != "":
		return nil, errors.New("--state-dir and --dir cannot be combined")
	case t.state == "" && t.dir == "":
		i.dir, err = findRunningInstance(t.env)
	default:
		i.dir, err = t.env.stateDir(t.state, t.dir)
	}
	if err != nil {
		return nil, err
	}
	i.settings, err = standalone.ReadSettings(i.dir)
	if errors.Is(err, os.ErrPermission) {
		return nil, fmt.Errorf("the instance belongs to another user: %w", err)
	}
	i.controller = inspect.NewClient(i.dir.ControllerSocket())
	return i, nil
}

// errNoInstance means that no standalone instance was selected and none is running.
var errNoInstance = errors.New("no standalone instance is running")

// findRunningInstance returns the state directory of the only running standalone instance.
func findRunningInstance(env Environment) (statedir.Dir, error) {
	base, err := env.stateBase()
	if err != nil {
		return statedir.Dir{}, err
	}
	found, err := filepath.Glob(filepath.Join(base, "aether", "*", "settings.json"))
	if err != nil {
		return statedir.Dir{}, err
	}
	var dirs []statedir.Dir
	var names []string
	for _, path := range found {
		d, err := statedir.Of(filepath.Dir(path))
		if err != nil {
			continue
		}
		if s, err := standalone.ReadSettings(d); err == nil && running(s) {
			dirs, names = append(dirs, d), append(names, "\n  --dir "+s.Dir)
		}
	}
	switch len(dirs) {
	case 0:
		return statedir.Dir{}, fmt.Errorf("%w under %s, and no kubeconfig found: start an instance with \"aetherctl standalone DIR\", or pass --state-dir", errNoInstance, filepath.Join(base, "aether"))
	case 1:
		return dirs[0], nil
	}
	return statedir.Dir{}, fmt.Errorf("%d standalone instances are running; select one:%s", len(dirs), strings.Join(names, ""))
}

// running reports whether the instance's supervisor is alive. It checks the command line, because the
// PID may have been reused.
func running(s standalone.Settings) bool {
	if s.Supervisor <= 0 {
		return false
	}
	line, err := os.ReadFile(filepath.Join("/proc", strconv.Itoa(s.Supervisor), "cmdline"))
	return err == nil && bytes.Contains(line, []byte("\x00standalone\x00"))
}

// standaloneAnalysis returns the options with which an analysis agrees with a standalone instance.
func (i *instance) standaloneAnalysis() *analysis {
	return &analysis{c: analyze.Config{
		Standalone: true, Complete: true, PortOffset: uint32(i.settings.PortOffset), ReleaseNamespace: standalone.ReleaseNamespace,
		Assumed: analyze.Assumption{Disabled: true},
	}}
}

// explain turns a failure to reach the controller into an error that states the likely cause.
func (i *instance) explain(err error) error {
	if i.cluster != nil {
		return i.explainCluster(err)
	}
	if errors.Is(err, context.DeadlineExceeded) {
		return fmt.Errorf("timed out waiting for the controller, which is busy or suspended; see %s", i.dir.Log("controller"))
	}
	if !errors.Is(err, syscall.ECONNREFUSED) && !errors.Is(err, os.ErrNotExist) {
		return err
	}
	if running(i.settings) {
		return fmt.Errorf("the controller is not accepting connections and may still be starting; see %s", i.dir.Log("controller"))
	}
	return i.notRunning()
}

func (i *instance) notRunning() error {
	if i.manifests != "" {
		return fmt.Errorf("no instance is running for %s: start one with \"aetherctl standalone %s\" (checked state directory %s)", i.manifests, i.manifests, i.dir.Root())
	}
	return fmt.Errorf("no instance is running with state directory %s", i.dir.Root())
}
