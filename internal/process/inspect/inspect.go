// Package inspect implements the server and client of a process's JSON API. It is read-only, except that
// TrafficPath and RequestsPath start recordings that expire.
//
// The API is served on a Unix socket, protected by its file mode, or on a loopback port. Pages must
// not expose secrets.
package inspect

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"aether.io/aether/internal/process/journal"
	"aether.io/aether/internal/process/logkey"
)

// Page handles one path. Its result is encoded as JSON.
type Page func(r *http.Request) (any, error)

// EventsPath streams the process's journal, one JSON event per line. It sends the events after
// ?since=SEQ, then new events until the client disconnects.
const EventsPath = "/v1/events"

// Handler serves pages by path and j at EventsPath. The handlers in raw write their own responses.
func Handler(log *slog.Logger, j *journal.Journal, pages map[string]Page, raw map[string]http.Handler) http.Handler {
	mux := http.NewServeMux()
	for path, page := range pages {
		mux.HandleFunc("GET "+path, func(w http.ResponseWriter, r *http.Request) {
			v, err := page(r)
			if err != nil {
				http.Error(w, err.Error(), http.StatusBadRequest)
				return
			}
			w.Header().Set("Content-Type", "application/json")
			if err := json.NewEncoder(w).Encode(v); err != nil {
				log.Debug("cannot write inspection response", logkey.Path, path, logkey.Error, err)
			}
		})
	}
	for path, h := range raw {
		mux.Handle("GET "+path, h)
	}
	mux.HandleFunc("GET "+EventsPath, func(w http.ResponseWriter, r *http.Request) { streamEvents(w, r, j) })
	return mux
}

// batchDelay is how long events are collected before they are sent, so that streaming them does not compete
// with the work they describe.
const batchDelay = 20 * time.Millisecond

func streamEvents(w http.ResponseWriter, r *http.Request, j *journal.Journal) {
	since, err := strconv.ParseUint(cmp.Or(r.URL.Query().Get("since"), "0"), 10, 64)
	if err != nil {
		http.Error(w, "since: "+err.Error(), http.StatusBadRequest)
		return
	}
	w.Header().Set("Content-Type", "application/x-ndjson")
	enc, flush := json.NewEncoder(w), http.NewResponseController(w)
	_ = flush.Flush()
	// Runs until the client disconnects or the server closes.
	for {
		if _, err := j.Wait(r.Context(), since); err != nil {
			return
		}
		select {
		case <-r.Context().Done():
			return
		case <-time.After(batchDelay):
		}
		for _, e := range j.Since(since) {
			if enc.Encode(e) != nil {
				return
			}
			since = e.Seq
		}
		if flush.Flush() != nil {
			return
		}
	}
}

// checkInterval is how often Serve checks that its socket still exists, or retries opening it.
const checkInterval = time.Second

// Serve serves h on a Unix socket with mode 0600 until ctx is done. It replaces a stale socket and
// recreates a deleted one. A failure to listen is logged and retried, because inspection is not
// essential to the process.
func Serve(ctx context.Context, log *slog.Logger, socket string, h http.Handler) error {
	lastLogged := ""
	for {
		err := serve(ctx, socket, h)
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if text := fmt.Sprint(err); text != lastLogged {
			lastLogged = text
			log.Warn("cannot serve on the Unix socket; will retry", logkey.Path, socket, logkey.Error, err)
		}
		if errors.Is(err, errRemoved) {
			continue
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(checkInterval):
		}
	}
}

// ServeLoopback serves h on a loopback port until ctx is done. In a pod, access is controlled by the
// RBAC permission for port forwarding.
func ServeLoopback(ctx context.Context, port uint16, h http.Handler) error {
	var lc net.ListenConfig
	l, err := lc.Listen(ctx, "tcp", net.JoinHostPort("127.0.0.1", strconv.Itoa(int(port))))
	if err != nil {
		return err
	}
	ended, stop := start(ctx, l, h)
	defer stop()
	select {
	case err := <-ended:
		return fmt.Errorf("serve %s: %w", l.Addr(), err)
	case <-ctx.Done():
		return ctx.Err()
	}
}

// start serves h on l in the background and sends the server's final error on ended. stop aborts
// in-flight requests instead of waiting for them, because journal streams never finish.
func start(ctx context.Context, l net.Listener, h http.Handler) (ended <-chan error, stop func()) {
	srv := &http.Server{Handler: h, ReadHeaderTimeout: 5 * time.Second, BaseContext: func(net.Listener) context.Context { return ctx }}
	served, done := make(chan error, 1), make(chan struct{})
	go func() {
		defer close(done)
		served <- srv.Serve(l)
	}()
	return served, func() {
		_ = srv.Close()
		<-done
	}
}

// errRemoved means that the socket file was deleted or replaced.
var errRemoved = errors.New("the socket was removed")

// serve serves h until ctx is done, the server fails, or the socket is deleted or replaced.
func serve(ctx context.Context, socket string, h http.Handler) error {
	l, err := Listen(ctx, socket)
	if err != nil {
		return err
	}
	original, err := os.Lstat(socket)
	if err != nil {
		_ = l.Close()
		return err
	}
	ended, stop := start(ctx, l, h)
	defer stop()
	ticker := time.NewTicker(checkInterval)
	defer ticker.Stop()
	for {
		select {
		case err := <-ended:
			return fmt.Errorf("serve %s: %w", socket, err)
		case <-ctx.Done():
			return ctx.Err()
		case <-ticker.C:
			if now, err := os.Lstat(socket); err == nil && os.SameFile(original, now) {
				continue
			}
			l.SetUnlinkOnClose(false) // the path may now belong to another process
			return errRemoved
		}
	}
}

// Listen opens a Unix socket with mode 0600. It replaces an existing socket only if no process is
// listening on it.
func Listen(ctx context.Context, socket string) (*net.UnixListener, error) {
	if err := os.MkdirAll(filepath.Dir(socket), 0o700); err != nil {
		return nil, err
	}
	d := net.Dialer{Timeout: time.Second}
	if c, err := d.DialContext(ctx, "unix", socket); err == nil {
		_ = c.Close()
		return nil, fmt.Errorf("listen on %s: the socket is in use by another process", socket)
	}
	if err := os.Remove(socket); err != nil && !errors.Is(err, os.ErrNotExist) {
		return nil, err
	}
	var lc net.ListenConfig
	l, err := lc.Listen(ctx, "unix", socket)
	if err != nil {
		return nil, err
	}
	if err := os.Chmod(socket, 0o600); err != nil {
		_ = l.Close()
		return nil, err
	}
	return l.(*net.UnixListener), nil
}
