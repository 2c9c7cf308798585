package freeport

import "testing"

func TestUnboundPortStaysReserved(t *testing.T) {
	if port := One(t); reserve(port) {
		t.Errorf("port %d was reserved twice", port)
	}
}
