package server_test

import (
	"crypto/tls"
	"testing"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/status"

	discoveryv1 "aether.io/aether/api/discovery/v1"
)

func TestStreamListenerRejectsPlaintext(t *testing.T) {
	r := newRig(t)
	r.join("p1").snapshot() // the listener is up
	conn, err := grpc.NewClient("passthrough:///"+r.addr, grpc.WithTransportCredentials(insecure.NewCredentials()))
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	if _, err := discoveryv1.NewDiscoveryClient(conn).Stream(t.Context()); status.Code(err) != codes.Unavailable {
		t.Errorf("got %v, want no connection", err)
	}
}

// The CA supplies a new configuration for each handshake, which Serve cannot check when it starts.
func TestEachHandshakeRequiresMutualTLS(t *testing.T) {
	for auth, accepted := range map[tls.ClientAuthType]bool{tls.RequireAndVerifyClientCert: true, tls.RequireAnyClientCert: false} {
		t.Run(auth.String(), func(t *testing.T) {
			r := newRigWithTLS(t, func(ca *authority) *tls.Config {
				config, later := ca.serverTLS(), ca.serverTLS()
				later.ClientAuth = auth
				config.GetConfigForClient = func(*tls.ClientHelloInfo) (*tls.Config, error) { return later, nil }
				return config
			})
			client := &tls.Config{
				MinVersion: tls.VersionTLS13, NextProtos: []string{"h2"}, InsecureSkipVerify: true, Certificates: []tls.Certificate{r.ca.leaf(controllerID, "")},
			}
			conn, err := (&tls.Dialer{Config: client}).DialContext(t.Context(), "tcp", r.addr)
			if err == nil {
				defer conn.Close()
			}
			if (err == nil) != accepted {
				t.Errorf("the handshake ended with %v, want accepted=%t", err, accepted)
			}
		})
	}
}
