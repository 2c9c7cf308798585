// Package etcd runs an etcd with mutual TLS for a test of the registrar. The binary must be in the cache
// (make cluster-programs). The process stops when the test ends.
package etcd

import (
	"errors"
	"log/slog"
	"net/netip"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"aether.io/aether/test/cluster/build"
	"aether.io/aether/test/cluster/pki"
	"aether.io/aether/test/cluster/supervise"
	"aether.io/aether/test/framework/freeport"
)

const program = "etcd"

// Server is an etcd with one member.
type Server struct {
	Address   netip.AddrPort
	Authority *pki.Authority // signs the server's and the clients' certificates
	Data      string         // the data directory

	t     testing.TB
	group *supervise.Group
}

// Start starts etcd on a free port of a local address. It does not wait for readiness.
func Start(t testing.TB, address netip.Addr) *Server {
	t.Helper()
	dir := t.TempDir()
	s := &Server{t: t, Address: netip.AddrPortFrom(address, uint16(freeport.One(t))), Data: filepath.Join(dir, "data")}
	root, rootErr := build.Root(".")
	cache, cacheErr := build.Cache()
	s.check(errors.Join(rootErr, cacheErr))
	kubernetes, err := build.FindKubernetes(root, cache)
	s.check(err)
	s.Authority, err = pki.Open(filepath.Join(dir, "pki"))
	s.check(err)
	pair, err := s.Authority.Issue(program, pki.Subject{CommonName: program, Hosts: []string{address.String()}})
	s.check(err)
	peer := "http://" + netip.AddrPortFrom(netip.MustParseAddr("127.0.0.1"), uint16(freeport.One(t))).String()
	s.group = supervise.New(dir, slog.New(slog.DiscardHandler), supervise.Command{Name: program, Args: []string{
		kubernetes.Etcd, "--data-dir=" + s.Data, "--unsafe-no-fsync", "--log-level=warn", "--heartbeat-interval=20", "--election-timeout=200",
		"--listen-client-urls=" + s.Endpoint(), "--advertise-client-urls=" + s.Endpoint(),
		"--listen-peer-urls=" + peer, "--initial-advertise-peer-urls=" + peer, "--initial-cluster=default=" + peer,
		"--client-cert-auth", "--trusted-ca-file=" + s.Authority.Pair().CertFile, "--cert-file=" + pair.CertFile, "--key-file=" + pair.KeyFile,
	}})
	t.Cleanup(func() {
		if s.Kill(); t.Failed() {
			log, _ := os.ReadFile(s.group.Log(program))
			t.Logf("etcd's log ends with:\n%s", log[max(0, len(log)-2000):])
		}
	})
	s.Restart()
	return s
}

func (s *Server) check(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

// Endpoint returns the URL for clients.
func (s *Server) Endpoint() string { return "https://" + s.Address.String() }

// User returns the client certificate of an etcd user.
func (s *Server) User(name string) pki.Pair {
	s.t.Helper()
	pair, err := s.Authority.Issue("user-"+name, pki.Subject{CommonName: name})
	s.check(err)
	return pair
}

// Kill stops etcd without a shutdown. The data directory remains.
func (s *Server) Kill() {
	_ = s.group.Signal(program, syscall.SIGKILL) // fails if etcd is not running
	s.group.StopAll()
}

// Restart starts etcd after Kill.
func (s *Server) Restart() {
	s.t.Helper()
	s.check(s.group.Start(program))
}
