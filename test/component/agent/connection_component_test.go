//go:build component

package agent_test

import (
	"bufio"
	"errors"
	"net"
	"net/http"
	"testing"
	"time"

	"aether.io/aether/test/framework/netns"
)

var errDial = errors.New("the client opens another connection")

// oneConnection sends requests, one at a time, over the first connection that it opens. An http.Transport
// cannot do that on a busy machine: it drops a connection whose writer is not scheduled for 50 ms.
type oneConnection struct {
	pod       *netns.Pod
	conn      net.Conn
	responses *bufio.Reader
	closed    bool // the server has announced that it closes the connection
}

func onOneConnection(t *testing.T, pod *netns.Pod) *http.Client {
	c := &oneConnection{pod: pod}
	t.Cleanup(c.CloseIdleConnections)
	return &http.Client{Transport: c}
}

// CloseIdleConnections is called by the method of http.Client.
func (c *oneConnection) CloseIdleConnections() {
	if c.conn != nil {
		_ = c.conn.Close()
	}
}

func (c *oneConnection) RoundTrip(req *http.Request) (*http.Response, error) {
	if c.closed {
		return nil, errDial
	}
	if c.conn == nil {
		conn, err := c.pod.DialContext(req.Context(), "tcp", req.URL.Host)
		if err != nil {
			return nil, err
		}
		c.conn, c.responses = conn, bufio.NewReader(conn)
	}
	if err := errors.Join(c.conn.SetDeadline(time.Now().Add(timeout)), req.Write(c.conn)); err != nil {
		return nil, err
	}
	resp, err := http.ReadResponse(c.responses, req)
	c.closed = err == nil && resp.Close
	return resp, err
}
