package standalone

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"sync"
	"time"

	"aether.io/aether/internal/cli/standalone/progress"
	"aether.io/aether/internal/identity/attest"
	"aether.io/aether/internal/identity/svid"
	"aether.io/aether/internal/process/atomicfile"
	"aether.io/aether/internal/process/child"
	"aether.io/aether/internal/process/otlpflag"
	"aether.io/aether/internal/process/run"
	"aether.io/aether/internal/process/statedir"
)

// The identity of the instance's single shared proxy.
const (
	ReleaseNamespace = "aether-system"
	TrustDomain      = "cluster.local"
	ProxyName        = "standalone-proxy"
	nodeName         = "standalone"
)

// healthy is how long a process must run before its restart backoff is reset.
const healthy = 10 * time.Second

// Settings describes a running instance. Other commands read it from the state directory.
type Settings struct {
	Dir             string    `json:"dir"`
	Bind            string    `json:"bind"`
	PortOffset      int       `json:"portOffset"`
	Supervisor      int       `json:"supervisor"` // PID of aetherctl
	StreamAddr      string    `json:"streamAddr"`
	BootstrapAddr   string    `json:"bootstrapAddr"`
	Started         time.Time `json:"started"`
	ControllerFlags []string  `json:"controllerFlags,omitempty"`
}

// Run runs the instance until ctx is done, then drains and stops it. It returns nil
// after an orderly stop.
func (in *Instance) Run(ctx context.Context) error {
	release, err := in.c.State.Open()
	if errors.Is(err, statedir.ErrInUse) {
		return in.inUse(err)
	}
	if err != nil {
		return err
	}
	defer release()
	n := in.newPrinter()
	printerDone := make(chan struct{})
	printerCtx, stopPrinter := context.WithCancel(context.WithoutCancel(ctx)) // keep printing during shutdown
	go func() {
		defer close(printerDone)
		n.Run(printerCtx)
	}()
	defer func() { stopPrinter(); <-printerDone }()
	n.Printf("start", "starting with manifests in %s; state in %s", in.c.Dir, in.c.State.Root())
	// Remove the ready file that a killed instance may have left. Leave its other files until they are
	// replaced, because the disk may be too full to write new ones.
	_ = os.Remove(in.c.State.Ready())
	defer func() { _ = os.Remove(in.c.State.Ready()) }()

	logs := &logFiles{}
	if err := logs.reopen(in.c.State); err != nil {
		return err
	}
	defer logs.close()
	sockets, err := in.listen(ctx)
	if err != nil {
		return err
	}
	defer sockets.close()
	if err := in.issueToken(ctx, n); err != nil {
		return err
	}
	settings, err := in.settings(sockets)
	if err != nil {
		return err
	}
	// The child processes must outlive ctx until the drain ends. Envoy is then stopped first.
	envoy, stopEnvoy := context.WithCancel(context.WithoutCancel(ctx))
	defer stopEnvoy()
	control, stopControl := context.WithCancel(context.WithoutCancel(ctx))
	defer stopControl()

	r := &running{pids: map[string]int{}}
	parts, err := in.parts(control, envoy, n, r, sockets, logs)
	if err != nil {
		return err
	}
	parts = append(parts, run.Part{Name: "state directory", Run: func(ctx context.Context) error {
		return in.watchState(ctx, n, r, logs, settings)
	}}, run.Part{Name: "settings", Run: func(ctx context.Context) error {
		writeWithRetry(ctx, n, in.c.State.Settings(), settings)
		<-ctx.Done()
		return ctx.Err()
	}}, run.Part{Name: "stop", Run: func(ctx context.Context) error {
		<-ctx.Done()
		n.Printf("stopping", "stopping, waiting up to %s for active requests; press Ctrl-C again to stop immediately", in.c.Drain)
		in.drain(context.WithoutCancel(ctx))
		stopEnvoy()
		stopControl()
		return nil
	}})
	if err := run.All(ctx, in.c.Log, in.c.Drain+3*child.DefaultGrace, parts...); err != nil {
		return err
	}
	n.Printf("stopped", "stopped")
	return nil
}

