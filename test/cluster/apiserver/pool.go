package apiserver

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"k8s.io/client-go/rest"

	"aether.io/aether/test/cluster/supervise"
)

// Pool lends API servers to the tests of one package, to one test at a time. It starts a server only
// when all are in use. The zero value is ready to use, and TestMain must call Run.
//
// When a test ends, the pool restores the server's objects and empties its audit log. It stops the server
// instead if the test failed, changed a CRD, or restarted the API server or etcd.
type Pool struct {
	CRDs bool // install the Gateway API and Aether CRDs

	mu   sync.Mutex
	idle []*pooled
}

// pooled is a server and its state before the first test.
type pooled struct {
	*Server
	programs []supervise.Status
	objects  map[string]string // etcd values by key
}

// Run runs the tests and stops the servers. It returns the exit code.
func (p *Pool) Run(m *testing.M) int {
	defer p.close()
	return m.Run()
}

func (p *Pool) close() {
	for s := p.take(); s != nil; s = p.take() {
		s.remove()
	}
}

func (p *Pool) take() *pooled {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.idle) == 0 {
		return nil
	}
	s := p.idle[0]
	p.idle = p.idle[1:]
	return s
}

// Get returns a server that only this test uses until it ends.
func (p *Pool) Get(t testing.TB) *Server {
	t.Helper()
	s := p.take()
	if s == nil {
		var err error
		if s, err = p.start(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	t.Cleanup(func() {
		if t.Failed() || !slices.Equal(s.Status(), s.programs) {
			s.remove()
			return
		}
		if err := s.reset(context.WithoutCancel(t.Context())); err != nil {
			if !errors.Is(err, errChangedCRD) {
				t.Errorf("reset the API server: %v", err)
			}
			s.remove()
			return
		}
		p.mu.Lock()
		defer p.mu.Unlock()
		p.idle = append(p.idle, s)
	})
	lent := *s.Server
	lent.Config = rest.CopyConfig(s.Config)
	return &lent
}

func (p *Pool) start(ctx context.Context) (*pooled, error) {
	dir, err := os.MkdirTemp("", "aether-apiserver-")
	if err != nil {
		return nil, err
	}
	server, err := Open(dir)
	if err != nil {
		return nil, errors.Join(err, os.RemoveAll(dir))
	}
	s := &pooled{Server: server}
	if err := s.prepare(ctx, p.CRDs); err != nil {
		s.remove()
		return nil, err
	}
	return s, nil
}

func (s *pooled) prepare(ctx context.Context, crds bool) error {
	if err := s.Ready(ctx); err != nil {
		return err
	}
	if crds {
		if err := s.InstallCRDs(ctx); err != nil {
			return err
		}
	}
	s.programs = s.Status()
	return s.withEtcd(ctx, func(_ context.Context, _ *clientv3.Client, objects map[string]string) error {
		s.objects = objects
		return nil
	})
}

func (s *pooled) remove() {
	s.Close()
	_ = os.RemoveAll(s.Dir)
}

var errChangedCRD = errors.New("a CRD changed")

// reset writes to etcd directly, because the API cannot delete a namespace without a controller manager,
// nor an object that a finalizer or a webhook protects.
func (s *pooled) reset(ctx context.Context) error {
	err := s.withEtcd(ctx, func(ctx context.Context, etcd *clientv3.Client, now map[string]string) error {
		keys := maps.Clone(now)
		maps.Copy(keys, s.objects)
		var changes []clientv3.Op
		for key := range keys {
			switch was, existed := s.objects[key]; {
			case was == now[key]:
			case strings.HasPrefix(key, "/registry/apiextensions.k8s.io/"):
				return errChangedCRD
			case existed:
				changes = append(changes, clientv3.OpPut(key, was))
			default:
				changes = append(changes, clientv3.OpDelete(key))
			}
		}
		// One revision per change, as the API server writes them.
		for _, change := range changes {
			if _, err := etcd.Do(ctx, change); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		return err
	}
	return os.Truncate(s.AuditLog, 0)
}

// withEtcd calls f with a client of the server's etcd and the stored objects, except the server's own Lease.
func (s *pooled) withEtcd(ctx context.Context, f func(context.Context, *clientv3.Client, map[string]string) error) error {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	config, err := rest.TLSConfigFor(s.Config) // etcd trusts the same CA as the API server
	if err != nil {
		return err
	}
	etcd, err := clientv3.New(clientv3.Config{Endpoints: []string{s.etcdURL}, TLS: config, Logger: zap.NewNop()})
	if err != nil {
		return err
	}
	defer etcd.Close()
	stored, err := etcd.Get(ctx, "/registry/", clientv3.WithPrefix())
	if err != nil {
		return fmt.Errorf("read etcd: %w", err)
	}
	objects := map[string]string{}
	for _, kv := range stored.Kvs {
		if key := string(kv.Key); !strings.HasPrefix(key, "/registry/leases/kube-system/apiserver-") {
			objects[key] = string(kv.Value)
		}
	}
	return f(ctx, etcd, objects)
}
