package exchange

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"net"
	"net/http"
)

func (c *Client) runBlocking(ctx context.Context, call *call) (int, Received) {
	conn, err := c.reuseOrConnect(ctx)
	if err != nil {
		return 0, Received{Err: err}
	}
	response, err := c.writeThenRead(ctx, conn, call)
	if err != nil {
		call.Ending.interrupt(conn)
		return 0, Received{Err: err}
	}
	got := call.receiveHTTP(ctx, response)
	switch {
	case got.Err != nil:
		call.Ending.interrupt(conn)
	case response.Close || call.Close || call.Ending != Orderly:
		_ = conn.Close()
	default:
		c.idle = conn
	}
	return response.StatusCode, got
}

func (c *Client) reuseOrConnect(ctx context.Context) (net.Conn, error) {
	conn := c.idle
	c.idle = nil
	if conn == nil {
		return c.connect(ctx, "http/1.1")
	}
	return conn, nil
}

func (c *Client) writeThenRead(ctx context.Context, conn net.Conn, call *call) (*http.Response, error) {
	request := c.newRequest(ctx, call)
	downgrade := c.Protocol == BlockingHTTP10
	err := request.Write(writerFunc(func(p []byte) (int, error) {
		if downgrade { // net/http writes only HTTP/1.1
			p = bytes.Replace(p, []byte("HTTP/1.1"), []byte("HTTP/1.0"), 1)
			downgrade = false
		}
		return conn.Write(p)
	}))
	if err != nil {
		return nil, fmt.Errorf("write the request: %w", err)
	}
	if call.Ending == ClientHalfCloses {
		_ = closeWrite(conn) // the read reports a broken connection
	}
	return http.ReadResponse(bufio.NewReader(conn), request)
}
