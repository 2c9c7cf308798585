package envoyadmin

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"iter"
	"net/http"
	"net/netip"
	"slices"
	"strconv"

	"aether.io/aether/internal/envoy/wire"
)

const (
	// maxBatch limits how long one request occupies a worker.
	maxBatch = 1000
	// MaxShared is the number of descriptors that Linux allows in one message.
	MaxShared = 253
)

// Socket is a TCP connection of Envoy. Sizes are in bytes.
type Socket struct {
	FD          int    `json:"fd"`
	Cookie      uint64 `json:"cookie"`      // never reused, unlike FD
	Port        uint16 `json:"port"`        // the local one
	Memory      int64  `json:"memory"`      // all buffers in the kernel
	Unread      int64  `json:"unread"`      // the part of Memory that waits for Envoy
	Unsent      int64  `json:"unsent"`      // data that waits for the peer or the network
	Sent        int64  `json:"sent"`        // all data that the peer has acknowledged
	Received    int64  `json:"received"`    // all data that has arrived
	SentAgo     int64  `json:"sentAgo"`     // milliseconds since data was sent
	ReceivedAgo int64  `json:"receivedAgo"` // milliseconds since data arrived

	Peer netip.AddrPort `json:"peer"` // Accepted, Connected and Lost set only FD, Cookie, Port and Peer; List omits Peer
}

// SocketList describes all TCP sockets of Envoy.
type SocketList struct {
	Count   int64    `json:"count"`
	Memory  int64    `json:"memory"`  // bytes in the kernel's buffers
	Ports   []uint16 `json:"ports"`   // those on which Envoy listens
	Sockets []Socket `json:"sockets"` // omits those that hold little and have received little
}

// SocketClient calls the script at bootstrap.ShedSocket. It is safe for concurrent use.
type SocketClient struct{ client *Client }

// NewSocketClient returns a SocketClient for the socket at the given path.
func NewSocketClient(socket string) SocketClient { return SocketClient{New(socket)} }

// Close closes idle connections.
func (c SocketClient) Close() { c.client.Close() }

// List returns Envoy's sockets.
func (c SocketClient) List(ctx context.Context) (SocketList, error) {
	return c.pages(ctx, "/sockets", nil)
}

// Accepted returns the connections to some of Envoy's ports.
func (c SocketClient) Accepted(ctx context.Context, ports []uint16) ([]Socket, error) {
	list, err := c.pages(ctx, "/accepted", ports)
	return list.Sockets, err
}

// Connected returns the connections with some peers.
func (c SocketClient) Connected(ctx context.Context, peers []netip.AddrPort) ([]Socket, error) {
	plain := func(a netip.AddrPort) netip.AddrPort {
		return netip.AddrPortFrom(a.Addr().Unmap().WithZone(""), a.Port())
	}
	var ports []uint16
	wanted := map[netip.AddrPort]bool{}
	for _, peer := range peers {
		ports = append(ports, peer.Port())
		wanted[plain(peer)] = true
	}
	list, err := c.pages(ctx, "/connected", ports)
	return slices.DeleteFunc(list.Sockets, func(s Socket) bool { return !wanted[plain(s.Peer)] }), err
}

// Lost returns the connections whose peer has answered nothing for their total keepalive time. It omits those without
// keepalive, and those whose peer has only stopped reading.
func (c SocketClient) Lost(ctx context.Context) ([]Socket, error) {
	list, err := c.pages(ctx, "/lost", nil)
	return list.Sockets, err
}

// Closed returns the cookies of the sockets that Envoy no longer has.
func (c SocketClient) Closed(ctx context.Context, sockets []Socket) ([]uint64, error) {
	return c.batches(ctx, "/closed", slices.Chunk(sockets, maxBatch))
}

// Share makes Envoy send duplicates of the sockets that still exist to bootstrap.ShareSocket.
func (c SocketClient) Share(ctx context.Context, sockets []Socket) error {
	_, err := c.batches(ctx, "/share", slices.Chunk(sockets, MaxShared))
	return err
}

// ShrinkBacklogs gives a [wire.SmallBuffer] to the sockets that have much more unread data, for the rest of their lives.
// It discards nothing, so their memory falls only as their transfers proceed.
func (c SocketClient) ShrinkBacklogs(ctx context.Context) error {
	const size = int(wire.SmallBuffer) << 10
	list, err := c.List(ctx)
	if err != nil {
		return err
	}
	backlogged := slices.DeleteFunc(list.Sockets, func(s Socket) bool { return s.Unread < 2*int64(size) })
	_, err = c.batches(ctx, "/shrink?"+strconv.Itoa(size), slices.Chunk(backlogged, maxBatch))
	return err
}

// Abort resets connections, and returns the number of those that still existed.
func (c SocketClient) Abort(ctx context.Context, sockets []Socket) (aborted int, err error) {
	cookies, err := c.batches(ctx, "/abort", slices.Chunk(sockets, maxBatch))
	return len(cookies), err
}

// AbortAll resets all connections if a client has one, and returns the number of clients. Call it before Envoy exits,
// which would close them normally: both ends of a TCP stream would take that for the end of the data.
func (c SocketClient) AbortAll(ctx context.Context) (clients int, err error) {
	list, err := c.List(ctx)
	if err != nil {
		return 0, err
	}
	accepted, err := c.Accepted(ctx, list.Ports)
	if err != nil || len(accepted) == 0 {
		return 0, err
	}
	all, err := c.pages(ctx, "/connections", nil)
	if err != nil {
		return 0, err
	}
	// Clients come first, because Envoy takes the reset of a backend for the end of a body that has no length.
	_, err = c.Abort(ctx, slices.Concat(accepted, all.Sockets))
	return len(accepted), err
}

// pages joins the pages of a listing, each of which starts at a file descriptor.
func (c SocketClient) pages(ctx context.Context, path string, ports []uint16) (all SocketList, err error) {
	for next := 0; ; {
		var page struct {
			SocketList
			Next int `json:"next"`
		}
		err := c.post(ctx, path+"?"+strconv.Itoa(next), fmt.Append(nil, ports), &page)
		if err != nil {
			return SocketList{}, err
		}
		all.Count += page.Count
		all.Memory += page.Memory
		all.Ports = append(all.Ports, page.Ports...)
		all.Sockets = append(all.Sockets, page.Sockets...)
		next = page.Next
		if next == 0 {
			return all, nil
		}
	}
}

// batches sends one request for each batch, and returns the cookies in the responses up to the first error.
func (c SocketClient) batches(ctx context.Context, path string, batches iter.Seq[[]Socket]) (all []uint64, err error) {
	for batch := range batches {
		var body []byte
		for i := range batch {
			body = fmt.Appendf(body, "%d:%d\n", batch[i].FD, batch[i].Cookie)
		}
		var cookies []uint64
		err := c.post(ctx, path, body, &cookies)
		if err != nil {
			return all, err
		}
		all = append(all, cookies...)
	}
	return all, nil
}

// post decodes the JSON of the response into result.
func (c SocketClient) post(ctx context.Context, path string, body []byte, result any) error {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://envoy"+path, bytes.NewReader(body))
	if err != nil {
		return err
	}
	resp, err := c.client.send(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	err = json.NewDecoder(resp.Body).Decode(result)
	if err != nil {
		return fmt.Errorf("decode Envoy's response to %s: %w", path, err)
	}
	return nil
}
