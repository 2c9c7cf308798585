package requesttap

import (
	"fmt"
	"time"

	"aether.io/aether/internal/process/inspect"
)

// maxRequests is the number of unread requests that a tap keeps.
const maxRequests = 500

// tap holds the latest requests for one reader. They stay until a cursor confirms them, so a lost response loses none.
type tap struct {
	id    int64
	used  time.Time
	queue []*inspect.Request // shared with other taps, so read-only
	added uint64             // the last of these is the last in queue
}

// cursor is a reader's position. The zero value is the start of any tap.
type cursor struct {
	tap        int64
	read, gaps uint64 // tap.added and Hub.gaps at the last reading
}

const cursorFormat = "%d.%d.%d"

func parseCursor(text string) (c cursor, err error) {
	if text == "" {
		return c, nil
	}
	if _, err := fmt.Sscanf(text, cursorFormat, &c.tap, &c.read, &c.gaps); err != nil {
		return c, fmt.Errorf("parameter cursor: must come from the last response: %w", err)
	}
	return c, nil
}

func (t *tap) add(r *inspect.Request) {
	t.keep(maxRequests - 1)
	t.queue, t.added = append(t.queue, r), t.added+1
}

// keep discards all but the last n requests.
func (t *tap) keep(n uint64) {
	if size := uint64(len(t.queue)); size > n {
		clear(t.queue[:size-n])
		t.queue = t.queue[size-n:]
	}
}

func (t *tap) read(from cursor, gaps uint64) inspect.Requests {
	out := inspect.Requests{Cursor: fmt.Sprintf(cursorFormat, t.id, t.added, gaps)}
	switch {
	case from == cursor{}:
	case from.tap != t.id || from.read > t.added:
		from, out.Problem = cursor{}, "the tap expired or the process restarted, so requests may be missing"
	case from.gaps != gaps:
		out.Problem = "Envoy dropped requests under load or restarted, so requests may be missing"
	}
	unread := t.added - from.read
	t.keep(unread)
	out.Requests, out.Dropped = make([]inspect.Request, len(t.queue)), unread-uint64(len(t.queue))
	for i, r := range t.queue {
		out.Requests[i] = *r
	}
	return out
}
