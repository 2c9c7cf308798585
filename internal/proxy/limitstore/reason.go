package limitstore

import (
	"crypto/x509"
	"errors"
	"io"
	"net"
	"strings"
	"syscall"

	"aether.io/aether/internal/proxy/redact"
)

const maxReason = 300

// reason describes a failure. It omits the details that change with each attempt, such as ports and times, and the
// arguments that a server quotes from a rejected login.
func reason(err error) string {
	var (
		lookup    *net.DNSError
		network   net.Error
		operation *net.OpError
		invalid   x509.CertificateInvalidError
	)
	switch {
	case errors.As(err, &lookup):
		return "cannot resolve " + lookup.Name
	case errors.As(err, &network) && network.Timeout():
		return "the server did not answer in time"
	case errors.Is(err, io.EOF), errors.Is(err, syscall.ECONNRESET), errors.Is(err, syscall.EPIPE):
		return "the server closed the connection; if that persists, compare the TLS settings of both sides"
	case errors.As(err, &invalid) && invalid.Reason == x509.Expired:
		return "the server's certificate has expired or is not yet valid"
	case errors.As(err, &operation):
		err = operation.Err
	}
	text, _, _ := strings.Cut(err.Error(), ", with args")
	text, _, _ = strings.Cut(text, " script: ")
	return redact.Text(text, maxReason)
}
