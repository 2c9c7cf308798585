package instance

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"

	"aether.io/aether/internal/cli/remote"
	"aether.io/aether/internal/cli/standalone"
	"aether.io/aether/internal/process/inspect"
	"aether.io/aether/internal/process/statedir"
)

// defaultQPS lets a command list a large cluster in seconds. With client-go's 5, one list of each kind already takes 2s.
const defaultQPS = 50

// Selector selects a running Aether. Its first fields hold the flags of the same names, and any may be empty.
type Selector struct {
	Dir, StateDir                         string // select a standalone instance
	Kubeconfig, Context, ReleaseNamespace string // select a cluster

	StateHome    string // base of the default state directories
	NoStandalone error  // why this machine cannot run standalone mode; nil if it can

	QPS       float32 // limit on API requests per second; 0 selects 50, and -1 none
	ForBundle bool    // requests to a cluster print no warnings, and read no Secrets or ConfigMaps
}

// Dial returns a client for the selected Aether, without contacting it. If no field selects one, Dial takes the only
// running standalone instance, or else the kubeconfig's cluster. The caller must close the result.
func (s Selector) Dial() (*Instance, error) {
	local, onCluster := s.StateDir != "" || s.Dir != "", s.Kubeconfig != "" || s.Context != "" || s.ReleaseNamespace != ""
	switch {
	case local && onCluster:
		return nil, errors.New("--dir and --state-dir select a standalone instance and cannot be combined with --kubeconfig, --context or --release-namespace")
	case local && s.NoStandalone != nil:
		return nil, s.NoStandalone
	case onCluster || s.NoStandalone != nil:
		return s.DialCluster()
	}
	i, err := s.dialLocal()
	if errors.Is(err, ErrNoInstance) {
		if installation, clusterErr := s.DialCluster(); !errors.Is(clusterErr, ErrNoCluster) {
			return installation, clusterErr
		}
	}
	return i, err
}

func (s Selector) dialLocal() (*Instance, error) {
	i := &Instance{Manifests: s.Dir}
	var err error
	switch {
	case s.StateDir != "" && s.Dir != "":
		return nil, errors.New("--state-dir and --dir cannot be combined")
	case s.StateDir == "" && s.Dir == "":
		i.State, err = findRunningInstance(s.StateHome)
	default:
		i.State, err = StateDir(s.StateHome, s.StateDir, s.Dir)
	}
	if err != nil {
		return nil, err
	}
	i.Settings, err = standalone.ReadSettings(i.State)
	if errors.Is(err, os.ErrPermission) {
		return nil, fmt.Errorf("the instance belongs to another user: %w", err)
	}
	i.Controller = inspect.NewClient(i.State.ControllerSocket())
	return i, nil
}

// ErrNoInstance means that no standalone instance was selected and none is running.
var ErrNoInstance = errors.New("no standalone instance is running")

// findRunningInstance returns the state directory of the only running standalone instance.
func findRunningInstance(home string) (statedir.Dir, error) {
	base, err := stateBase(home)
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
		return statedir.Dir{}, fmt.Errorf("%w under %s, and no kubeconfig found: start an instance with \"aetherctl standalone DIR\", or pass --state-dir", ErrNoInstance, filepath.Join(base, "aether"))
	case 1:
		return dirs[0], nil
	}
	return statedir.Dir{}, fmt.Errorf("%d standalone instances are running; select one:%s", len(dirs), strings.Join(names, ""))
}

// StateDir returns the explicit state directory if there is one, or else the default for the
// manifest directory.
func StateDir(home, explicit, manifests string) (statedir.Dir, error) {
	if explicit != "" {
		return statedir.Of(explicit)
	}
	base, err := stateBase(home)
	if err != nil {
		return statedir.Dir{}, err
	}
	return statedir.For(base, manifests)
}

func stateBase(home string) (string, error) {
	if home == "" {
		return "", errors.New("no default state directory: set HOME or XDG_STATE_HOME, or pass --state-dir")
	}
	return home, nil
}

// ErrNoCluster means that no kubeconfig selects a cluster.
var ErrNoCluster = errors.New("no kubeconfig found")

// DialCluster is like Dial, but ignores standalone instances.
func (s Selector) DialCluster() (*Instance, error) {
	config, err := s.remoteConfig()
	if err != nil {
		return nil, err
	}
	installation, err := remote.New(config)
	if err != nil {
		return nil, err
	}
	return &Instance{Cluster: installation, Remote: config, Controller: installation.LeaderClient()}, nil
}

// Installation returns the cluster installation selected by the flags and the kubeconfig.
func (s Selector) Installation() (*remote.Installation, error) {
	config, err := s.remoteConfig()
	if err != nil {
		return nil, err
	}
	return remote.New(config)
}

func (s Selector) remoteConfig() (remote.Config, error) {
	config, current, err := s.Client()
	if err != nil {
		return remote.Config{}, err
	}
	if s.ForBundle {
		config.WarningHandler = rest.NoWarnings{}
	}
	return remote.Config{Client: config, Namespace: s.ReleaseNamespace, Context: current, WithoutCredentials: s.ForBundle}, nil
}

// ClientConfig reads the kubeconfig as kubectl does. Inside a pod, it falls back to the pod's ServiceAccount.
func (s Selector) ClientConfig() clientcmd.ClientConfig {
	rules := clientcmd.NewDefaultClientConfigLoadingRules()
	rules.ExplicitPath = s.Kubeconfig
	return clientcmd.NewNonInteractiveDeferredLoadingClientConfig(rules, &clientcmd.ConfigOverrides{CurrentContext: s.Context})
}

// Client returns the client configuration and the name of the selected context.
func (s Selector) Client() (config *rest.Config, current string, err error) {
	loader := s.ClientConfig()
	config, err = loader.ClientConfig()
	if clientcmd.IsEmptyConfig(err) {
		return nil, "", fmt.Errorf("%w: pass --kubeconfig or set KUBECONFIG", ErrNoCluster)
	}
	if err != nil {
		return nil, "", fmt.Errorf("kubeconfig: %w", err)
	}
	config.QPS = cmp.Or(s.QPS, defaultQPS)
	config.Burst = 2 * int(config.QPS)
	current = s.Context
	if raw, err := loader.RawConfig(); err == nil && current == "" {
		current = raw.CurrentContext
	}
	return config, current, nil
}
