package ingress

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"time"

	"aether.io/aether/internal/process/run"
	"aether.io/aether/test/bench/rig"
	"aether.io/aether/test/framework/freeport"
)

const (
	waitTimeout = 5 * time.Minute

	// drainTime is short, so that a connection that Envoy drains closes while the benchmark still watches it.
	drainTime = time.Second
	// traefikThrottle is Traefik's default for the time between two changes of its configuration.
	traefikThrottle = 2 * time.Second
)

// Server is a proxy that serves the hosts, with its controller and its API server.
type Server struct {
	HTTP, HTTPS string // host:port
	// ChangeEndpoints makes Add time endpoint changes of an existing host while it adds a certificate.
	ChangeEndpoints bool

	http3 bool
	quic  string // host:port, if http3 is set

	existing              Host         // the host whose endpoint changes
	backend, otherBackend *rig.Backend // its current and its next endpoint

	rig     *rig.Rig
	dir     string
	objects func(Host) []rig.Object // the host's objects, except its Secret
	// settle waits until earlier changes no longer delay a new one.
	settle func(context.Context) error
}

// StartIngresses serves the hosts as Ingresses on Aether, with the dialect IngressNginx. It sets c.Dir.
func StartIngresses(ctx context.Context, c rig.Config, hosts *Hosts) (*Server, error) {
	s := &Server{objects: asIngress}
	return s.startAether(ctx, c, hosts, append(aetherClass(), gateway()))
}

// StartIngressesWithHTTP3 is like StartIngresses, but a new host is live only once it also answers over HTTP/3.
func StartIngressesWithHTTP3(ctx context.Context, c rig.Config, hosts *Hosts) (*Server, error) {
	s := &Server{objects: asIngress, http3: true}
	return s.startAether(ctx, c, hosts, append(aetherClass(), gatewayWithHTTP3()...))
}

// StartHTTPRoutes serves the hosts as HTTPRoutes and ListenerSets on Aether. It sets c.Dir.
func StartHTTPRoutes(ctx context.Context, c rig.Config, hosts *Hosts) (*Server, error) {
	s := &Server{objects: asHTTPRoute}
	return s.startAether(ctx, c, hosts, []rig.Object{gateway()})
}

// StartTraefik serves the hosts as Ingresses with Traefik's ingress-nginx provider.
func StartTraefik(ctx context.Context, program string, hosts *Hosts) (*Server, error) {
	s := &Server{objects: asIngress, settle: func(ctx context.Context) error { return run.Sleep(ctx, traefikThrottle) }}
	return s.start(ctx, rig.Config{}, hosts, func() error {
		port, err := freeport.Range(2)
		if err != nil {
			return err
		}
		if err := s.rig.API.Create(ctx, nginxClass()); err != nil {
			return err
		}
		s.HTTP, s.HTTPS = fmt.Sprintf("127.0.0.1:%d", port), fmt.Sprintf("127.0.0.1:%d", port+1)
		cmd := exec.Command(program, "--global.checknewversion=false", "--global.sendanonymoususage=false",
			"--entrypoints.web.address="+s.HTTP, "--entrypoints.websecure.address="+s.HTTPS, "--providers.kubernetesingressnginx",
			"--providers.kubernetesingressnginx.httpentrypoint=web", "--providers.kubernetesingressnginx.httpsentrypoint=websecure")
		cmd.Dir, cmd.Env = s.dir, []string{"KUBECONFIG=" + s.rig.Server().Kubeconfig}
		return s.rig.Run(cmd)
	})
}

func (s *Server) startAether(ctx context.Context, c rig.Config, hosts *Hosts, shared []rig.Object) (*Server, error) {
	pair, err := hosts.issue("default.example.com")
	if err != nil {
		return nil, err
	}
	c.EnvoyFlags = []string{"--drain-strategy", "immediate", "--drain-time-s", fmt.Sprint(drainTime.Seconds())}
	return s.start(ctx, c, hosts, func() error {
		s.settle = s.rig.StatusesWritten
		if err := s.create(ctx, append(shared, secret(rig.Namespace, defaultCertificate, pair))); err != nil {
			return err
		}
		kubeconfig, err := s.rig.Server().As(s.rig.User)
		if err != nil {
			return err
		}
		if err := s.rig.StartController(kubeconfig); err != nil {
			return err
		}
		if err := s.rig.StartProxy(ctx); err != nil {
			return err
		}
		if s.HTTP, err = s.rig.Reach(ctx, gatewayName); err != nil {
			return err
		}
		if s.http3 {
			if s.quic, err = s.rig.UDPListener(ctx, gatewayName, 443); err != nil {
				return err
			}
		}
		s.HTTPS, err = s.rig.Listener(ctx, gatewayName, 443)
		return err
	})
}

