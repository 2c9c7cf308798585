package drain

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"time"
)

// HTTP paths. BeginPath is served on the drain socket and DonePath on the health port.
const (
	BeginPath = "/drain"   // POST starts the drain and responds when it completes
	DonePath  = "/drained" // GET responds when the drain completes, without starting it
)

// Drainer is a drain that a pod's preStop hooks start and wait for.
type Drainer interface {
	Begin()
	Begun() time.Time
	Done() <-chan struct{}
}

// Handler serves BeginPath. It does not authenticate callers, so serve it only on a Unix socket
// protected by its file mode.
func Handler(d Drainer) http.Handler {
	mux, await := http.NewServeMux(), DoneHandler(d)
	mux.HandleFunc("POST "+BeginPath, func(w http.ResponseWriter, r *http.Request) {
		d.Begin()
		await.ServeHTTP(w, r)
	})
	return mux
}

// DoneHandler responds when the drain completes. It never starts one.
func DoneHandler(d Drainer) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		select {
		case <-d.Done():
			fmt.Fprintf(w, "drained after %s\n", time.Since(d.Begun()).Round(time.Millisecond))
		case <-r.Context().Done():
			http.Error(w, "the process is stopping before the drain has completed", http.StatusServiceUnavailable)
		}
	})
}

// Request requests a drain from the proxy that listens on socket and waits for it to complete.
func Request(ctx context.Context, socket string) error {
	var d net.Dialer
	client := &http.Client{Transport: &http.Transport{
		DisableKeepAlives: true,
		DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
			return d.DialContext(ctx, "unix", socket)
		},
	}}
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://proxy"+BeginPath, http.NoBody)
	if err != nil {
		return err
	}
	resp, err := client.Do(req)
	if err != nil {
		if errors.Is(err, context.DeadlineExceeded) {
			return errors.New("drain: timed out waiting for the proxy to finish draining")
		}
		return fmt.Errorf("drain: %w", err)
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		text, _ := io.ReadAll(io.LimitReader(resp.Body, 4096))
		return fmt.Errorf("drain: %s: %s", resp.Status, strings.TrimSpace(string(text)))
	}
	return nil
}
