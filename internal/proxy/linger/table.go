package linger

import (
	"errors"
	"sync"
	"time"

	"aether.io/aether/internal/process/run"
	"aether.io/aether/internal/proxy/envoyadmin"
)

var errFull = errors.New("the held sockets already take half of the limit of open files")

// terms describes why a socket is held.
type terms struct {
	until  time.Time // when to release it, if Envoy has not closed it by then
	upload bool      // the client may send the rest of a request body
}

// entry is a socket that Envoy has open.
type entry struct {
	terms
	envoyFD   int
	duplicate descriptor // noDescriptor until it arrives
}

// table owns the duplicates of the sockets that Envoy has open. It is safe for concurrent use.
type table struct {
	added run.Signal

	mu      sync.Mutex
	entries map[uint64]*entry // by cookie
	limit   int
}

func newTable() *table {
	return &table{added: run.NewSignal(), entries: map[uint64]*entry{}, limit: openFiles() / 2}
}

// expect adds sockets or extends their terms, and returns those that lack a duplicate. It also returns an
// error if some do not fit.
func (t *table) expect(sockets []envoyadmin.Socket, wanted terms) (missing []envoyadmin.Socket, err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for i := range sockets {
		s := &sockets[i]
		e := t.entries[s.Cookie]
		if e == nil && len(t.entries) >= t.limit {
			err = errFull
			continue
		}
		if e == nil {
			e = &entry{envoyFD: s.FD, duplicate: noDescriptor}
			t.entries[s.Cookie] = e
		}
		e.upload = e.upload || wanted.upload
		if wanted.until.After(e.until) {
			e.until = wanted.until
		}
		if e.duplicate == noDescriptor {
			missing = append(missing, *s)
		}
	}
	t.added.Send()
	return missing, err
}

// attach stores a duplicate, or closes it if none is expected.
func (t *table) attach(d descriptor) {
	t.mu.Lock()
	defer t.mu.Unlock()
	e := t.entries[d.cookie()]
	if e == nil || e.duplicate != noDescriptor {
		d.close()
		return
	}
	e.duplicate = d
}

// release closes the duplicates of the selected sockets, and returns the number of the others.
func (t *table) release(selects func(*entry) bool) int {
	t.mu.Lock()
	defer t.mu.Unlock()
	for cookie, e := range t.entries {
		if selects(e) {
			e.duplicate.close()
			delete(t.entries, cookie)
		}
	}
	return len(t.entries)
}

// attached returns the sockets that have a duplicate.
func (t *table) attached() (sockets []envoyadmin.Socket) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for cookie, e := range t.entries {
		if e.duplicate != noDescriptor {
			sockets = append(sockets, envoyadmin.Socket{FD: e.envoyFD, Cookie: cookie})
		}
	}
	return sockets
}

// hasReceived reports whether a socket is held, and has received data within a period.
func (t *table) hasReceived(cookie uint64, period time.Duration) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	e := t.entries[cookie]
	return e != nil && e.duplicate.hasReceived(period)
}

// take removes a socket that attached has returned. The caller must close its duplicate.
func (t *table) take(cookie uint64) *entry {
	t.mu.Lock()
	defer t.mu.Unlock()
	e := t.entries[cookie]
	delete(t.entries, cookie)
	return e
}

func (t *table) clear() { t.release(func(*entry) bool { return true }) }
