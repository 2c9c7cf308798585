package cni

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/netip"
	"time"

	"aether.io/aether/internal/mesh/netns"
	"aether.io/aether/internal/mesh/sandbox"
)

// A connection carries one JSON request and one JSON response. The plugin cancels a request by closing
// the connection. During an upgrade the two ends have different versions, so fields may only be added.

const maxMessage = 64 << 10 // bytes

type command string

const (
	commandAdd    command = "ADD"
	commandCheck  command = "CHECK"
	commandDelete command = "DEL"
	commandPing   command = "PING" // fails if the agent can enroll no pod; an older agent's error is Permanent
)

type request struct {
	Command command `json:"command"`
	ID      string  `json:"id"`
	// TimeoutMillis is how long the agent may take to answer.
	TimeoutMillis int64 `json:"timeoutMillis"`

	// Only ADD has the following fields.
	NetNS netns.Namespace `json:"netns,omitzero"`
	Pod   sandbox.Pod     `json:"pod,omitzero"`
	IPs   []netip.Addr    `json:"ips,omitempty"`
}

type response struct {
	OK    bool   `json:"ok"`
	Error string `json:"error,omitempty"`
	// Permanent means that repeating the request cannot succeed.
	Permanent bool `json:"permanent,omitempty"`
}

// replyMargin is how much longer the plugin waits than the agent may take. The agent's answer names
// the cause of a timeout, and the plugin's own timeout cannot.
const replyMargin = 500 * time.Millisecond

// call sends a request that the agent must answer within timeout. It returns an error if there is no answer.
func call(ctx context.Context, socket string, req request, timeout time.Duration) (response, error) {
	ctx, cancel := context.WithTimeout(ctx, timeout+replyMargin)
	defer cancel()
	conn, err := new(net.Dialer).DialContext(ctx, "unix", socket)
	if err != nil {
		return response{}, fmt.Errorf(`aether-agent is not running on this node (if Aether is uninstalled, run "aetherctl mesh remove"): %w`, err)
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { _ = conn.SetDeadline(time.Now()) })()

	req.TimeoutMillis = max(timeout.Milliseconds(), 1)
	var resp response
	if err = json.NewEncoder(conn).Encode(req); err == nil {
		err = json.NewDecoder(io.LimitReader(conn, maxMessage)).Decode(&resp)
	}
	if err != nil {
		return response{}, fmt.Errorf("aether-agent did not answer on %s: %w", socket, err)
	}
	return resp, nil
}