// newPrinter returns a progress printer that measures startup time from now.
func (in *Instance) newPrinter() *progress.Printer {
	return progress.New(progress.Config{
		Dir: in.c.Dir, State: in.c.State, Bind: in.c.Bind, PortOffset: in.c.PortOffset, Out: in.c.Out, JSON: in.c.JSON,
	})
}

// inUse adds to err which instance has locked the state directory.
func (in *Instance) inUse(err error) error {
	s, readErr := ReadSettings(in.c.State)
	if readErr != nil {
		return err
	}
	return fmt.Errorf("%w: pid %d, serving %s; stop that instance or pass a different --state-dir", err, s.Supervisor, s.Dir)
}

// ReadSettings returns the settings of the instance that most recently used d.
func ReadSettings(d statedir.Dir) (Settings, error) {
	var s Settings
	text, err := os.ReadFile(d.Settings())
	if err != nil {
		return s, err
	}
	if err := json.Unmarshal(text, &s); err != nil {
		return s, fmt.Errorf("read %s: %w", d.Settings(), err)
	}
	return s, nil
}

// parts returns the instance's components. Child processes use the control and envoy contexts, because
// they stop later than the other components.
func (in *Instance) parts(control, envoy context.Context, n *progress.Printer, r *running, sockets *controlPorts, logs *logFiles) ([]run.Part, error) {
	var parts []run.Part
	add := func(own context.Context, name string, command func() *exec.Cmd) error {
		usage := 0                // by default, restart after any exit status
		if name == "controller" { // the user's --controller-flag values may be invalid, and a restart cannot fix that
			usage = run.ExitUsage
		}
		var logged int64 // log offset at the start of this run; the callbacks never run concurrently
		p, err := child.New(child.Config{Name: name, PIDFile: in.c.State.PIDFile(name), Log: in.c.Log, Healthy: healthy, Usage: usage, Command: func() *exec.Cmd {
			cmd := command()
			log := logs.of(name)
			cmd.Stdout, cmd.Stderr = log, log
			if info, err := log.Stat(); err == nil {
				logged = info.Size()
			}
			return cmd
		}, OnStart: func(pid int) {
			n.Started(name, pid)
			r.started(name, pid)
		}, OnExit: func(e child.Exit) { n.Exited(name, e, logged) }})
		if err != nil {
			return err
		}
		parts = append(parts, run.Part{Name: name, Run: func(running context.Context) error {
			if name == "envoy" {
				if err := in.awaitBootstrap(running); err != nil {
					return err
				}
			}
			err := p.Run(own)
			if errors.Is(err, child.ErrUsage) {
				return fmt.Errorf("%w: %s", err, n.LastLogLine(name, logged))
			}
			return err
		}})
		return nil
	}
	err := errors.Join(
		add(control, "controller", func() *exec.Cmd { return in.controller(sockets) }),
		add(control, "proxy", func() *exec.Cmd { return in.proxy(sockets) }),
		add(envoy, "envoy", in.envoy),
	)
	parts = append(parts,
		run.Part{Name: "controller events", Run: func(ctx context.Context) error {
			return n.StreamEvents(ctx, "controller", in.c.State.ControllerSocket())
		}},
		run.Part{Name: "proxy events", Run: func(ctx context.Context) error { return n.StreamEvents(ctx, "proxy", in.c.State.ProxySocket()) }},
		run.Part{Name: "Envoy liveness", Run: func(ctx context.Context) error { return in.killFrozenEnvoy(ctx, n, r) }},
		run.Part{Name: "readiness", Run: func(ctx context.Context) error { return in.readiness(ctx, n, r) }},
	)
	return parts, err
}

// controlPorts holds the controller's two listening sockets. The supervisor keeps them open, so that
// no other process can take the ports while the controller restarts.
type controlPorts struct {
	stream, bootstrap *net.TCPListener
	files             []*os.File // in the order in which the controller inherits them
}

