package exchange

import (
	"context"
	"io"
	"net"
	"net/http"

	"github.com/gorilla/websocket"
)

func (e Exchange) serveWebSocket(ctx context.Context, w http.ResponseWriter, r *http.Request) Received {
	if e.Status >= http.StatusBadRequest {
		w.WriteHeader(e.Status)
		return Received{Err: errUnread}
	}
	socket, err := new(websocket.Upgrader).Upgrade(w, r, nil)
	if err != nil {
		return Received{Err: err}
	}
	stop := context.AfterFunc(ctx, func() { _ = socket.Close() })
	defer stop()
	return webSocketTunnel(socket).actAsServer(ctx, e)
}

func (c *Client) runWebSocket(ctx context.Context, call *call) (int, Received) {
	dialer := websocket.Dialer{
		WriteBufferSize: maxPiece,
		NetDialContext:  func(ctx context.Context, _, _ string) (net.Conn, error) { return c.connect(ctx, "http/1.1") },
	}
	socket, response, err := dialer.DialContext(ctx, "ws://"+c.Host+call.path(), c.Header)
	switch {
	case response == nil:
		return 0, Received{Err: err}
	case socket == nil:
		return response.StatusCode, Received{}
	}
	return response.StatusCode, webSocketTunnel(socket).actAsClient(ctx, call.Exchange)
}

// webSocketTunnel ends each direction with a Close frame.
func webSocketTunnel(socket *websocket.Conn) tunnel {
	socket.SetCloseHandler(func(int, string) error { return nil })
	return tunnel{
		conn: socket.NetConn(),
		reader: joinMessages(func() ([]byte, error) {
			_, message, err := socket.ReadMessage()
			if websocket.IsCloseError(err, websocket.CloseNormalClosure) {
				return nil, io.EOF
			}
			return message, err
		}),
		write: func(p []byte) (int, error) { return len(p), socket.WriteMessage(websocket.BinaryMessage, p) },
		closeWrite: func() error {
			return socket.WriteMessage(websocket.CloseMessage, websocket.FormatCloseMessage(websocket.CloseNormalClosure, ""))
		},
	}
}
