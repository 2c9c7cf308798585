package authservice

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"net/http"
	"sync/atomic"
	"time"

	"golang.org/x/sync/singleflight"
	"k8s.io/utils/lru"

	"aether.io/aether/internal/proxy/authservice/session"
)

const (
	// The result of a refresh is kept for the requests that a browser sends before it receives the new cookie.
	outcomeLifetime = 2 * time.Minute
	maxOutcomeBytes = 16 << 20
	outcomeOverhead = 512
	maxSuccessors   = 16 // kept results to follow, if they have expired too

	// retryDelay paces a client that waits for the session that another proxy has refreshed.
	retryDelay = 500 * time.Millisecond
	// outageGrace is how long the failures to refresh one session count as an outage, before its user may log in again.
	outageGrace = 30 * time.Second
)

// renew decides about a request whose session has expired. anonymous handles it if the session has ended.
// No failure removes the cookies, so a session continues after an outage.
func (v visit) renew(ctx context.Context, old session.Session, anonymous func(context.Context) answer) answer {
	s, err := v.refreshes.get(ctx, v.login, old)
	if err == nil {
		err = v.jar.Save(s)
	}
	var a answer
	switch refused, unavailable := errors.Is(err, errRefused), errors.Is(err, errUnavailable); {
	case err == nil:
		return v.admit(s)
	case refused && !unavailable: // the normal end of a session is not logged
		return v.afterRefusal(ctx, old, anonymous)
	case refused:
		a = v.afterRefusal(ctx, old, anonymous)
	case unavailable:
		since := v.jar.RecordFailure(old)
		if !v.shouldLogInAgain(since) {
			return providerFailed(err)
		}
		a = anonymous(ctx)
	default:
		a = anonymous(ctx)
	}
	a.err = fmt.Errorf("refresh a session: %w", err)
	return a
}

// shouldLogInAgain reports whether to stop waiting for the provider, because any failure may concern only one
// session. A script's 401 often makes the application leave its page, so it needs evidence that the provider works.
func (v visit) shouldLogInAgain(failingSince time.Time) bool {
	servesOthers := time.Since(time.Unix(v.lastIssued.Load(), 0)) < outageGrace
	return time.Since(failingSince) > outageGrace && (v.request.isPage() || servesOthers)
}

// afterRefusal allows for another proxy that has just used the refresh token. A page can pass through the provider.
// Other requests are repeated until the browser has that proxy's response.
func (v visit) afterRefusal(ctx context.Context, old session.Session, anonymous func(context.Context) answer) answer {
	if v.request.isPage() || v.request.header.Get("upgrade") != "" || !v.jar.MayRetry(old) {
		return anonymous(ctx)
	}
	select {
	case <-time.After(retryDelay):
	case <-ctx.Done():
	}
	return redirect(http.StatusTemporaryRedirect, v.absolute(v.request.URI))
}

// refreshes makes sure that this proxy refreshes a session only once, because a refresh token may be valid once.
type refreshes struct {
	running  singleflight.Group
	outcomes *lru.Cache
	bytes    atomic.Int64
}

type outcome struct {
	session session.Session
	err     error
	at      time.Time
}

func (o outcome) size() int64 {
	return int64(outcomeOverhead + len(o.session.IDToken) + len(o.session.AccessToken) + len(o.session.RefreshToken) + len(o.session.UserInfo))
}

func newRefreshes() *refreshes {
	r := &refreshes{}
	r.outcomes = lru.NewWithEvictionFunc(0, func(_ lru.Key, o any) { r.bytes.Add(-o.(outcome).size()) })
	return r
}

// get returns the newest successor of a session.
func (r *refreshes) get(ctx context.Context, l *login, s session.Session) (session.Session, error) {
	start := time.Now()
	for range maxSuccessors {
		o := r.successor(ctx, l, s)
		if s = o.session; o.err != nil || l.current(s) || !o.at.Before(start) {
			return s, o.err
		}
	}
	return session.Session{}, errRefused
}

func (r *refreshes) successor(ctx context.Context, l *login, old session.Session) outcome {
	sum := sha256.Sum256(fmt.Appendf(nil, "%x %d %s", l.CookieKey, old.Expiry.UnixMilli(), old.RefreshToken))
	key := string(sum[:])
	result, _, _ := r.running.Do(key, func() (any, error) {
		if o, known := r.outcomes.Get(key); known && time.Since(o.(outcome).at) < outcomeLifetime {
			return o, nil
		}
		s, err := l.refresh(context.WithoutCancel(ctx), old) // the new token must not be lost if the client leaves
		o := outcome{s, err, time.Now()}
		if !errors.Is(err, errUnavailable) {
			r.outcomes.Remove(key)
			r.outcomes.Add(key, o)
			for r.bytes.Add(o.size()); r.bytes.Load() > maxOutcomeBytes; {
				r.outcomes.RemoveOldest()
			}
		}
		return o, nil
	})
	return result.(outcome)
}
