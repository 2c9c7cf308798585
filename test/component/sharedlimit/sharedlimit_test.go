//go:build cluster && long

package sharedlimit_test

import (
	"fmt"
	"math"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"aether.io/aether/test/cluster/build"
	"aether.io/aether/test/framework/canary"
	"aether.io/aether/test/framework/keypair"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/programs"
	"aether.io/aether/test/framework/wait"
)

type suite struct {
	proxies
	server *valkey
}

func TestLongSharedLimits(t *testing.T) {
	s := suite{server: startValkey(t)}
	for range 3 {
		s.proxies = append(s.proxies, startProxy(t, programs.Dir(t), s.server, "test"))
	}
	s.expectShared(t)
	t.Run("counts", s.counts)
	t.Run("rate", s.steadyRate)
	t.Run("keys", s.keys)
	t.Run("installations", s.installations)
	t.Run("released", s.releasedProxy)
	t.Run("stored format", s.storedFormat)
	t.Run("outages", s.outages)
	t.Run("credentials", s.credentials)
	t.Run("no controller", s.withoutController)
	t.Run("secrecy", s.secrecy)
}

func (s suite) counts(t *testing.T) {
	s.expect(t, "shop", "", 2, 3)
	s.expect(t, "local", newKey(), quota+5, 3*quota)
	key := newKey()
	s.expect(t, "quota", key, quota, quota)
	s.expect(t, "www.quota", key, 1, 0)

	// A request above one limit takes no token of the other.
	for range 5 {
		s.expect(t, "both", newKey(), 2, 2)
	}

	for i, odd := range []string{"", "\xff\xfe", "\xe0\x80\x80", "\xed\xa0\x80", "é", strings.Repeat("x", 2000)} {
		// Some of these values share a bucket, so each gets a new route.
		name := fmt.Sprint("odd", i)
		for _, p := range s.proxies {
			must.Get(p.Apply(t.Context(), "odd.yaml", route(name, "{shared: true, requests: 2, unit: Day, per: Header, header: X-Key}")))(t)
			wait.Until(t, "the route", func() bool {
				status, _ := p.Get(t.Context(), http.DefaultClient, port, name+".example.com", "/")
				return status != http.StatusNotFound
			})
		}
		must.NoError(t, s.server.FlushAll(t.Context()).Err())
		s.expect(t, name, odd, 2, 2)
	}
}

// steadyRate repeats its measurement, because a client without CPU time leaves tokens unused.
func (s suite) steadyRate(t *testing.T) {
	wait.For(t, "a rate within 5% of the limit", func() error {
		for i := range 6 * rate { // These requests use up the burst.
			s.proxies[i%3].admits(t, "rate", "")
		}
		start, admitted := time.Now(), 0
		for i := 0; time.Since(start) < 4*time.Second; i++ {
			if s.proxies[i%3].admits(t, "rate", "") {
				admitted++
			}
		}
		got := float64(admitted) / time.Since(start).Seconds()
		t.Logf("admitted %.1f requests per second", got)
		return wait.Expect(math.Abs(got/rate-1) <= 0.05, "%.1f requests per second, want %d", got, rate)
	}, wait.Timeout(time.Minute))
}

func (s suite) keys(t *testing.T) {
	const maxBuckets = 65536
	ctx := t.Context()
	must.NoError(t, s.server.FlushAll(ctx).Err())
	s.expect(t, "quota", newKey(), 1, 3)
	var limit string
	for _, name := range must.Get(s.server.Keys(ctx, "*").Result())(t) {
		ttl, buckets := s.server.TTL(ctx, name).Val(), s.server.ZRange(ctx, name, 0, -1).Val()
		if ttl == -1 || ttl > 24*time.Hour || strings.Contains(fmt.Sprint(name, buckets), "Canary") {
			t.Errorf("%s has the lifetime %s and the buckets %v", name, ttl, buckets)
		}
		if ttl > time.Minute {
			limit = name
		}
	}
	var others []redis.Z
	for i := range maxBuckets - 1 {
		others = append(others, redis.Z{Member: i, Score: float64(time.Now().Add(time.Hour).UnixMicro())})
	}
	must.NoError(t, s.server.ZAdd(ctx, limit, others...).Err())
	s.expect(t, "quota", newKey(), quota, quota)
	if got := s.server.ZCard(ctx, limit).Val(); got != maxBuckets {
		t.Errorf("the limit has %d buckets, want %d", got, maxBuckets)
	}
}

func (s suite) installations(t *testing.T) {
	other := proxies{startProxy(t, programs.Dir(t), s.server, "")}
	other.await(t, "ok: ")
	key := newKey()
	s.expect(t, "quota", key, quota, quota)
	other.expect(t, "quota", key, quota, quota)

	// A proxy without shared limits loses the credentials.
	other.write(t, "routes.yaml", route("local", "{requests: 1, unit: Day}"))
	must.NoError(t, os.Remove(filepath.Join(other[0].Dir, "shop.yaml")))
	other.await(t, "no check: <nil>")
}