// start creates the objects of the hosts, and then calls launch to start the server's programs. It returns s when
// every host serves and the programs are idle. On failure it stops everything again.
func (s *Server) start(ctx context.Context, c rig.Config, hosts *Hosts, launch func() error) (*Server, error) {
	var err error
	if s.dir, err = os.MkdirTemp("", "ab"); err != nil {
		return nil, err
	}
	c.Dir = s.dir
	if s.rig, err = rig.Open(ctx, c); err != nil {
		return nil, errors.Join(err, os.RemoveAll(s.dir))
	}
	for _, step := range []func() error{
		func() error { return s.populate(ctx, hosts) },
		launch,
		func() error { return s.awaitAll(ctx, hosts.Initial) },
		func() error { return s.awaitHTTP3(ctx, s.existing, time.Now()) },
		func() error { return s.AwaitIdle(ctx) },
	} {
		if err := step(); err != nil {
			logs := s.Logs()
			s.Close()
			return nil, fmt.Errorf("%w\n%s", err, logs)
		}
	}
	return s, nil
}

func (s *Server) populate(ctx context.Context, hosts *Hosts) (err error) {
	s.existing = hosts.Initial[len(hosts.Initial)-1]
	s.backend = s.rig.Backend
	if s.otherBackend, err = s.rig.AddBackend("other"); err != nil {
		return err
	}
	err = rig.Each(ctx, hosts.Namespaces, func(ctx context.Context, i int) error { return s.create(ctx, tenant(namespace(i), s.backend)) })
	if err != nil {
		return err
	}
	return rig.Each(ctx, len(hosts.Initial), func(ctx context.Context, i int) error {
		if err := s.createSecret(ctx, hosts.Initial[i]); err != nil {
			return err
		}
		return s.create(ctx, s.objects(hosts.Initial[i]))
	})
}

func (s *Server) create(ctx context.Context, objects []rig.Object) error {
	for _, o := range objects {
		if err := s.rig.API.Create(ctx, o); err != nil {
			return err
		}
	}
	return nil
}

func (s *Server) createSecret(ctx context.Context, h Host) error {
	if !h.OwnCertificate() {
		return nil
	}
	return s.rig.API.Create(ctx, secret(h.namespace, h.Name, h.certificate))
}

// Close stops all processes and removes their files.
func (s *Server) Close() {
	s.rig.Close()
	_ = os.RemoveAll(s.dir)
}

// Logs returns the end of each program's log.
func (s *Server) Logs() string { return s.rig.Logs() }

// PIDs returns the process IDs of the proxy and its controller, by the programs' names.
func (s *Server) PIDs() map[string]int { return s.rig.PIDs() }

// AwaitIdle waits until the server has settled, and its programs together have used less than a tenth of a core for 100 ms.
func (s *Server) AwaitIdle(ctx context.Context) error {
	const window = 100 * time.Millisecond
	if err := s.settle(ctx); err != nil {
		return err
	}
	before, err := s.cpu()
	for deadline := time.Now().Add(waitTimeout); err == nil && time.Now().Before(deadline); {
		if err := run.Sleep(ctx, window); err != nil {
			return err
		}
		var after time.Duration
		if after, err = s.cpu(); err == nil && after-before < window/10 {
			return nil
		}
		before = after
	}
	return errors.Join(errors.New("the programs did not become idle"), err)
}

func (s *Server) cpu() (total time.Duration, err error) {
	for _, pid := range s.PIDs() {
		used, readErr := rig.ThreadCPU(pid)
		total, err = total+used, errors.Join(err, readErr)
	}
	return total, err
}
