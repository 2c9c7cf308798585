package cni

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"sync"
	"time"

	"aether.io/aether/internal/mesh/netns"
	"aether.io/aether/internal/mesh/sandbox"
	"aether.io/aether/internal/process/filelock"
	"aether.io/aether/internal/process/logkey"
)

// Handler is the agent's side of the protocol. Calls are concurrent and may be repeated. Their context
// ends when the plugin's time is almost up or the plugin exits, and they must then return promptly.
// The text of an error appears in the pod's events, so it should name what the call was waiting for.
type Handler interface {
	// Add returns nil once the pod may start, because it is enrolled or does not belong in the mesh.
	// The sandbox is valid, is in phase Joining and is not stored yet. After an error the plugin
	// repeats the call until it gives up. The runtime then calls Delete if the sandbox was stored.
	Add(ctx context.Context, s sandbox.Sandbox) error
	// Check returns an error if a stored sandbox lacks listeners or rules that it should have.
	Check(ctx context.Context, id string) error
	// Delete releases a stored sandbox, whose namespace may be gone. The ID may be a
	// sandbox.DiscoveredID. The plugin waits 2 seconds and ignores errors.
	Delete(ctx context.Context, id string) error
}

// ServerConfig configures a Server.
type ServerConfig struct {
	Handler Handler // required
	Socket  string  // defaults to DefaultSocket
	// NetNSDir is where this process sees the runtime's namespaces. It defaults to netns.DefaultDir.
	NetNSDir string
	// Locked means that the caller holds the socket's Lock while Run runs.
	Locked bool
	// Down returns why no pod can be enrolled now, or nil. ADD then fails as early as without an agent. It is
	// optional, and must not block.
	Down func() error
	Log  *slog.Logger
}

// Server answers the plugin on a Unix socket that only its own user can open.
type Server struct {
	c         ServerConfig
	listening chan struct{}
	listened  sync.Once
}

// ioTimeout bounds the reading of a request and the writing of a response.
const ioTimeout = 5 * time.Second

// NewServer returns a Server. It does no I/O.
func NewServer(c ServerConfig) (*Server, error) {
	if c.Handler == nil {
		return nil, errors.New("the CNI server needs a handler")
	}
	c.Socket = cmp.Or(c.Socket, DefaultSocket)
	c.NetNSDir = cmp.Or(c.NetNSDir, netns.DefaultDir)
	c.Log = cmp.Or(c.Log, slog.New(slog.DiscardHandler))
	return &Server{c: c, listening: make(chan struct{})}, nil
}

// Listening is closed once the socket first accepts connections.
func (s *Server) Listening() <-chan struct{} { return s.listening }

// Run serves until ctx is done and all calls have returned. It replaces a stale socket, and fails if
// another agent is serving. It may be called again after it has returned.
func (s *Server) Run(ctx context.Context) error {
	if !s.c.Locked {
		lock, err := Lock(s.c.Socket)
		if err != nil {
			return fmt.Errorf("listen on %s: %w", s.c.Socket, err)
		}
		defer lock.Close()
	}
	l, err := listen(s.c.Socket)
	if err != nil {
		return fmt.Errorf("listen on %s: %w", s.c.Socket, err)
	}
	defer func() { _ = os.Remove(s.c.Socket) }()
	s.listened.Do(func() { close(s.listening) })

	var calls sync.WaitGroup
	defer calls.Wait()
	defer context.AfterFunc(ctx, func() { _ = l.Close() })()
	for {
		conn, err := l.Accept()
		if err == nil {
			calls.Go(func() { s.serve(ctx, conn) })
			continue
		}
		if ctx.Err() != nil {
			return nil
		}
		s.c.Log.Warn("cannot accept a connection from the CNI plugin", logkey.Error, err)
		select {
		case <-time.After(time.Second):
		case <-ctx.Done():
		}
	}
}

const lockSuffix = ".lock"

// Lock takes the lock that excludes other servers from a socket, until the file is closed. The error wraps
// filelock.ErrLocked if another process holds it.
func Lock(socket string) (*os.File, error) {
	if err := os.MkdirAll(filepath.Dir(socket), 0o700); err != nil {
		return nil, err
	}
	lock, err := os.OpenFile(socket+lockSuffix, os.O_CREATE|os.O_RDWR, 0o600)
	if err != nil {
		return nil, err
	}
	if err := filelock.Try(lock); err != nil {
		return nil, errors.Join(fmt.Errorf("another aether-agent runs on this node: %w", err), lock.Close())
	}
	return lock, nil
}

