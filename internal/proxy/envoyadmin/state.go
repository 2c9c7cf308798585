package envoyadmin

import (
	"context"
	"encoding/json"
	"fmt"
	"net/url"
	"slices"
	"time"

	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/model/resource"
)

// WarmingClusters returns the clusters that Envoy has accepted but cannot use yet, sorted. It reads a gauge first,
// because the config dump is even more expensive.
func (c *Client) WarmingClusters(ctx context.Context) ([]resource.Name, error) {
	var page struct {
		Stats []struct {
			Value uint64 `json:"value"`
		} `json:"stats"`
	}
	err := c.GetJSON(ctx, "/stats?format=json&type=Gauges&filter="+url.QueryEscape(`^cluster_manager\.warming_clusters$`), &page)
	if err != nil || len(page.Stats) == 0 || page.Stats[0].Value == 0 {
		return nil, err
	}
	return c.dumpNames(ctx, envoy.ClusterType, "resource=dynamic_warming_clusters", warmingClusters)
}

// WarmingListeners is like [Client.WarmingClusters] for listeners. With thousands of filter chains, the masked dump is
// cheaper than a gauge, for which Envoy visits the metrics of every chain.
func (c *Client) WarmingListeners(ctx context.Context) ([]resource.Name, error) {
	return c.dumpNames(ctx, envoy.ListenerType, "resource=dynamic_listeners&mask=name,warming_state.version_info", warmingListeners)
}

// dumpNames returns the names that read finds in the entries of a config dump, sorted.
func (c *Client) dumpNames(ctx context.Context, typeURL, query string, read func(json.RawMessage) string) ([]resource.Name, error) {
	var dump struct {
		Configs []json.RawMessage `json:"configs"`
	}
	if err := c.GetJSON(ctx, "/config_dump?"+query, &dump); err != nil {
		return nil, err
	}
	var out []resource.Name
	for _, entry := range dump.Configs {
		if n := read(entry); n != "" {
			out = append(out, resource.Name{TypeURL: typeURL, Name: n})
		}
	}
	slices.SortFunc(out, resource.Name.Compare)
	return slices.Compact(out), nil
}

// DrainTime returns how long Envoy keeps the connections of a replaced filter chain open.
func (c *Client) DrainTime(ctx context.Context) (time.Duration, error) {
	var info struct {
		Options struct {
			DrainTime string `json:"drain_time"`
		} `json:"command_line_options"`
	}
	if err := c.GetJSON(ctx, "/server_info", &info); err != nil {
		return 0, err
	}
	d, err := time.ParseDuration(info.Options.DrainTime)
	if err != nil {
		return 0, fmt.Errorf("parse Envoy's drain time: %w", err)
	}
	return d, nil
}

// warmingClusters reads the name from an entry of dynamic_warming_clusters.
func warmingClusters(entry json.RawMessage) string {
	var c struct {
		Cluster struct {
			Name string `json:"name"`
		} `json:"cluster"`
	}
	if json.Unmarshal(entry, &c) != nil {
		return ""
	}
	return c.Cluster.Name
}

// warmingListeners reads the name from an entry of dynamic_listeners if it is warming.
func warmingListeners(entry json.RawMessage) string {
	var l struct {
		Name    string           `json:"name"`
		Warming *json.RawMessage `json:"warming_state"`
	}
	if json.Unmarshal(entry, &l) != nil || l.Warming == nil {
		return ""
	}
	return l.Name
}

// Heap returns the bytes that Envoy has allocated, which its overload manager compares with its limit. resident
// also includes the free memory that the allocator has not returned to the kernel.
func (c *Client) Heap(ctx context.Context) (allocated, resident int64, err error) {
	var memory struct {
		Allocated int64 `json:"allocated,string"`
		Resident  int64 `json:"total_physical_bytes,string"`
	}
	err = c.GetJSON(ctx, "/memory", &memory)
	return memory.Allocated, memory.Resident, err
}
