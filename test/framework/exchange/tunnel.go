package exchange

import (
	"cmp"
	"context"
	"io"
	"net"
)

// tunnel is one end of a connection whose directions end separately.
type tunnel struct {
	conn       net.Conn
	reader     io.Reader
	write      writerFunc
	closeWrite func() error
}

func (t tunnel) actAsClient(ctx context.Context, e Exchange) (response Received) {
	defer t.conn.Close()
	var err error
	e.Order.run(func() {
		err = t.send(e.upload(ctx), e.Ending)
	}, func() {
		response = e.receiveResponse(ctx, t.reader)
		t.interruptOn(response.Err, e.Ending)
	})
	response.Err = cmp.Or(err, response.Err) // Linux reports a reset once, to a write or to a read
	return response
}

func (t tunnel) actAsServer(ctx context.Context, e Exchange) (request Received) {
	defer t.conn.Close()
	var err error
	e.Order.run(func() {
		request = e.Request.receive(ctx, t.reader)
		t.interruptOn(request.Err, e.Ending)
	}, func() {
		err = t.send(e.download(ctx), e.Ending)
	})
	if e.Order != InTurn { // the write may have got the reset
		request.Err = cmp.Or(err, request.Err)
	}
	return request
}

func (t tunnel) send(body io.Reader, ending Ending) error {
	err := send(t.write, body)
	if err == nil {
		err = t.closeWrite()
	}
	t.interruptOn(err, ending)
	return err
}

func (t tunnel) interruptOn(err error, ending Ending) {
	if err != nil {
		ending.interrupt(t.conn)
	}
}
