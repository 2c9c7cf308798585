package exchange

import (
	"cmp"
	"context"
	"errors"
	"hash/crc32"
	"io"
	"math/rand/v2"
	"sync"
	"time"
)

const (
	maxPiece     = 32_000 // grpc-go allocates 1 MiB for a message above 32 KiB
	trailerName  = "X-Exchange-Trailer"
	trailerValue = "end"
)

var (
	errCut    = errors.New("aborted as described")
	errUnread = errors.New("not read")
)

// text repeats in every body. Its length is a prime, so a lost or repeated buffer changes the hash.
var text = sync.OnceValue(func() []byte {
	random := rand.New(rand.NewPCG(1, 1))
	letters := make([]byte, 1_000_003)
	for i := range letters {
		letters[i] = 'a' + byte(random.IntN(26))
	}
	return letters
})

type (
	readerFunc func([]byte) (int, error)
	writerFunc func([]byte) (int, error)
)

func (f readerFunc) Read(p []byte) (int, error)  { return f(p) }
func (f writerFunc) Write(p []byte) (int, error) { return f(p) }

func (b Body) content() io.Reader {
	offset := b.Size
	return io.LimitReader(readerFunc(func(p []byte) (int, error) {
		n := copy(p, text()[offset%len(text()):])
		offset += n
		return n, nil
	}), int64(b.Size))
}

// receive reads the body from r until its end or an error.
func (b Body) receive(ctx context.Context, r io.Reader) Received {
	got, want := crc32.NewIEEE(), crc32.NewIEEE()
	buffer := make([]byte, min(b.Size+1, maxPiece))
	n, err := io.CopyBuffer(got, b.Read.limit(ctx, r), buffer)
	_, _ = io.CopyBuffer(want, io.LimitReader(b.content(), n), buffer)
	return Received{Bytes: int(n), Hash: got.Sum32(), Corrupt: got.Sum32() != want.Sum32(), Err: err}
}

// limit returns a reader that keeps the pace.
func (p Pace) limit(ctx context.Context, r io.Reader) io.Reader {
	offset, due := 0, time.Now()
	return readerFunc(func(buffer []byte) (int, error) {
		if offset == p.PauseAt && p.Pause > 0 {
			Await(ctx, p.Hold)
			due = time.Now().Add(p.Pause)
			p.Pause = 0
		}
		Pause(ctx, time.Until(due))
		size := min(len(buffer), cmp.Or(p.Piece, maxPiece))
		if offset < p.PauseAt {
			size = min(size, p.PauseAt-offset)
		}
		n, err := r.Read(buffer[:size])
		offset += n
		if p.Rate > 0 {
			due = due.Add(time.Duration(n) * time.Second / time.Duration(p.Rate))
		}
		return n, err
	})
}

// Pause idles as a peer does, for d or until ctx is done.
func Pause(ctx context.Context, d time.Duration) {
	if d <= 0 {
		return
	}
	select {
	case <-ctx.Done():
	case <-time.After(d):
	}
}

// Await waits until a channel is closed or ctx is done. It does not wait for a nil channel.
func Await(ctx context.Context, closed <-chan struct{}) {
	if closed == nil {
		return
	}
	select {
	case <-ctx.Done():
	case <-closed:
	}
}

// upload returns the request's body for the client to send.
func (e Exchange) upload(ctx context.Context) io.Reader {
	return e.Request.Write.limit(ctx, e.cutIf(e.Ending == UploadAborted, e.Request.content()))
}

// download returns the response's body for the server to send.
func (e Exchange) download(ctx context.Context) io.Reader {
	return e.Response.Write.limit(ctx, e.cutIf(e.Ending == ServerAborts || e.Ending == ServerDies, e.Response.content()))
}

func (e Exchange) receiveResponse(ctx context.Context, r io.Reader) Received {
	return e.Response.receive(ctx, e.cutIf(e.Ending == DownloadAborted, r))
}

// cutIf makes r fail with errCut after CutAt bytes.
func (e Exchange) cutIf(cut bool, r io.Reader) io.Reader {
	if !cut {
		return r
	}
	return io.MultiReader(io.LimitReader(r, int64(e.CutAt)), readerFunc(func([]byte) (int, error) { return 0, errCut }))
}

// send writes each piece of r with one call.
func send(write writerFunc, r io.Reader) error {
	_, err := io.CopyBuffer(write, r, make([]byte, maxPiece))
	return err
}

// joinMessages reads the messages that next returns as one body.
func joinMessages(next func() ([]byte, error)) io.Reader {
	var rest []byte
	return readerFunc(func(p []byte) (n int, err error) {
		if len(rest) == 0 {
			rest, err = next()
		}
		if err != nil {
			return 0, err
		}
		n = copy(p, rest)
		rest = rest[n:]
		return n, nil
	})
}

// run calls the functions that handle the two bodies at one end, and waits for both.
func (o Order) run(request, response func()) {
	switch o {
	case InTurn:
		request()
		response()
	case Early:
		response()
		request()
	case Duplex:
		var both sync.WaitGroup
		both.Go(request)
		response()
		both.Wait()
	}
}
