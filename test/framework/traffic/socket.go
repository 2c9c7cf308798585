package traffic

import (
	"bufio"
	"context"
	"fmt"
	"net/http"
	"strconv"
	"time"

	"aether.io/aether/test/framework/echo"
)

// A WebSocket session lasts about two seconds, which is longer than a request and shorter than any
// drain period. On a busy machine it sends fewer messages.
const (
	sessionLength   = 2 * time.Second
	messageInterval = 100 * time.Millisecond
)

// session opens a WebSocket to an echo server, checks that messages are echoed and closes it.
func session(ctx context.Context, dial Dial, address, host string) error {
	conn, err := dial(ctx, "tcp", address)
	if err != nil {
		return err
	}
	defer conn.Close()
	stop := context.AfterFunc(ctx, func() { _ = conn.Close() })
	defer stop()
	r := bufio.NewReader(conn)
	resp, err := echo.Upgrade(conn, r, "GET / HTTP/1.1\r\nhost: "+host+"\r\n")
	if err != nil {
		return fmt.Errorf("open: %w", err)
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusSwitchingProtocols {
		return fmt.Errorf("open: unexpected status %s", resp.Status)
	}
	if _, err := echo.ReadText(r); err != nil { // the first message describes the upgrade request
		return fmt.Errorf("first message: %w", err)
	}
	tick := time.NewTicker(messageInterval)
	defer tick.Stop()
	for i, began := 0, time.Now(); time.Since(began) < sessionLength; i++ {
		text := strconv.Itoa(i)
		if err := echo.WriteText(conn, text, true); err != nil {
			return fmt.Errorf("send message %d: %w", i, err)
		}
		sent := time.Now()
		got, err := echo.ReadText(r)
		if err != nil || got != text {
			return fmt.Errorf("message %d came back as %q after %s, %w", i, got, time.Since(sent).Round(time.Millisecond), err)
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-tick.C:
		}
	}
	return nil
}
