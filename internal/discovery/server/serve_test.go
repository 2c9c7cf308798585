package server_test

import (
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
