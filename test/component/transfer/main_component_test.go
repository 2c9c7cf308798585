//go:build component && linux

// Package transfer_test checks that a transfer through Aether ends as it does over a direct connection.
package transfer_test

import (
	"testing"

	"go.uber.org/goleak"

	"aether.io/aether/test/framework/netns"
)

func TestMain(m *testing.M) {
	netns.Main()
	goleak.VerifyTestMain(m)
}
