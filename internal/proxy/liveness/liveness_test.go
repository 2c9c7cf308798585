package liveness

import (
	"context"
	"net"
	"syscall"
	"testing"
	"testing/synctest"
	"time"
)

func TestOnlySustainedSilenceMeansFrozen(t *testing.T) {
	for name, tt := range map[string]struct {
		dialErr              error
		silence, after       time.Duration // Envoy is silent at first, and then answers
		delay                time.Duration // how long each answer takes
		unresponsive, frozen bool
	}{
		"answering":       {after: time.Minute},
		"not started":     {dialErr: syscall.ECONNREFUSED, after: time.Hour},
		"socket deleted":  {dialErr: syscall.ENOENT, after: time.Hour},
		"backlog full":    {dialErr: syscall.EAGAIN, after: time.Minute, unresponsive: true, frozen: true},
		"silent for 4 s":  {silence: time.Hour, after: 4 * time.Second},
		"silent for 25 s": {silence: time.Hour, after: 25 * time.Second, unresponsive: true},
		"silent for 30 s": {silence: time.Hour, after: 30 * time.Second, unresponsive: true, frozen: true},
		"slow":            {delay: 20 * time.Second, after: time.Hour, unresponsive: true},
		"recovered":       {silence: time.Minute, after: 70 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				m, start := New(""), time.Now()
				m.dial = func(context.Context) (net.Conn, error) {
					client, envoy := net.Pipe()
					if tt.dialErr == nil && time.Since(start) >= tt.silence {
						go func() {
							_, _ = envoy.Read(make([]byte, 512))
							select {
							case <-time.After(tt.delay):
								_, _ = envoy.Write([]byte("HTTP/1.1 200 OK\r\n\r\n"))
							case <-t.Context().Done():
							}
						}()
					}
					return client, tt.dialErr
				}
				go m.Run(t.Context())
				time.Sleep(tt.after)
				if m.Unresponsive() != tt.unresponsive || m.Frozen() != tt.frozen {
					t.Errorf("unresponsive %t and frozen %t, want %t and %t", m.Unresponsive(), m.Frozen(), tt.unresponsive, tt.frozen)
				}
			})
		})
	}
}
