package linger

import (
	"context"
	"net/http"
	"net/netip"
	"time"

	"aether.io/aether/internal/envoy/wire"
	"aether.io/aether/internal/process/run"
)

const (
	// uploadHold is how long an early response may last. The connection can also stay open for further requests,
	// if the rest of the upload arrives in time.
	uploadHold = time.Minute

	// A search visits all of Envoy's descriptors. The pause after it keeps a flood of early responses from
	// occupying a worker, because they share the next search.
	pauseFactor = 4
	maxPause    = 100 * time.Millisecond
)

// upload is a request whose response waits in Envoy until done is closed.
type upload struct {
	client netip.AddrPort
	done   chan struct{}
}

func (c *Closer) serveUpload(w http.ResponseWriter, r *http.Request) {
	client, err := netip.ParseAddrPort(r.Header.Get(wire.LingerClientHeader))
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	u := upload{client, make(chan struct{})}
	select {
	case c.uploads <- u:
		<-u.done
	case <-r.Context().Done():
	}
}

// holdUploads serves the waiting uploads in batches, until ctx is done.
func (c *Closer) holdUploads(ctx context.Context) error {
	for {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case first := <-c.uploads:
			began := time.Now()
			batch := c.withWaiting(first)
			err := c.holdBatch(ctx, batch)
			for _, u := range batch {
				close(u.done)
			}
			c.report(ctx, err)
			_ = run.Sleep(ctx, min(pauseFactor*time.Since(began), maxPause)) // the loop checks ctx
		}
	}
}

func (c *Closer) withWaiting(first upload) []upload {
	batch := []upload{first}
	for {
		select {
		case u := <-c.uploads:
			batch = append(batch, u)
		default:
			return batch
		}
	}
}

func (c *Closer) holdBatch(ctx context.Context, batch []upload) error {
	var clients []netip.AddrPort
	for _, u := range batch {
		clients = append(clients, u.client)
	}
	sockets, err := c.envoy.Connected(ctx, clients)
	if err != nil {
		return err
	}
	return c.hold(ctx, sockets, terms{until: time.Now().Add(uploadHold), upload: true})
}
