package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"aether.io/aether/test/bench/ingress"
	"aether.io/aether/test/bench/rig"
	"aether.io/aether/test/cluster/build"
)

// heldConnections is the number of connections of each kind that stay open while certificates are added.
const heldConnections = 30

// minSamples is the number of new hosts that a series has even if it exceeds -adding.
const minSamples = 3

// ingressSide is one way to serve the hosts, with its results.
type ingressSide struct {
	*ingress.Server
	name         string
	live         map[bool][]time.Duration // time until each new host was live, by whether it has its own certificate
	endpoints    []time.Duration          // the slowest endpoint change during each new certificate
	held, closed int                      // connections of other hosts while certificates were added
	started      memory                   // after the start
	ended        memory                   // after all measurements
}

// memory holds the resident memory of a side's programs, in bytes.
type memory struct {
	byProgram   map[string]int64
	total, peak int64
}

func (s *ingressSide) memory() (memory, error) {
	m := memory{byProgram: map[string]int64{}}
	for name, pid := range s.PIDs() {
		current, peak, err := rig.Memory(pid)
		if err != nil {
			return m, fmt.Errorf("read the memory of %s: %w", name, err)
		}
		m.byProgram[name], m.total, m.peak = current, m.total+current, m.peak+peak
	}
	return m, nil
}

// startSide starts a server and reads its memory. The caller must close the side.
func startSide(name string, start func() (*ingress.Server, error)) (*ingressSide, error) {
	began := time.Now()
	server, err := start()
	if err != nil {
		return nil, fmt.Errorf("start %s: %w", name, err)
	}
	s := &ingressSide{Server: server, name: name, live: map[bool][]time.Duration{}}
	if s.started, err = s.memory(); err != nil {
		s.Close()
		return nil, err
	}
	fmt.Fprintf(os.Stderr, "%s: created and served all hosts in %.0f s\n", name, time.Since(began).Seconds())
	return s, nil
}

// ingressCost compares many Ingresses on Aether with the equivalent HTTPRoutes, and with the same Ingresses on Traefik.
func ingressCost(ctx context.Context, o options) error {
	program, err := build.Traefik(ctx, os.Stderr)
	if err != nil {
		return err
	}
	hosts, err := ingress.NewHosts(o.ingresses)
	if err != nil {
		return err
	}
	aether := func(bind string) rig.Config {
		return rig.Config{Programs: filepath.Dir(o.aetherctl), Envoy: o.envoy, Bind: bind}
	}
	routes, err := startSide("HTTPRoutes", func() (*ingress.Server, error) { return ingress.StartHTTPRoutes(ctx, aether("127.0.0.2"), hosts) })
	if err != nil {
		return err
	}
	defer routes.Close()
	ingresses, err := startSide("Ingresses", func() (*ingress.Server, error) { return ingress.StartIngresses(ctx, aether("127.0.0.3"), hosts) })
	if err != nil {
		return err
	}
	defer ingresses.Close()
	if err := addHosts(ctx, o, hosts, routes, ingresses); err != nil {
		return err
	}

	// Traefik starts only now, so that its reloads do not slow the other sides. If it fails, their results are still printed.
	sides := []*ingressSide{routes, ingresses}
	traefik, traefikErr := startSide("Traefik", func() (*ingress.Server, error) { return ingress.StartTraefik(ctx, program, hosts) })
	if traefikErr == nil {
		defer traefik.Close()
		if traefikErr = addHosts(ctx, o, hosts, traefik); traefikErr == nil {
			sides = []*ingressSide{traefik, routes, ingresses}
		}
	}
	requests, err := requestCosts(ctx, hosts, o.rounds, sides)
	if err != nil {
		return errors.Join(err, traefikErr)
	}
	for _, s := range sides {
		if s.ended, err = s.memory(); err != nil {
			return errors.Join(err, traefikErr)
		}
	}
	ingressReport(sides).print(hosts, requests)
	return traefikErr
}

// addHosts times new hosts without and then with a certificate.
func addHosts(ctx context.Context, o options, hosts *ingress.Hosts, sides ...*ingressSide) error {
	if err := addSeries(ctx, o, hosts, false, sides, nil); err != nil {
		return err
	}
	return addCertificates(ctx, o, hosts, sides)
}

// addCertificates times new hosts with a certificate, and counts the connections that they close.
func addCertificates(ctx context.Context, o options, hosts *ingress.Hosts, sides []*ingressSide) error {
	var held []*ingress.Connections
	for _, s := range sides {
		connections, err := s.Connect(ctx, hosts, heldConnections)
		if err != nil {
			return fmt.Errorf("%s: %w", s.name, err)
		}
		defer connections.Close() //nolint:gocritic // all stay open until the function returns
		held = append(held, connections)
	}
	if err := addSeries(ctx, o, hosts, true, sides, held); err != nil {
		return err
	}
	for i, s := range sides {
		closed, err := held[i].CountClosed(ctx)
		if err != nil {
			return fmt.Errorf("%s: %w", s.name, err)
		}
		s.held, s.closed = held[i].Opened, closed
	}
	return nil
}

// addSeries adds hosts to every side, in the order AB, BA, AB and so on. It ends early after o.adding, because a side may need
// many seconds for each host. It uses the held connections after each addition.
func addSeries(ctx context.Context, o options, hosts *ingress.Hosts, ownCertificate bool, sides []*ingressSide, held []*ingress.Connections) error {
	for i, began := 0, time.Now(); i < o.edits && (i < minSamples || time.Since(began) < o.adding); i++ {
		host, err := hosts.Next(ownCertificate)
		if err != nil {
			return err
		}
		for turn := range sides {
			s := sides[(i+turn)%len(sides)]
			took, err := s.Add(ctx, host)
			if err != nil {
				return fmt.Errorf("%s: %w\n%s", s.name, err, s.Logs())
			}
			s.live[ownCertificate] = append(s.live[ownCertificate], took.Live)
			if took.Endpoint > 0 {
				s.endpoints = append(s.endpoints, took.Endpoint)
			}
			for j, connections := range held {
				if err := connections.Use(); err != nil {
					return fmt.Errorf("%s: %w", sides[j].name, err)
				}
			}
		}
	}
	return nil
}

// requestCosts compares the CPU time of all programs of each side, over HTTP and over HTTPS with a host's own certificate.
func requestCosts(ctx context.Context, hosts *ingress.Hosts, rounds int, sides []*ingressSide) ([]*comparison, error) {
	var all []*comparison
	for _, secure := range []bool{false, true} {
		host := hosts.Sample(1, secure)[0]
		c := &comparison{name: "HTTP", host: host.Name}
		var proxies []runningProxy
		for _, s := range sides {
			var pids []int
			for _, pid := range s.PIDs() {
				pids = append(pids, pid)
			}
			p := runningProxy{port: listenerPort, address: s.HTTP, pid: pids[0], others: pids[1:], logs: s.Logs}
			if secure {
				c.name, p.address, p.tls = "HTTPS", s.HTTPS, host.TLS()
			}
			proxies = append(proxies, p)
		}
		for range rounds {
			if err := c.addRound(ctx, proxies...); err != nil {
				return nil, err
			}
		}
		all = append(all, c)
	}
	return all, nil
}
