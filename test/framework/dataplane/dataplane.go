// Package dataplane runs a real Envoy with the local xDS server and the auth service, without a controller, discovery
// channel or identity. Tests use it to apply many configurations to one Envoy and see which resources
// it rejects.
package dataplane

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"sync"
	"syscall"

	"golang.org/x/sync/errgroup"

	"aether.io/aether/internal/envoy/bootstrap"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/proxy/authservice"
	"aether.io/aether/internal/proxy/calllog"
	"aether.io/aether/internal/proxy/envoyadmin"
	"aether.io/aether/internal/proxy/linger"
	"aether.io/aether/internal/proxy/waf"
	"aether.io/aether/internal/proxy/xds"
)

// ErrExited is returned when Envoy exits unexpectedly.
var ErrExited = errors.New("envoy exited")

// Config configures a Plane.
type Config struct {
	Envoy     string    // path of the binary
	Log       io.Writer // receives the logs of Envoy and its servers; nil discards them
	DualStack bool      // see [xds.Config]
	Mesh      bool      // see [bootstrap.Config]
	Args      []string  // further arguments for Envoy
}

// Plane is a running Envoy and its xDS server. It is not safe for concurrent use.
type Plane struct {
	Client  *envoyadmin.Client
	CallLog *calllog.Server

	dir       string
	server    *xds.Server
	cmd       *exec.Cmd
	cancel    context.CancelFunc
	served    chan error    // receives the xDS server's result
	exited    chan struct{} // closed when Envoy exits
	resources map[resource.Name]*resource.Resource
	set       resource.Set
}

// Start starts Envoy with one worker thread, and its xDS server. Close stops both.
func Start(ctx context.Context, c Config) (*Plane, error) {
	dir, err := os.MkdirTemp("", "ae") // Unix socket paths are limited to 107 bytes
	if err != nil {
		return nil, fmt.Errorf("create a temporary directory: %w", err)
	}
	p := &Plane{dir: dir, resources: map[resource.Name]*resource.Resource{}, served: make(chan error, 1), exited: make(chan struct{})}
	if err := p.start(ctx, c); err != nil {
		_ = os.RemoveAll(dir)
		return nil, err
	}
	return p, nil
}

func (p *Plane) start(ctx context.Context, c Config) error {
	socket, file := filepath.Join(p.dir, "xds.sock"), filepath.Join(p.dir, "boot.json")
	p.Client = envoyadmin.New(p.AdminSocket())
	p.CallLog = calllog.New(p.Client)
	output := &lockedWriter{w: cmp.Or(c.Log, io.Discard)}
	log := slog.New(slog.NewTextHandler(output, nil))
	closer := linger.New(linger.Config{AdminSocket: p.AdminSocket(), Mesh: c.Mesh, Log: log})
	server, err := xds.New(xds.Config{
		Socket: socket, AdminSocket: p.AdminSocket(), DualStack: c.DualStack, Register: p.CallLog.Register, OnListeners: closer.ExpectDrain,
	})
	if err != nil {
		return fmt.Errorf("create the xDS server: %w", err)
	}
	text, err := bootstrap.New(bootstrap.Config{NodeID: "test", Cluster: "test", XDSSocket: socket, AdminSocket: p.AdminSocket(), Mesh: c.Mesh})
	if err != nil {
		return fmt.Errorf("generate the bootstrap: %w", err)
	}
	if err := os.WriteFile(file, text, 0o600); err != nil {
		return fmt.Errorf("write the bootstrap: %w", err)
	}
	firewall, err := waf.New(waf.Config{})
	if err != nil {
		return err
	}
	auth, err := authservice.New(authservice.Config{
		Socket: bootstrap.AuthSocket(socket), CallSocket: bootstrap.CallSocket(p.AdminSocket()), Secret: server.Secret, Firewall: firewall,
		Log: log,
	})
	if err != nil {
		return err
	}
	p.server = server
	p.cmd = exec.Command(c.Envoy, "--config-path", file, "--log-level", "warn", "--concurrency", "1", "--disable-hot-restart")
	p.cmd.Args = append(p.cmd.Args, c.Args...)
	p.cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	p.cmd.Stdout, p.cmd.Stderr = output, output
	if err := p.cmd.Start(); err != nil {
		return fmt.Errorf("start %s: %w", c.Envoy, err)
	}
	ctx, p.cancel = context.WithCancel(context.WithoutCancel(ctx))
	var servers errgroup.Group
	servers.Go(func() error { return server.Run(ctx) })
	servers.Go(func() error { return auth.Run(ctx) })
	servers.Go(func() error { return closer.Run(ctx) })
	go func() { p.served <- servers.Wait() }() // stopped by Close
	go func() {                                // returns when Envoy exits
		_ = p.cmd.Wait()
		close(p.exited)
	}()
	return nil
}

