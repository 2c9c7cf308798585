package shed

import (
	"slices"
	"testing"

	"aether.io/aether/internal/proxy/envoyadmin"
)

const (
	kib, mib = 1 << 10, 1 << 20
	port     = 443
)

type socket = envoyadmin.Socket

func listOf(sockets ...socket) envoyadmin.SocketList {
	return envoyadmin.SocketList{Ports: []uint16{port, 80}, Sockets: sockets}
}

func TestOrderOfShedding(t *testing.T) {
	var (
		paused     = socket{Cookie: 1, Port: port, Memory: 90 * kib, Unsent: 64 * kib, Sent: mib, SentAgo: 900, ReceivedAgo: 1000}
		itsBackend = socket{Cookie: 2, Memory: 320 * kib, Unread: 320 * kib, Received: mib, SentAgo: 1000, ReceivedAgo: 900}
		fast       = socket{Cookie: 3, Port: port, Memory: 3 * mib, Unsent: 64 * kib, Sent: 90 * mib, ReceivedAgo: 1000}
		upload     = socket{Cookie: 4, Port: port, Received: 900 * kib, Sent: 4 * kib, SentAgo: 1000, ReceivedAgo: 50}
		form       = socket{Cookie: 5, Port: port, Received: 100 * kib, Sent: 4 * kib, SentAgo: 5010, ReceivedAgo: 5000}
		answered   = socket{Cookie: 6, Port: port, Received: 900 * kib, Sent: 4 * kib, SentAgo: 40, ReceivedAgo: 50}
		longPoll   = socket{Cookie: 7, Port: port, Received: 20 * kib, SentAgo: 60_000, ReceivedAgo: 50_000}
		pooled     = socket{Cookie: 8, Received: mib, Sent: kib, SentAgo: 1000, ReceivedAgo: 900}
		blocked    = socket{Cookie: 9, Memory: 20 * kib, Unsent: 16 * kib, Sent: 2 * mib, SentAgo: 900, ReceivedAgo: 1000}
		itsClient  = socket{Cookie: 10, Port: port, Memory: 4 * mib, Unread: 4 * mib, Received: 6 * mib, SentAgo: 1000, ReceivedAgo: 900}
		unbounded  = socket{Cookie: 11, Memory: 6 * mib, Unread: 6 * mib, Received: 7 * mib, SentAgo: 1000, ReceivedAgo: 900}
		abandoned  = socket{Cookie: 12, Port: port, Memory: 70 * kib, Unsent: 64 * kib, Sent: mib, SentAgo: 9000, ReceivedAgo: 9900}
	)
	for name, tt := range map[string]struct {
		sockets []socket
		amount  int64
		want    []socket
	}{
		"nothing without an excess":                   {[]socket{paused, upload}, 0, nil},
		"the client's end frees the backend's too":    {[]socket{itsBackend, paused}, 500 * kib, []socket{paused}},
		"the backend of an HTTP/2 stream comes last":  {[]socket{unbounded, form}, mib, []socket{form, unbounded}},
		"a large backend socket ends with its client": {[]socket{unbounded, paused}, 100 * mib, []socket{paused}},
		"the longest pause first":                     {[]socket{paused, abandoned}, 1, []socket{abandoned}},
		"a paused download before a larger fast one":  {[]socket{fast, itsBackend, itsBackend, paused}, 1, []socket{paused}},
		"a large upload before a small one":           {[]socket{form, upload}, 1, []socket{upload}},
		"the backend's end of a blocked upload":       {[]socket{itsClient, blocked}, 5 * mib, []socket{blocked}},
		"never those that hold nothing":               {[]socket{answered, longPoll, pooled}, 100 * mib, nil},
	} {
		t.Run(name, func(t *testing.T) {
			got, _ := choose(weigh(tt.sockets, uploads{}.next(listOf(tt.sockets...))), tt.amount, true)
			if !slices.Equal(got, tt.want) {
				t.Errorf("got %+v, want %+v", got, tt.want)
			}
		})
	}
}

func TestUploadOnAReusedConnection(t *testing.T) {
	var u uploads
	for _, step := range []struct {
		name   string
		socket socket
		want   int64
	}{
		{"a short request after many", socket{Received: 5 * mib, Sent: 50 * mib, SentAgo: 10}, 0},
		{"an upload starts", socket{Received: 5*mib + 300*kib, Sent: 50 * mib, SentAgo: 100}, 300 * kib},
		{"it continues", socket{Received: 5*mib + 800*kib, Sent: 50 * mib, SentAgo: 200}, 800 * kib},
		{"it outgrows the retry buffer", socket{Received: 30 * mib, Sent: 50 * mib, SentAgo: 300}, mib},
		{"it is answered", socket{Received: 30 * mib, Sent: 50*mib + kib, ReceivedAgo: 10}, 0},
		{"another request", socket{Received: 30*mib + kib, Sent: 50*mib + kib, SentAgo: 10}, kib},
	} {
		step.socket.Port = port
		u = u.next(listOf(step.socket))
		if got := u.heap(&step.socket); got != step.want {
			t.Errorf("%s: got %d bytes, want %d", step.name, got, step.want)
		}
	}
}

func TestStreamsInOneDirectionDoNotCountTheHeapOfOthers(t *testing.T) {
	const idle = 2000
	streams := slices.Repeat([]socket{{Port: port, Received: mib, SentAgo: 10}}, 80)
	for heap, want := range map[int64]int{48 * mib: 0, 130 * mib: len(streams)} {
		if got := fitToHeap(weigh(streams, uploads{}.next(listOf(streams...))), heap, idle); len(got) != want {
			t.Errorf("with a heap of %d MiB, %d may be closed, want %d", heap/mib, len(got), want)
		}
	}
}

func TestBackendSocketsWaitForStreamResets(t *testing.T) {
	source := socket{Cookie: 1, Memory: 6 * mib, Unread: 6 * mib, Received: 7 * mib}
	chosen, remaining := choose(weigh([]socket{source}, nil), mib, false)
	if len(chosen) > 0 || remaining != mib {
		t.Errorf("chose %+v, and left %d bytes to Envoy", chosen, remaining)
	}
}

// Otherwise Envoy would be asked for resets only when there is no time left for them.
func TestSmallBackendSocketsCountTowardTheLimit(t *testing.T) {
	source := socket{Memory: 320 * kib, Unread: 320 * kib, Received: mib}
	got := total(weigh([]socket{source, source}, nil), 0)
	if got != 640*kib {
		t.Errorf("two stalled streams count as %d KiB, want 640", got/kib)
	}
}
