package machine

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"net/http"
	"os"
	"strings"
	"syscall"
	"time"

	"aether.io/aether/test/cluster/supervise"
)

// actions maps the last element of the request path to an operation on a program.
var actions = map[string]func(*supervise.Group, string) error{
	"start":  (*supervise.Group).Start,
	"stop":   (*supervise.Group).Stop,
	"kill":   func(g *supervise.Group, name string) error { return g.Signal(name, syscall.SIGKILL) },
	"halt":   func(g *supervise.Group, name string) error { return g.Signal(name, syscall.SIGSTOP) },
	"resume": func(g *supervise.Group, name string) error { return g.Signal(name, syscall.SIGCONT) },
}

func (m Machine) socket() string { return m.path("control.sock") }

// serveControl serves GET /programs and POST /programs/{name}/{action} until ctx is done. The socket's
// mode restricts it to root.
func (m Machine) serveControl(ctx context.Context, group *supervise.Group) error {
	if err := os.Remove(m.socket()); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	listener, err := net.Listen("unix", m.socket())
	if err != nil {
		return err
	}
	if err := os.Chmod(m.socket(), 0o600); err != nil {
		return err
	}
	mux := http.NewServeMux()
	mux.HandleFunc("GET /programs", func(w http.ResponseWriter, _ *http.Request) {
		_ = json.NewEncoder(w).Encode(group.Status()) // the client detects a truncated response
	})
	mux.HandleFunc("POST /programs/{name}/{action}", func(w http.ResponseWriter, r *http.Request) {
		act := actions[r.PathValue("action")]
		if act == nil {
			http.Error(w, "no such action", http.StatusNotFound)
		} else if err := act(group, r.PathValue("name")); err != nil {
			http.Error(w, err.Error(), http.StatusConflict)
		}
	})
	server := &http.Server{Handler: mux, ReadHeaderTimeout: 5 * time.Second}
	stopped := context.AfterFunc(ctx, func() { _ = server.Close() })
	defer stopped()
	if err := server.Serve(listener); !errors.Is(err, http.ErrServerClosed) {
		return err
	}
	return nil
}

// StartProgram starts a program that was stopped.
func (m Machine) StartProgram(ctx context.Context, name string) error {
	return m.act(ctx, name, "start")
}

// StopProgram stops a program gracefully. It stays stopped until StartProgram.
func (m Machine) StopProgram(ctx context.Context, name string) error { return m.act(ctx, name, "stop") }

// KillProgram kills a program. The supervisor restarts it.
func (m Machine) KillProgram(ctx context.Context, name string) error { return m.act(ctx, name, "kill") }

// HaltProgram pauses a program with SIGSTOP until ResumeProgram.
func (m Machine) HaltProgram(ctx context.Context, name string) error { return m.act(ctx, name, "halt") }

// ResumeProgram resumes a paused program.
func (m Machine) ResumeProgram(ctx context.Context, name string) error {
	return m.act(ctx, name, "resume")
}

func (m Machine) act(ctx context.Context, name, action string) error {
	_, err := m.call(ctx, http.MethodPost, "/programs/"+name+"/"+action)
	return err
}

// Programs returns the status of the machine's programs.
func (m Machine) Programs(ctx context.Context) ([]supervise.Status, error) {
	text, err := m.call(ctx, http.MethodGet, "/programs")
	if err != nil {
		return nil, err
	}
	var out []supervise.Status
	err = json.Unmarshal(text, &out)
	return out, err
}

func (m Machine) call(ctx context.Context, method, path string) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, 30*time.Second)
	defer cancel()
	transport := &http.Transport{DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
		return (&net.Dialer{}).DialContext(ctx, "unix", m.socket())
	}}
	defer transport.CloseIdleConnections()
	req, err := http.NewRequestWithContext(ctx, method, "http://machine"+path, http.NoBody)
	if err != nil {
		return nil, err
	}
	resp, err := (&http.Client{Transport: transport}).Do(req)
	if err != nil {
		return nil, fmt.Errorf("call the control socket in %s: %w", m.dir, err)
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	if err != nil {
		return nil, err
	}
	if resp.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("%s in %s: %s", path, m.dir, strings.TrimSpace(string(body)))
	}
	return body, nil
}
