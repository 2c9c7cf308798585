// Command probe runs in test pods. It serves its hostname over HTTP, echoes requests (see package
// echo), acts as a meshed application, fetches a URL, or keeps all CPUs busy.
//
//	probe serve ADDRESS
//	probe echo PORT
//	probe app HTTP-PORT,TCP-PORT
//	probe get URL
//	probe spin DURATION
package main

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/signal"
	"runtime"
	"strconv"
	"sync"
	"syscall"
	"time"

	"aether.io/aether/test/framework/echo"
)

func main() {
	if len(os.Args) != 3 {
		fmt.Fprintln(os.Stderr, "want serve ADDRESS, echo PORT, app HTTP-PORT,TCP-PORT, get URL or spin DURATION")
		os.Exit(2)
	}
	run := get
	switch os.Args[1] {
	case "serve":
		run = serve
	case "echo":
		run = reply
	case "app":
		run = app
	case "spin":
		run = spin
	}
	if err := run(os.Args[2]); err != nil {
		fmt.Fprintln(os.Stderr, "probe:", err)
		os.Exit(1)
	}
}

func serve(address string) error {
	host, err := os.Hostname()
	if err != nil {
		return err
	}
	server := &http.Server{Addr: address, ReadHeaderTimeout: 5 * time.Second}
	server.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprintf(w, "%s to %s\n", host, r.RemoteAddr)
	})
	return server.ListenAndServe()
}

// reply runs the echo server. It keeps serving for five seconds after SIGTERM, because a pod's
// endpoints are removed only after it starts terminating.
func reply(port string) error {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	host, err := os.Hostname()
	if err != nil {
		return err
	}
	number, err := strconv.ParseUint(port, 10, 16)
	if err != nil {
		return err
	}
	server, err := echo.Start(ctx, echo.Config{Name: host, Address: "0.0.0.0", Port: int(number)})
	if err != nil {
		return err
	}
	defer server.Close()
	<-ctx.Done()
	<-time.After(5 * time.Second)
	return nil
}

func get(url string) error {
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, url, http.NoBody)
	if err != nil {
		return err
	}
	resp, err := http.DefaultTransport.RoundTrip(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		return fmt.Errorf("%s answers %s", url, resp.Status)
	}
	_, err = io.Copy(os.Stdout, resp.Body)
	return err
}

// spin keeps eight threads for each CPU busy until the duration has passed.
func spin(duration string) error {
	d, err := time.ParseDuration(duration)
	if err != nil {
		return err
	}
	threads, end := 8*runtime.NumCPU(), time.Now().Add(d)
	runtime.GOMAXPROCS(threads)
	var all sync.WaitGroup
	for range threads {
		all.Go(func() {
			for time.Now().Before(end) {
				continue
			}
		})
	}
	all.Wait()
	return nil
}
