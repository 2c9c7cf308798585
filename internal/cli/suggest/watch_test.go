package suggest

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"aether.io/aether/internal/cli/remote"
	"aether.io/aether/internal/mesh/observe"
	"aether.io/aether/internal/process/inspect"
	"aether.io/aether/internal/process/run"
)

// nodes simulates agents behind port-forwards that take a second to open.
type nodes struct {
	unreachable int // the number of nodes, from the middle of the list, whose port-forwards hang

	mu         sync.Mutex
	open, peak int
	watches    map[string]*nodeWatch
}

type nodeWatch struct {
	since, read      time.Time
	expired, stopped bool
}

func (n *nodes) setAgents(w *Watch, count int) {
	pods := make([]remote.Pod, count)
	for i := range pods {
		pods[i] = remote.Pod{Name: fmt.Sprintf("agent-%04d", i), Node: "n", Running: true}
	}
	hanging := pods[count/2:][:n.unreachable]
	w.setAgents(pods, func(p remote.Pod) *inspect.Client {
		return inspect.NewRemoteClient(func(ctx context.Context) (net.Conn, error) {
			if slices.Contains(hanging, p) {
				<-ctx.Done()
				return nil, ctx.Err()
			}
			if err := run.Sleep(ctx, time.Second); err != nil {
				return nil, err
			}
			client, server := net.Pipe()
			go n.serve(p.Name, server) // ends when the client closes the connection
			return client, nil
		})
	})
}

func (n *nodes) serve(name string, conn net.Conn) {
	n.count(1)
	defer n.count(-1)
	for requests := bufio.NewReader(conn); ; {
		r, err := http.ReadRequest(requests)
		if err != nil {
			return
		}
		body, _ := json.Marshal(n.read(name, r.URL.Query().Has(observe.StopParameter)))
		fmt.Fprintf(conn, "HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\n%s", len(body), body)
	}
}

func (n *nodes) count(change int) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.open += change
	n.peak = max(n.peak, n.open)
}

func (n *nodes) read(name string, stop bool) observe.Report {
	n.mu.Lock()
	defer n.mu.Unlock()
	w := n.watches[name]
	if w == nil || time.Since(w.read) > observe.Expiry {
		w = &nodeWatch{since: time.Now(), expired: w != nil}
		n.watches[name] = w
	}
	w.read, w.stopped = time.Now(), stop
	return observe.Report{Since: w.since, Pods: []observe.Pod{{Name: name}}}
}

// watch reads count agents three times. The period ends 30 s into the second round.
func (n *nodes) watch(ctx context.Context, count int) *Survey {
	w := &Watch{survey: newSurvey()}
	n.setAgents(w, count)
	w.readAgents(ctx, false)
	<-time.After(interval)
	period, stop := context.WithTimeout(ctx, 30*time.Second)
	defer stop()
	n.setAgents(w, count)
	w.readAgents(period, false)
	last, cancel := context.WithTimeout(ctx, lastReadingTimeout)
	defer cancel()
	w.readAgents(last, true)
	w.Close()
	<-time.After(time.Minute) // lets abandoned dials end
	return w.survey
}

func TestManyNodesNeedFewPortForwards(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const count, unreachable = 2000, 20
		n := &nodes{unreachable: unreachable, watches: map[string]*nodeWatch{}}
		s := n.watch(t.Context(), count)
		n.mu.Lock()
		defer n.mu.Unlock()
		if n.peak > 112 || n.open > 0 {
			t.Errorf("%d port-forwards were open at once and %d remain, want at most 112 and none", n.peak, n.open)
		}
		if pods, gaps := len(s.observed()), len(s.incomplete()); pods != count-unreachable || gaps != unreachable {
			t.Errorf("got %d reports and %d gaps, want a gap for each unreachable node and a report for each other", pods, gaps)
		}
		for name, w := range n.watches {
			if w.expired || !w.stopped {
				t.Fatalf("the watch of %s did not last until the last reading: %+v", name, w)
			}
		}
	})
}

func TestEachWatchThatLosesCallsIsReported(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := &nodes{unreachable: 300, watches: map[string]*nodeWatch{}}
		gaps := strings.Join(n.watch(t.Context(), 800).incomplete(), "\n")
		if !strings.Contains(gaps, "missed the time before") {
			t.Error("no watch has expired")
		}
		n.mu.Lock()
		defer n.mu.Unlock()
		for name, w := range n.watches {
			if (w.expired || !w.stopped) && !strings.Contains(gaps, name) {
				t.Fatalf("no gap names %s: %+v", name, w)
			}
		}
	})
}

func TestAnAgentThatAppearsLateIsReported(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n, w := &nodes{watches: map[string]*nodeWatch{}}, &Watch{survey: newSurvey()}
		defer w.Close()
		for _, count := range []int{1, 2, 2} {
			n.setAgents(w, count)
			w.readAgents(t.Context(), false)
		}
		if gaps := w.survey.incomplete(); len(gaps) != 1 || !strings.Contains(gaps[0], "agent-0001 on node n could not be read before") {
			t.Errorf("got the gaps %q, want one for the second agent", gaps)
		}
	})
}
