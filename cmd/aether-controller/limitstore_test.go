package main

import (
	"strings"
	"testing"
	"time"

	"aether.io/aether/internal/routing"
)

func TestInvalidLimitStoresAreRejected(t *testing.T) {
	const address, timeout = "valkey.data:6379", time.Millisecond
	for name, s := range map[string]routing.LimitStore{
		"no address":   {Secret: "valkey"},
		"no port":      {Address: "valkey", Timeout: timeout},
		"credentials":  {Address: "hunter2@valkey:6379", Timeout: timeout},
		"long timeout": {Address: address, Timeout: time.Second},
		"Secret":       {Address: address, Timeout: timeout, Secret: "data/valkey"},
		"installation": {Address: address, Timeout: timeout, Installation: "a:b"},
	} {
		if err := checkLimitStore(s); err == nil || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%s: %v", name, err)
		}
	}
}
