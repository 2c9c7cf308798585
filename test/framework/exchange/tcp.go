package exchange

import (
	"context"
	"io"
	"net"
	"testing"
)

// ServeTCP serves connections that start with the ID of an exchange. The listener may come from tls.NewListener.
func (s *Server) ServeTCP(t testing.TB, l net.Listener) {
	ctx := t.Context()
	t.Cleanup(func() { _ = l.Close() })
	go func() {
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			go s.serveConn(ctx, conn)
		}
	}()
}

func (s *Server) serveConn(ctx context.Context, conn net.Conn) {
	defer conn.Close()
	stop := context.AfterFunc(ctx, func() { _ = conn.Close() })
	defer stop()
	id := make([]byte, idLength)
	_, _ = io.ReadFull(conn, id) // a partial ID is unknown
	e, result := s.attempt(string(id))
	if result != nil {
		result <- tcpTunnel(conn).actAsServer(ctx, e)
	}
}

func (c *Client) runTCP(ctx context.Context, call *call) Received {
	conn, err := c.connect(ctx)
	if err != nil {
		return Received{Err: err}
	}
	_, err = io.WriteString(conn, call.id)
	if err != nil {
		return Received{Err: err}
	}
	if call.Ending == UploadAborted { // otherwise the reset could discard the ID
		Await(ctx, call.arrived)
	}
	return tcpTunnel(conn).actAsClient(ctx, call.Exchange)
}

func tcpTunnel(conn net.Conn) tunnel {
	return tunnel{conn: conn, reader: conn, write: conn.Write, closeWrite: func() error { return closeWrite(conn) }}
}