func (in *Instance) listen(ctx context.Context) (*controlPorts, error) {
	c := &controlPorts{}
	var lc net.ListenConfig
	for _, to := range []**net.TCPListener{&c.stream, &c.bootstrap} {
		l, err := lc.Listen(ctx, "tcp", "127.0.0.1:0")
		if err != nil {
			c.close()
			return nil, fmt.Errorf("open a control port: %w", err)
		}
		*to = l.(*net.TCPListener)
		f, err := (*to).File()
		if err != nil {
			c.close()
			return nil, fmt.Errorf("open a control port: %w", err)
		}
		c.files = append(c.files, f)
	}
	return c, nil
}

func (c *controlPorts) close() {
	for _, l := range []*net.TCPListener{c.stream, c.bootstrap} {
		if l != nil {
			_ = l.Close()
		}
	}
	for _, f := range c.files {
		_ = f.Close()
	}
}

// issueToken creates the proxy's bootstrap token and writes it to the token files of the controller
// and the proxy. If a write fails, a valid previous token stays in use.
func (in *Instance) issueToken(ctx context.Context, n *progress.Printer) error {
	before, known := in.previousToken(ctx)
	entry := attest.Entry{Token: attest.NewToken(), Identity: attest.Identity{
		Namespace: ReleaseNamespace, ServiceAccount: svid.SharedProxyAccount,
		Pod: svid.Pod{Name: ProxyName, UID: rand.Text(), Node: nodeName},
	}}
	accepted := []attest.Entry{entry}
	if known { // accept both tokens until the proxy's file is replaced
		accepted = append(accepted, before)
	}
	err := attest.WriteTokenFile(in.c.State.Tokens(), accepted)
	if err == nil {
		err = atomicfile.Write(in.c.State.Token(), []byte(entry.Token.Reveal()), 0o600)
	}
	switch {
	case err != nil && known:
		n.Printf("state", "! cannot write a new proxy token, reusing the previous one: %v", err)
	case err != nil:
		return fmt.Errorf("write the proxy's bootstrap token: %w", err)
	case known:
		if err := attest.WriteTokenFile(in.c.State.Tokens(), accepted[:1]); err != nil {
			n.Printf("state", "! cannot revoke the previous proxy token: %v", err)
		}
	}
	return nil
}

// previousToken returns the proxy's token from an earlier run, if the controller still accepts it.
func (in *Instance) previousToken(ctx context.Context) (attest.Entry, bool) {
	text, err := os.ReadFile(in.c.State.Token())
	if err != nil {
		return attest.Entry{}, false
	}
	token := svid.TokenFromString(string(text))
	id, err := attest.NewTokenFile(in.c.State.Tokens()).Attest(ctx, token)
	return attest.Entry{Token: token, Identity: id}, err == nil
}

// settings returns the instance's Settings as JSON.
func (in *Instance) settings(c *controlPorts) ([]byte, error) {
	text, err := json.MarshalIndent(Settings{
		Dir: in.c.Dir, Bind: in.c.Bind, PortOffset: in.c.PortOffset, Supervisor: os.Getpid(),
		StreamAddr: c.stream.Addr().String(), BootstrapAddr: c.bootstrap.Addr().String(), Started: time.Now().UTC(),
		ControllerFlags: in.c.Extra,
	}, "", "  ")
	return append(text, '\n'), err
}

func (in *Instance) controller(c *controlPorts) *exec.Cmd {
	s := in.c.State
	cmd := exec.Command(in.c.Controller, append([]string{
		"--directory=" + in.c.Dir, "--state-dir=" + s.Root(), "--bind=" + in.c.Bind,
		"--port-offset=" + strconv.Itoa(in.c.PortOffset), "--release-namespace=" + ReleaseNamespace,
		"--access-log=" + s.Log("access"), "--system-ca-file=" + systemCAFile(), "--stream-fd=3", "--bootstrap-fd=4",
		"--discovery-ca-bundle-refresh=1s", // the proxy reads the controller's own file
	}, in.c.Extra...)...)
	cmd.ExtraFiles = c.files
	cmd.Args = append(cmd.Args, in.debug()...)
	return cmd
}

