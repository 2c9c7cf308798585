package main

import (
	"bufio"
	"context"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"time"

	"aether.io/aether/test/demo/script"
)

// trickle is the time between the requests that give the console something to show.
const trickle = 250 * time.Millisecond

// keepRunning starts the console, and sends requests until ctx is done.
func (d *demo) keepRunning(ctx context.Context, aetherctl string) error {
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	console := exec.CommandContext(ctx, aetherctl, "console", "--no-browser", "--state-dir", d.in.State.Root())
	var stderr strings.Builder
	console.Stderr, console.Cancel = &stderr, func() error { return console.Process.Signal(os.Interrupt) }
	out, err := console.StdoutPipe()
	if err == nil {
		err = console.Start()
	}
	if err != nil {
		return fmt.Errorf("start the console: %w", err)
	}
	address, err := bufio.NewReader(out).ReadString('\n')
	if err != nil {
		return fmt.Errorf("the console has exited: %w: %s", console.Wait(), &stderr)
	}
	fmt.Printf("\nAether is still running, with a few requests per second. Its console is at\n")
	script.Printf("%s", strings.TrimSpace(address))
	fmt.Printf("Also try:\n")
	script.Printf("curl -H 'Host: shop.example.com' http://127.0.0.1:%d/", httpPort+d.offset)
	script.Printf("edit the files in %s", d.in.Dir)
	script.Printf("bin/aetherctl status --state-dir %s", d.in.State.Root())
	script.Printf("bin/aetherctl tap route default/shop --state-dir %s", d.in.State.Root())
	fmt.Printf("Press Ctrl-C to stop Aether and remove the demo's files.\n")
	for tick := time.Tick(trickle); ctx.Err() == nil; <-tick {
		d.get(ctx, "shop.example.com")
	}
	_ = console.Wait() // it returns the context's error
	return nil
}