// listen binds in a private directory, so that no other user can connect before the mode is set.
func listen(socket string) (net.Listener, error) {
	private := socket + ".d"
	if err := errors.Join(os.RemoveAll(private), os.Mkdir(private, 0o700)); err != nil {
		return nil, err
	}
	defer func() { _ = os.RemoveAll(private) }()
	staged := filepath.Join(private, "s")
	l, err := net.ListenUnix("unix", &net.UnixAddr{Name: staged, Net: "unix"})
	if err != nil {
		return nil, err
	}
	l.SetUnlinkOnClose(false)
	if err = os.Chmod(staged, 0o600); err == nil {
		err = os.Rename(staged, socket)
	}
	if err != nil {
		return nil, errors.Join(err, l.Close())
	}
	return l, nil
}

// RemoveSocket removes the files that a killed Server left. It fails if a Server is running.
func RemoveSocket(socket string) error {
	lock, err := Lock(socket)
	if err != nil {
		return fmt.Errorf("remove %s: %w", socket, err)
	}
	return errors.Join(os.RemoveAll(socket), os.RemoveAll(socket+".d"), os.Remove(lock.Name()), lock.Close())
}

func (s *Server) serve(ctx context.Context, conn net.Conn) {
	var watcher sync.WaitGroup
	defer watcher.Wait()
	defer conn.Close()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	_ = conn.SetReadDeadline(time.Now().Add(ioTimeout))
	stop := context.AfterFunc(ctx, func() { _ = conn.SetReadDeadline(time.Now()) })
	var req request
	err := json.NewDecoder(io.LimitReader(conn, maxMessage)).Decode(&req)
	stop()

	resp := response{Error: fmt.Sprintf("invalid request: %v", err), Permanent: !errors.Is(err, os.ErrDeadlineExceeded)}
	if err == nil {
		_ = conn.SetReadDeadline(time.Time{})
		watcher.Go(func() { // ends when either side closes the connection
			_, _ = io.Copy(io.Discard, conn)
			cancel()
		})
		resp = s.handle(ctx, req)
	}
	if !resp.OK {
		s.c.Log.Debug("CNI request failed", logkey.Type, req.Command, logkey.Resource, req.ID, logkey.Error, resp.Error)
	}
	_ = conn.SetWriteDeadline(time.Now().Add(ioTimeout))
	_ = json.NewEncoder(conn).Encode(resp) // the plugin may have exited
}

func (s *Server) handle(ctx context.Context, req request) response {
	ctx, cancel := context.WithTimeout(ctx, time.Duration(min(req.TimeoutMillis, AddTimeout.Milliseconds()))*time.Millisecond)
	defer cancel()
	var err error
	switch req.Command {
	case commandAdd:
		added, invalid := s.sandboxOf(req)
		if invalid != nil {
			return response{Error: invalid.Error(), Permanent: true}
		}
		err = s.c.Handler.Add(ctx, added)
	case commandCheck:
		err = s.c.Handler.Check(ctx, req.ID)
	case commandDelete:
		err = s.c.Handler.Delete(ctx, req.ID)
	case commandPing:
		if s.c.Down != nil {
			err = s.c.Down()
		}
	default:
		return response{Error: fmt.Sprintf("aether-agent does not know the command %q", req.Command), Permanent: true}
	}
	if err != nil {
		return response{Error: err.Error()}
	}
	return response{OK: true}
}

// sandboxOf validates an ADD request and translates the node's path of the namespace to this process's.
func (s *Server) sandboxOf(req request) (sandbox.Sandbox, error) {
	namespace := netns.Namespace{Path: filepath.Join(s.c.NetNSDir, filepath.Base(req.NetNS.Path)), Inode: req.NetNS.Inode}
	added := sandbox.Sandbox{ID: req.ID, NetNS: namespace, Pod: req.Pod, IPs: req.IPs, Phase: sandbox.Joining}
	if err := added.Validate(); err != nil {
		return sandbox.Sandbox{}, fmt.Errorf("invalid request: %w", err)
	}
	if err := namespace.Verify(); err != nil {
		return sandbox.Sandbox{}, fmt.Errorf("aether-agent cannot open the network namespace %s (%w); the runtime's namespace directory "+
			"must be mounted at %s with HostToContainer propagation", req.NetNS.Path, err, s.c.NetNSDir)
	}
	return added, nil
}