func (in *Instance) proxy(c *controlPorts) *exec.Cmd {
	s := in.c.State
	cmd := exec.Command(in.c.Proxy,
		"--discovery-endpoint=https://"+c.stream.Addr().String(),
		"--discovery-bootstrap-endpoint=https://"+c.bootstrap.Addr().String(),
		"--discovery-sa-token-path="+s.Token(), "--discovery-ca-bundle-path="+s.TrustBundle(),
		"--discovery-trust-domain="+TrustDomain,
		"--discovery-server-id=spiffe://"+TrustDomain+"/ns/"+ReleaseNamespace+"/sa/"+svid.ControllerAccount,
		"--proxy-id="+ProxyName, "--scope=shared", "--xds-socket="+s.XDSSocket(), "--envoy-admin-socket="+s.AdminSocket(),
		"--envoy-memory-limit="+strconv.FormatUint(in.c.EnvoyMemory, 10), "--envoy-max-connections="+strconv.FormatUint(in.c.MaxConnections, 10),
		"--envoy-bootstrap="+s.Bootstrap(), "--last-good-dir="+s.LastGood(), "--inspect-socket="+s.ProxySocket())
	cmd.Args = append(append(cmd.Args, otlpflag.ForProxy(in.c.Extra)...), in.debug()...)
	return cmd
}

func (in *Instance) debug() []string {
	if in.c.Debug {
		return []string{"--debug"}
	}
	return nil
}

func (in *Instance) envoy() *exec.Cmd {
	_ = os.Remove(in.c.State.AdminSocket()) // Envoy does not replace a stale socket
	return exec.Command(in.c.Envoy, "--config-path", in.c.State.Bootstrap(), "--log-level", "info",
		"--log-format-escaped", // some messages quote a client's input
		"--concurrency", "2", "--disable-hot-restart", "--file-flush-interval-msec", "200",
		"--drain-strategy", "immediate", // a removed listener has no routes, so its clients must reconnect
		"--drain-time-s", strconv.Itoa(int(in.c.Drain.Seconds())))
}

// logFiles holds the log file of each child process.
type logFiles struct {
	mu   sync.Mutex // guards open
	open map[string]*os.File
}

// reopen replaces the open log files. Running processes keep writing to the files they inherited.
func (l *logFiles) reopen(d statedir.Dir) error {
	opened := map[string]*os.File{}
	for _, name := range []string{"controller", "proxy", "envoy"} {
		f, err := os.OpenFile(d.Log(name), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
		if err != nil {
			closeAll(opened)
			return fmt.Errorf("open log file: %w", err)
		}
		opened[name] = f
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	closeAll(l.open)
	l.open = opened
	return nil
}

// of returns the log file of the named process.
func (l *logFiles) of(name string) *os.File {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.open[name]
}

func (l *logFiles) close() {
	l.mu.Lock()
	defer l.mu.Unlock()
	closeAll(l.open)
}

func closeAll(files map[string]*os.File) {
	for _, f := range files {
		_ = f.Close()
	}
}

// awaitBootstrap waits until the proxy has written Envoy's bootstrap file. The file alone may be
// stale, so it also waits for the proxy's socket, which opens after the write.
func (in *Instance) awaitBootstrap(ctx context.Context) error {
	var d net.Dialer
	return progress.Until(ctx, func() bool {
		conn, err := d.DialContext(ctx, "unix", in.c.State.ProxySocket())
		if err != nil {
			return false
		}
		_ = conn.Close()
		_, err = os.Stat(in.c.State.Bootstrap())
		return err == nil
	})
}

// Binaries returns the paths of the controller and proxy binaries next to the running executable.
func Binaries() (controller, proxy string, err error) {
	self, err := os.Executable()
	if err != nil {
		return "", "", err
	}
	if real, err := filepath.EvalSymlinks(self); err == nil {
		self = real
	}
	dir := filepath.Dir(self)
	return filepath.Join(dir, "aether-controller"), filepath.Join(dir, "aether-proxy"), nil
}
