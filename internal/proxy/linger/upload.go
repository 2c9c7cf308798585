package linger

import (
	"context"
	"net/http"
	"net/netip"
	"slices"
	"time"

	"aether.io/aether/internal/envoy/wire"
	"aether.io/aether/internal/process/run"
	"aether.io/aether/internal/proxy/envoyadmin"
)

const (
	// uploadHold is how long an early response may last. The connection can also stay open for further requests,
	// if the rest of the upload arrives in time.
	uploadHold = time.Minute

	// silence is the time without input after which an upload counts as ended. It outlasts a retransmission.
	silence = 300 * time.Millisecond

	// A search visits all of Envoy's descriptors. The pause after it keeps a flood of early responses from
	// occupying a worker, because they share the next search.
	pauseFactor = 4
	maxPause    = 100 * time.Millisecond
)

// upload is a request whose response waits in Envoy until its sockets are held.
type upload struct {
	client netip.AddrPort
	held   chan []envoyadmin.Socket // those of the whole batch; capacity 1
}

func (c *Closer) serveUpload(w http.ResponseWriter, r *http.Request) {
	client, err := netip.ParseAddrPort(r.Header.Get(wire.LingerClientHeader))
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	if c.isYielding() {
		return
	}
	u := upload{client, make(chan []envoyadmin.Socket, 1)}
	select {
	case c.uploads <- u:
	case <-r.Context().Done():
		return
	}
	sockets := <-u.held
	i := slices.IndexFunc(sockets, func(s envoyadmin.Socket) bool { return s.Peer == client })
	if i >= 0 && r.URL.RawQuery == wire.LingerAwaitQuery {
		c.awaitSilence(r.Context(), sockets[i].Cookie)
	}
}

// awaitSilence returns when a held socket has stopped receiving, or when ctx is done. Envoy's timeout bounds that.
func (c *Closer) awaitSilence(ctx context.Context, cookie uint64) {
	for {
		err := run.Sleep(ctx, silence)
		if err != nil || !c.held.hasReceived(cookie, silence) {
			return
		}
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
			sockets, err := c.holdBatch(ctx, batch)
			for _, u := range batch {
				u.held <- sockets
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

func (c *Closer) holdBatch(ctx context.Context, batch []upload) ([]envoyadmin.Socket, error) {
	var clients []netip.AddrPort
	for _, u := range batch {
		clients = append(clients, u.client)
	}
	sockets, err := c.envoy.Connected(ctx, clients)
	if err != nil {
		return nil, err
	}
	return sockets, c.hold(ctx, sockets, terms{until: time.Now().Add(uploadHold), upload: true})
}
