package authservice

import (
	"context"
	"errors"
	"sync"
)

// The memory that checks in progress may use, in bytes. A provider that hangs then affects only its policy.
const (
	policyBudget    = 24 << 20
	namespaceBudget = 48 << 20
	totalBudget     = 192 << 20

	namespaceReserve = 2 << 20 // on a node, whose pods limit the number of namespaces

	checkOverhead = 24 << 10 // for goroutines and buffers
	headerCopies  = 3
)

var (
	errBudget = errors.New("too many checks are in progress")
	errQueue  = errors.New("too many passwords are waiting to be hashed")
)

// budget accounts for the checks in progress. The zero value is empty.
type budget struct {
	divisor int // lowers all limits; optional
	reserve int // what a namespace may use even if others have used up the total

	mu   sync.Mutex
	used map[string]int // by policy and by namespace; the total has the empty key
}

// take admits a check whose request has the given size, if it fits.
func (b *budget) take(o owner, size int) (release func(), admitted bool) {
	cost := (checkOverhead + headerCopies*size) * max(1, b.divisor)
	b.mu.Lock()
	defer b.mu.Unlock()
	exhausted := b.used[""]+cost > totalBudget && b.used[o.namespace]+cost > b.reserve
	if b.used[o.policy]+cost > policyBudget || b.used[o.namespace]+cost > namespaceBudget || exhausted {
		return nil, false
	}
	b.add(o, cost)
	return func() {
		b.mu.Lock()
		defer b.mu.Unlock()
		b.add(o, -cost)
	}, true
}

func (b *budget) add(o owner, cost int) {
	if b.used == nil {
		b.used = map[string]int{}
	}
	for _, key := range []string{o.policy, o.namespace, ""} {
		if b.used[key] += cost; b.used[key] == 0 {
			delete(b.used, key)
		}
	}
}

// maxWaiting limits the callers that hold or wait for one of the locks.
const maxWaiting = 128

// locks is a set of named locks whose waiters are served in order. The zero value is ready to use.
type locks struct {
	mu    sync.Mutex
	byKey map[string]*lock
}

type lock struct {
	held  chan struct{} // capacity 1
	users int           // guarded by locks.mu
}

// acquire takes the named lock. It returns errQueue if too many callers wait for it, or if ctx ends first.
func (ls *locks) acquire(ctx context.Context, key string) (release func(), err error) {
	l, users := ls.count(key, 1)
	if users <= maxWaiting {
		select {
		case l.held <- struct{}{}:
			return func() { <-l.held; ls.count(key, -1) }, nil
		case <-ctx.Done():
		}
	}
	ls.count(key, -1)
	return nil, errQueue
}

func (ls *locks) count(key string, change int) (l *lock, users int) {
	ls.mu.Lock()
	defer ls.mu.Unlock()
	if l = ls.byKey[key]; l == nil {
		if ls.byKey == nil {
			ls.byKey = map[string]*lock{}
		}
		l = &lock{held: make(chan struct{}, 1)}
		ls.byKey[key] = l
	}
	if l.users += change; l.users == 0 {
		delete(ls.byKey, key)
	}
	return l, l.users
}