// lockedWriter lets several goroutines share a writer.
type lockedWriter struct {
	mu sync.Mutex
	w  io.Writer
}

func (l *lockedWriter) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.w.Write(p)
}

// AdminSocket returns the path of the socket of Envoy's admin interface.
func (p *Plane) AdminSocket() string { return filepath.Join(p.dir, "admin.sock") }

// Apply sends a delta to Envoy. The outcome covers the whole resulting configuration, not only the
// delta.
func (p *Plane) Apply(ctx context.Context, d resource.Delta) (resource.Outcome, error) {
	for _, r := range d.Changed {
		p.forget(r.Name)
		p.resources[r.Name] = r
		p.set.Add(r.Name, r.Hash)
	}
	for _, n := range d.Removed {
		p.forget(n)
	}
	return p.update(ctx, resource.Update{Version: p.set.Version(), Changed: d.Changed, Removed: d.Removed})
}

// Replace replaces Envoy's configuration with the resources, which must be sorted by name.
func (p *Plane) Replace(ctx context.Context, all []*resource.Resource) (resource.Outcome, error) {
	var d resource.Delta
	want := map[resource.Name]bool{}
	for _, r := range all {
		want[r.Name] = true
		if old := p.resources[r.Name]; old == nil || old.Hash != r.Hash {
			d.Changed = append(d.Changed, r)
		}
	}
	for _, r := range p.Resources() {
		if !want[r.Name] {
			d.Removed = append(d.Removed, r.Name)
		}
	}
	return p.Apply(ctx, d)
}

func (p *Plane) forget(n resource.Name) {
	if old := p.resources[n]; old != nil {
		p.set.Remove(n, old.Hash)
		delete(p.resources, n)
	}
}

// Resources returns Envoy's desired resources, sorted by name.
func (p *Plane) Resources() []*resource.Resource {
	return slices.SortedFunc(maps.Values(p.resources), func(a, b *resource.Resource) int { return a.Compare(b.Name) })
}

func (p *Plane) update(ctx context.Context, u resource.Update) (resource.Outcome, error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	done := make(chan struct{})
	defer close(done)
	go func() { // returns when the update completes or Envoy exits
		select {
		case <-p.exited:
			cancel(ErrExited)
		case <-done:
		}
	}()
	out, err := p.server.Apply(ctx, u)
	if err != nil {
		return out, errors.Join(fmt.Errorf("update Envoy: %w", err), context.Cause(ctx))
	}
	return out, nil
}

// Observed returns Envoy's last known state.
func (p *Plane) Observed() resource.Observed { return p.server.Observed() }

// StopServer stops the xDS server and the auth service, and leaves Envoy running. Apply then fails.
func (p *Plane) StopServer() {
	p.cancel()
	p.served <- <-p.served
}

// Exited returns a channel that is closed when Envoy exits for any reason.
func (p *Plane) Exited() <-chan struct{} { return p.exited }

// Admin reads a page of Envoy's admin interface.
func (p *Plane) Admin(ctx context.Context, page string) (string, error) {
	client := &http.Client{Transport: &http.Transport{
		DisableKeepAlives: true,
		DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, "unix", p.AdminSocket())
		},
	}}
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://admin"+page, http.NoBody)
	if err != nil {
		return "", fmt.Errorf("request %s: %w", page, err)
	}
	resp, err := client.Do(req)
	if err != nil {
		return "", fmt.Errorf("request %s: %w", page, err)
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	if err != nil {
		return "", fmt.Errorf("read %s: %w", page, err)
	}
	return string(body), nil
}

// Close stops Envoy and the xDS server.
func (p *Plane) Close() error {
	p.Client.Close()
	_ = p.cmd.Process.Kill()
	<-p.exited
	p.cancel()
	err := <-p.served
	if errors.Is(err, context.Canceled) {
		err = nil
	}
	return errors.Join(err, os.RemoveAll(p.dir))
}
