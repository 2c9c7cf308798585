// Package timeout runs file system operations with a time limit, so that a hung network mount cannot
// block the caller. An operation that takes too long returns ErrTimeout, and its path is reported
// later if it completes.
//
// A system call cannot be canceled, so its goroutine stays blocked. The number of such goroutines is
// limited, and no new operation starts on a path that is still hung.
package timeout

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"sync"
	"time"

	"aether.io/aether/internal/process/backoff"
)

// Defaults for Config.
const (
	DefaultTimeout = 2 * time.Second
	DefaultRetry   = time.Second
)

const (
	// maxHung limits the operations that may hang at once. Operations that follow symlinks are limited
	// to half, because many links can point to one hung mount and regular files must stay readable.
	maxHung = 64
	// hungDivisor shortens the timeout while any operation is hung. Further operations are then likely
	// to hang too, and their delays would add up.
	hungDivisor = 8
	// maxRetry is the longest delay before a timed-out read is retried.
	maxRetry = 5 * time.Minute
	// maxTimeout limits the extended timeout of a path that was slow before.
	maxTimeout = time.Minute
)

// ErrTimeout means that the file system did not respond in time. The path may or may not exist.
var ErrTimeout = errors.New("file system operation timed out")

// Config configures a Disk.
type Config struct {
	Timeout time.Duration // per operation, extended for slow paths; defaults to DefaultTimeout
	Retry   time.Duration // first delay before retrying a timed-out read; defaults to DefaultRetry
	Wake    func()        // optional; called from any goroutine when Recovered has new paths
	// Before, if set, runs before each operation in that operation's goroutine. Tests use it to
	// simulate a hung mount.
	Before func(path string)
}

// Disk runs file system operations with a timeout. It is safe for concurrent use.
type Disk struct {
	cfg  Config
	stop chan struct{} // closed by Close

	mu        sync.Mutex               // guards the fields below
	blocked   map[string]bool          // paths whose operation timed out and has not returned
	waiting   map[string]bool          // paths skipped because too many operations were hung
	slow      map[string]time.Duration // extended timeouts of paths that were slow
	recovered []string                 // paths that are ready to retry
}

// New returns a Disk.
func New(cfg Config) *Disk {
	if cfg.Timeout == 0 {
		cfg.Timeout = DefaultTimeout
	}
	if cfg.Retry == 0 {
		cfg.Retry = DefaultRetry
	}
	if cfg.Wake == nil {
		cfg.Wake = func() {}
	}
	return &Disk{
		cfg: cfg, stop: make(chan struct{}),
		blocked: map[string]bool{}, waiting: map[string]bool{}, slow: map[string]time.Duration{},
	}
}

// Close stops all retries. It cannot interrupt a blocked system call.
func (d *Disk) Close() { close(d.stop) }

// Recovered returns and clears the paths that timed out or were skipped and can now be retried.
func (d *Disk) Recovered() []string {
	d.mu.Lock()
	defer d.mu.Unlock()
	out := d.recovered
	d.recovered = nil
	slices.Sort(out)
	return slices.Compact(out)
}

// LinkMode specifies whether an operation may follow a symlink.
type LinkMode bool

// Link modes.
const (
	NoFollow LinkMode = false // the operation accesses only the path itself
	Follow   LinkMode = true  // the operation may reach another file system
)

// Do runs an operation on a path. It returns ErrTimeout if the operation takes too long, if the path
// is still hung, or if too many operations are hung. The function may keep running after Do returns,
// so it must not modify shared state.
func Do[T any](d *Disk, path string, mode LinkMode, do func() (T, error)) (T, error) {
	var none T
	timeout, err := d.begin(path, mode)
	if err != nil {
		return none, err
	}
	type answer struct {
		value T
		err   error
	}
	answers := make(chan answer, 1)
	call := &call{disk: d, path: path, began: time.Now()}
	go func() {
		var a answer
		if !call.run(func() error { a.value, a.err = do(); return a.err }) {
			return
		}
		call.end(func() { answers <- a })
	}()
	timer := time.NewTimer(timeout)
	defer timer.Stop()
	select {
	case a := <-answers:
		return a.value, a.err
	case <-timer.C:
	}
	if call.giveUp() {
		return none, ErrTimeout
	}
	a := <-answers
	return a.value, a.err
}

// begin returns the timeout for an operation, or an error if the operation must be skipped.
func (d *Disk) begin(path string, mode LinkMode) (time.Duration, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	bound := maxHung
	if mode == Follow {
		bound /= 2
	}
	switch n := len(d.blocked); {
	case d.blocked[path]:
		return 0, ErrTimeout
	case n >= bound:
		d.waiting[path] = true
		return 0, fmt.Errorf("skipped because %d other operations are hung: %w", n, ErrTimeout)
	case n > 0:
		return max(d.cfg.Timeout/hungDivisor, d.slow[path]), nil
	}
	return max(d.cfg.Timeout, d.slow[path]), nil
}

// call is one running operation.
type call struct {
	disk  *Disk
	path  string
	began time.Time

	abandoned, ended bool // guarded by disk.mu
}

// run performs the operation, and retries it with backoff while it fails with a read deadline. It
// returns false if the Disk is closed first.
func (c *call) run(do func() error) bool {
	d := c.disk
	retry := backoff.Exact(d.cfg.Retry, maxRetry)
	for {
		if d.cfg.Before != nil {
			d.cfg.Before(c.path)
		}
		if err := do(); !errors.Is(err, os.ErrDeadlineExceeded) {
			return true
		}
		timer := time.NewTimer(retry.Next())
		select {
		case <-d.stop:
			timer.Stop()
			return false
		case <-timer.C:
		}
	}
}

// end delivers the result. If the caller has timed out, it marks the path as recovered instead.
func (c *call) end(deliver func()) {
	d := c.disk
	d.mu.Lock()
	defer d.mu.Unlock()
	c.ended = true
	if !c.abandoned {
		delete(d.slow, c.path)
		deliver() // the channel is buffered, so this does not block
		return
	}
	d.slow[c.path] = min(2*time.Since(c.began), maxTimeout)
	delete(d.blocked, c.path)
	d.recovered = append(d.recovered, c.path)
	for path := range d.waiting {
		d.recovered = append(d.recovered, path)
	}
	clear(d.waiting)
	d.cfg.Wake()
}

// giveUp marks the operation as hung and returns true, unless it has just finished.
func (c *call) giveUp() bool {
	d := c.disk
	d.mu.Lock()
	defer d.mu.Unlock()
	if !c.ended {
		c.abandoned = true
		d.blocked[c.path] = true
	}
	return c.abandoned
}
