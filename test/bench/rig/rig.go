// Package rig provides the environment for Kubernetes benchmarks: an API server, Aether and a backend.
// Start runs them all as local processes. Attach uses the test cluster instead.
package rig

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"
	"k8s.io/utils/ptr"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/test/cluster/apiserver"
)

const (
	release     = "aether-system"
	account     = "coxswain-shared-proxy"
	class       = "coxswain"
	waitTimeout = 5 * time.Minute
	controller  = "aether-controller" // the controller's user name in the API server
)

// Config configures Start.
type Config struct {
	Programs string // directory of aether-controller and aether-proxy
	Envoy    string
	Dir      string // working directory; must be short because it holds Unix sockets
	// Bind is the loopback address of Envoy's listeners; the default is 127.0.0.1. Rigs that run at
	// the same time need different addresses, because they allocate the same ports.
	Bind string
	Mesh bool // makes Start enable the mesh in the controller

	EnvoyFlags []string // added to Envoy's command line
}

// Rig is a running benchmark environment.
type Rig struct {
	API      *API
	Backend  *Backend
	AuditLog string // path of the audit log; empty if unknown
	User     string // the controller's user name; empty if unknown

	c          Config
	server     *apiserver.Server // nil after Attach
	controller process
	stream     string // ports of the controller
	boot       string
	programs   map[string]*program
	stop       []func()
}

// process locates the controller for resource measurements.
type process struct {
	pid     int    // 0 if unknown
	metrics string // host:port
}

// Start starts the API server, controller, proxy and Envoy. On failure it stops them again.
func Start(ctx context.Context, c Config) (*Rig, error) {
	r, err := Open(ctx, c)
	if err != nil {
		return nil, err
	}
	if err := r.processes(ctx); err != nil {
		return nil, r.fail(err)
	}
	return r, nil
}

// Open is like Start, but leaves StartController and StartProxy to the caller.
func Open(ctx context.Context, c Config) (*Rig, error) {
	c.Bind = cmp.Or(c.Bind, "127.0.0.1")
	r := &Rig{c: c, User: controller, programs: map[string]*program{}}
	if err := r.open(ctx); err != nil {
		return nil, r.fail(err)
	}
	return r, nil
}

// fail closes the rig and returns err with the programs' logs.
func (r *Rig) fail(err error) error {
	defer r.Close()
	return fmt.Errorf("%w\n%s", err, r.Logs())
}

func (r *Rig) open(ctx context.Context) error {
	var err error
	if r.server, err = apiserver.Open(r.c.Dir); err != nil {
		return err
	}
	r.stop = append(r.stop, r.server.Close)
	r.AuditLog = r.server.AuditLog
	if err := r.server.Ready(ctx); err != nil {
		return err
	}
	if err := r.installCRDs(ctx); err != nil {
		return err
	}
	if err := r.attach(r.server.Config); err != nil {
		return err
	}
	if err := r.identities(ctx); err != nil {
		return err
	}
	if err := r.namespace(ctx, Namespace); err != nil {
		return err
	}
	return r.API.Create(ctx, &gatewayv1.GatewayClass{ObjectMeta: metav1.ObjectMeta{Name: class}, Spec: gatewayv1.GatewayClassSpec{
		ControllerName: "config.aether.io/gateway-controller",
	}})
}

func (r *Rig) attach(config *rest.Config) error {
	var err error
	if r.API, err = newAPI(config); err != nil {
		return err
	}
	r.Backend, err = r.AddBackend("served")
	return err
}

// Server returns the API server that the rig has started, or nil after Attach.
func (r *Rig) Server() *apiserver.Server { return r.server }

// Kubectl runs kubectl as the administrator of an API server that the rig has started.
func (r *Rig) Kubectl(ctx context.Context, input string, args ...string) (string, error) {
	if r.server == nil {
		return "", errors.New("the rig is attached to a test cluster: use that cluster's kubectl")
	}
	return r.server.Kubectl(ctx, input, args...)
}

// Signal sends a signal to one of the programs that the rig has started: aether-controller,
// aether-proxy or envoy.
func (r *Rig) Signal(name string, sig os.Signal) error {
	p := r.programs[name]
	if p == nil {
		return fmt.Errorf("signal %s: the rig has not started it", name)
	}
	return p.cmd.Process.Signal(sig)
}

// Envoy fetches path from the first Envoy's admin interface.
func (r *Rig) Envoy(ctx context.Context, path string) (string, error) {
	return r.EnvoyOf(ctx, "", path)
}

// EnvoyOf is like Envoy for a proxy started by AddProxy.
func (r *Rig) EnvoyOf(ctx context.Context, proxy, path string) (string, error) {
	c := &http.Client{Timeout: 10 * time.Second, Transport: &http.Transport{
		DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
			return (&net.Dialer{}).DialContext(ctx, "unix", filepath.Join(r.c.Dir, proxy, "admin.sock"))
		},
	}}
	defer c.CloseIdleConnections()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://envoy"+path, http.NoBody)
	if err != nil {
		return "", err
	}
	resp, err := c.Do(req)
	if err != nil {
		return "", err
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(io.LimitReader(resp.Body, 16<<20))
	return string(body), err
}

