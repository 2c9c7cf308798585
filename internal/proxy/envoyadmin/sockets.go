package envoyadmin

import (
	"bytes"
	"context"
	"fmt"
	"net/http"
	"slices"
	"strconv"
)

// maxAborts limits how long one request occupies a worker.
const maxAborts = 1000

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
func (c SocketClient) List(ctx context.Context) (all SocketList, err error) {
	for next := 0; ; {
		var page struct {
			SocketList
			Next int `json:"next"`
		}
		if err := c.client.GetJSON(ctx, "/sockets?"+strconv.Itoa(next), &page); err != nil {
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

// Abort resets connections, and returns the number of those that still existed.
func (c SocketClient) Abort(ctx context.Context, sockets []Socket) (aborted int, err error) {
	for batch := range slices.Chunk(sockets, maxAborts) {
		n, err := c.abort(ctx, batch)
		if err != nil {
			return aborted, fmt.Errorf("abort Envoy's connections: %w", err)
		}
		aborted += n
	}
	return aborted, nil
}

func (c SocketClient) abort(ctx context.Context, sockets []Socket) (aborted int, err error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	var body bytes.Buffer
	for i := range sockets {
		fmt.Fprintf(&body, "%d:%d\n", sockets[i].FD, sockets[i].Cookie)
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://envoy/abort", &body)
	if err != nil {
		return 0, err
	}
	resp, err := c.client.send(req)
	if err != nil {
		return 0, err
	}
	defer resp.Body.Close()
	_, err = fmt.Fscan(resp.Body, &aborted)
	return aborted, err
}