func (s suite) releasedProxy(t *testing.T) {
	released := must.Get(build.Revision(t.Context(), "../../..", "0.3.0", t.Output()))(t)
	bin := t.TempDir()
	// aetherctl runs the programs beside its own file.
	must.NoError(t, os.WriteFile(filepath.Join(bin, "aetherctl"), must.Get(os.ReadFile(programs.Path(t, "aetherctl")))(t), 0o700))
	must.NoError(t, os.Symlink(programs.Path(t, "aether-controller"), filepath.Join(bin, "aether-controller")))
	must.NoError(t, os.Symlink(filepath.Join(released, "bin", "aether-proxy"), filepath.Join(bin, "aether-proxy")))
	old := startProxy(t, bin, s.server, "test")
	wait.Contains(t, "cannot share limits", func() string { return old.aetherctl(t, "status") })
	proxies{old}.expect(t, "quota", newKey(), quota+5, quota)
}

// storedFormat checks that this tree and 0.4.0, the first release with shared limits, continue each other's counts.
func (s suite) storedFormat(t *testing.T) {
	released := must.Get(build.Revision(t.Context(), "../../..", "0.4.0", t.Output()))(t)
	old := proxies{startProxy(t, filepath.Join(released, "bin"), s.server, "test")}
	old.await(t, "ok: ")
	key := newKey()
	old.expect(t, "quota", key, quota/2, quota/2)
	s.expect(t, "quota", key, quota, quota/2)
	old.expect(t, "quota", key, 1, 0)
}

// signalUnderLoad signals the server while clients send requests below the limit.
func (s suite) signalUnderLoad(t *testing.T, signal syscall.Signal) {
	var group sync.WaitGroup
	defer group.Wait()
	group.Go(func() {
		for range 10 {
			s.expect(t, "quota", newKey(), 10, 30)
		}
	})
	s.expect(t, "quota", newKey(), 5, 15)
	must.NoError(t, s.server.process.Signal(signal))
}

func (s suite) outages(t *testing.T) {
	s.signalUnderLoad(t, syscall.SIGSTOP)
	s.expectFallback(t, "did not answer in time")
	must.NoError(t, s.server.process.Signal(syscall.SIGCONT))
	s.expectShared(t)

	s.signalUnderLoad(t, syscall.SIGKILL)
	s.expectFallback(t, "connection refused")
	t.Log(s.proxies[0].aetherctl(t, "status"))
	s.server.start(t)
	s.expectShared(t)

	must.NoError(t, s.server.ConfigSet(t.Context(), "maxmemory", "1").Err())
	s.expectFallback(t, "OOM")
	must.NoError(t, s.server.ConfigSet(t.Context(), "maxmemory", "0").Err())
	s.expectShared(t)
}

func (s suite) credentials(t *testing.T) {
	key := newKey()
	s.proxies[:1].expect(t, "quota", key, quota, quota)
	s.write(t, "secret.yaml", s.server.secret(t, nextPassword, s.server.ca))
	s.expectFallback(t, "WRONGPASS")
	s.write(t, "secret.yaml", s.server.secret(t, nextPassword, keypair.Authority(t, "other", nil)))
	s.expectFallback(t, "unknown authority")

	must.NoError(t, s.server.ACLSetUser(t.Context(), "aether", "resetpass", ">"+nextPassword).Err())
	s.write(t, "secret.yaml", s.server.secret(t, nextPassword, s.server.ca))
	s.expectShared(t)
	s.expect(t, "quota", key, 1, 0)
}

// withoutController restarts aether-proxy, which then has only its persisted state.
func (s suite) withoutController(t *testing.T) {
	p := s.proxies[2]
	must.Get(p.Signal("controller", syscall.SIGSTOP))(t)
	defer p.Signal("controller", syscall.SIGCONT)
	killed := must.Get(p.Signal("proxy", syscall.SIGKILL))(t)
	wait.Until(t, "a new proxy", func() bool {
		pid, err := p.PID("proxy")
		return err == nil && pid != killed
	})
	s.expectShared(t)
}

func (s suite) secrecy(t *testing.T) {
	p := s.proxies[0]
	file := filepath.Join(t.TempDir(), "bundle.tar.gz")
	t.Log(p.aetherctl(t, "bundle", "-f", file))
	texts := canary.Read(t, file)
	texts["output"] = p.Output()
	for _, name := range []string{"controller", "proxy", "envoy"} {
		texts[name] = string(must.Get(os.ReadFile(p.State.Log(name)))(t))
	}
	texts.Lacks(t, password, nextPassword, "CanaryKey")
}
