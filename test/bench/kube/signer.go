package kube

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io"
	"net"
	"time"
)

// signer is the baseline for a bootstrap: a TLS 1.3 server that signs one digest on each connection.
// It uses the same key type and key exchange as the controller.
type signer struct {
	listener net.Listener
	key      *ecdsa.PrivateKey
	client   tls.Dialer
}

func startSigner() (*signer, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, err
	}
	template := &x509.Certificate{NotAfter: time.Now().Add(time.Hour), IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)}}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		return nil, err
	}
	cert, err := x509.ParseCertificate(der)
	if err != nil {
		return nil, err
	}
	roots := x509.NewCertPool()
	roots.AddCert(cert)
	listener, err := tls.Listen("tcp", "127.0.0.1:0", &tls.Config{
		MinVersion: tls.VersionTLS13, SessionTicketsDisabled: true, Certificates: []tls.Certificate{{Certificate: [][]byte{der}, PrivateKey: key}},
	})
	if err != nil {
		return nil, err
	}
	s := &signer{listener: listener, key: key, client: tls.Dialer{Config: &tls.Config{MinVersion: tls.VersionTLS13, RootCAs: roots}}}
	go func() { // ends with close
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			go s.answer(conn)
		}
	}()
	return s, nil
}

func (s *signer) close() { _ = s.listener.Close() }

// answer signs one digest. After an error it sends nothing, which call reports.
func (s *signer) answer(conn net.Conn) {
	defer conn.Close()
	digest := make([]byte, sha256.Size)
	if _, err := io.ReadFull(conn, digest); err != nil {
		return
	}
	if signature, err := ecdsa.SignASN1(rand.Reader, s.key, digest); err == nil {
		_, _ = conn.Write(signature)
	}
}

// call obtains one signature on a new connection.
func (s *signer) call(ctx context.Context, _ int) error {
	conn, err := s.client.DialContext(ctx, "tcp", s.listener.Addr().String())
	if err != nil {
		return err
	}
	defer conn.Close()
	if _, err := conn.Write(make([]byte, sha256.Size)); err != nil {
		return err
	}
	signature, err := io.ReadAll(conn)
	if err == nil && len(signature) == 0 {
		return errors.New("the baseline server sent no signature")
	}
	return err
}
