package cli

import (
	"context"
	"time"

	"aether.io/aether/internal/cli/instance"
	"aether.io/aether/internal/cli/top"
	"aether.io/aether/internal/process/inspect"
)

// maxTrafficBytes limits a reading. Any user who can create pods can give one a dedicated proxy's labels.
const maxTrafficBytes = 16 << 20

// trafficSource reads the traffic of a proxy or an agent.
type trafficSource struct{ *inspect.Client }

func (s trafficSource) Read(ctx context.Context) (traffic inspect.Traffic, err error) {
	err = s.GetAtMost(ctx, inspect.TrafficPath, maxTrafficBytes, &traffic)
	return traffic, err
}

// topFleet keeps a monitor's sources equal to the proxies and agents of an instance.
type topFleet struct {
	instance *instance.Instance
	monitor  top.Monitor
	pods     instance.DataPlane
}

// start takes the first readings. It fails if no source can be read.
func (f *topFleet) start(ctx context.Context) error {
	if err := f.pods.Start(ctx, f.instance, f.setSources); err != nil {
		return err
	}
	return f.instance.ExplainProxy(f.monitor.Poll(ctx))
}

// refresh takes further readings. The report is valid even with an error, and then lists the failures.
func (f *topFleet) refresh(ctx context.Context, filter top.Filter) (top.Report, error) {
	gaps := f.pods.Refresh(ctx, f.instance, f.setSources)
	err := f.monitor.Poll(ctx)
	report := f.monitor.Report(time.Now(), filter)
	report.Incomplete = append(report.Incomplete, gaps...)
	return report, err
}

func (f *topFleet) setSources(clients map[string]*inspect.Client) {
	sources := make(map[string]top.Source, len(clients))
	for name, client := range clients {
		sources[name] = trafficSource{client}
	}
	f.monitor.SetSources(sources)
}