// Close undoes Start or Attach.
func (r *Rig) Close() {
	for len(r.stop) > 0 {
		last := len(r.stop) - 1
		r.stop[last]()
		r.stop = r.stop[:last]
	}
}

// Reach waits until the Gateway responds and returns its host:port.
func (r *Rig) Reach(ctx context.Context, gateway string) (string, error) {
	if r.server != nil {
		return r.reachInternal(ctx, gateway)
	}
	var at string
	err := await(ctx, "an address of Gateway "+gateway, func(ctx context.Context) bool {
		var gw gatewayv1.Gateway
		if r.API.Get(ctx, Namespace, gateway, &gw) != nil || len(gw.Status.Addresses) == 0 {
			return false
		}
		at = net.JoinHostPort(gw.Status.Addresses[0].Value, "80")
		return answers(ctx, at)
	})
	return at, err
}

// Listener returns the host:port at which Envoy serves a port of a Gateway. Call Reach first. The rig must have
// started the API server.
func (r *Rig) Listener(ctx context.Context, gateway string, port int32) (string, error) {
	return r.listener(ctx, gateway, port, corev1.ProtocolTCP)
}

// UDPListener is like Listener for a UDP port. It waits until the Gateway's Service has that port.
func (r *Rig) UDPListener(ctx context.Context, gateway string, port int32) (at string, err error) {
	timeout := await(ctx, "a UDP port of Gateway "+gateway, func(ctx context.Context) bool {
		at, err = r.listener(ctx, gateway, port, corev1.ProtocolUDP)
		return err == nil
	})
	return at, errors.Join(timeout, err)
}

func (r *Rig) listener(ctx context.Context, gateway string, port int32, protocol corev1.Protocol) (string, error) {
	s, err := r.API.Core.Services(release).Get(ctx, serviceName(gateway), metav1.GetOptions{})
	if err != nil {
		return "", err
	}
	for _, p := range s.Spec.Ports {
		if p.Port == port && p.Protocol == protocol {
			return net.JoinHostPort(r.c.Bind, p.TargetPort.String()), nil
		}
	}
	return "", fmt.Errorf("the Service of Gateway %s has no %s port %d", gateway, protocol, port)
}

func serviceName(gateway string) string { return Namespace + "-" + gateway + "-" + class }

// Settled waits until the Gateway reports the given number of attached routes and the controller has
// no pending status writes.
func (r *Rig) Settled(ctx context.Context, gateway string, routes int) error {
	return await(ctx, fmt.Sprintf("%d routes are attached to Gateway %s", routes, gateway), func(ctx context.Context) bool {
		var gw gatewayv1.Gateway
		if r.API.Get(ctx, Namespace, gateway, &gw) != nil || len(gw.Status.Listeners) == 0 || int(gw.Status.Listeners[0].AttachedRoutes) != routes {
			return false
		}
		return r.noStatusPending(ctx)
	})
}

// StatusesWritten waits until the controller has no pending status writes.
func (r *Rig) StatusesWritten(ctx context.Context) error {
	return await(ctx, "the controller's status writes", r.noStatusPending)
}

func (r *Rig) noStatusPending(ctx context.Context) bool {
	pending, err := r.metric(ctx, "aether_status_pending")
	return err == nil && pending == 0
}

// reachInternal assigns an address to the Gateway's Service, since there is no load balancer
// controller, and returns the loopback address of its target port.
func (r *Rig) reachInternal(ctx context.Context, gateway string) (string, error) {
	name, at := serviceName(gateway), ""
	err := await(ctx, "Service "+name, func(ctx context.Context) bool {
		s, err := r.API.Core.Services(release).Get(ctx, name, metav1.GetOptions{})
		if err != nil || len(s.Spec.Ports) == 0 {
			return false
		}
		at = net.JoinHostPort(r.c.Bind, s.Spec.Ports[0].TargetPort.String())
		s.Status.LoadBalancer.Ingress = []corev1.LoadBalancerIngress{{IP: "192.0.2.1", IPMode: ptr.To(corev1.LoadBalancerIPModeVIP)}}
		_, err = r.API.Core.Services(release).UpdateStatus(ctx, s, metav1.UpdateOptions{})
		return err == nil && answers(ctx, at)
	})
	return at, err
}

func answers(ctx context.Context, at string) bool {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+at+"/", http.NoBody)
	if err != nil {
		return false
	}
	c := &http.Client{Timeout: time.Second}
	defer c.CloseIdleConnections()
	resp, err := c.Do(req)
	if err != nil {
		return false
	}
	_ = resp.Body.Close()
	return true
}

// await polls a condition until it holds or the wait times out.
func await(ctx context.Context, what string, is func(context.Context) bool) error {
	ctx, cancel := context.WithTimeout(ctx, waitTimeout)
	defer cancel()
	tick := time.NewTicker(20 * time.Millisecond)
	defer tick.Stop()
	for !is(ctx) {
		select {
		case <-ctx.Done():
			return errors.Join(fmt.Errorf("wait for %s: timed out after %s", what, waitTimeout), ctx.Err())
		case <-tick.C:
		}
	}
	return nil
}
