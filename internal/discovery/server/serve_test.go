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

func TestStreamListenerRejectsOldTLSAndPlaintext(t *testing.T) {
	r := newRig(t)
	for version, accepted := range map[uint16]bool{tls.VersionTLS12: false, tls.VersionTLS13: true} {
		d := tls.Dialer{Config: &tls.Config{
			MaxVersion: version, Certificates: []tls.Certificate{r.ca.leaf(poolID, "p")}, NextProtos: []string{"h2"}, InsecureSkipVerify: true,
		}}
		conn, err := d.DialContext(t.Context(), "tcp", r.addr)
		if (err == nil) != accepted {
			t.Errorf("%s: %v, want accepted: %t", tls.VersionName(version), err, accepted)
		}
		if err == nil {
			_ = conn.Close()
		}
	}
	conn, err := grpc.NewClient("passthrough:///"+r.addr, grpc.WithTransportCredentials(insecure.NewCredentials()))
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	if _, err := discoveryv1.NewDiscoveryClient(conn).Stream(t.Context()); status.Code(err) != codes.Unavailable {
		t.Errorf("plaintext: %v, want no connection", err)
	}
}
