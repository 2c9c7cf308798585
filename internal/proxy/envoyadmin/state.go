package envoyadmin

import (
	"context"
	"encoding/json"
	"net/url"
	"slices"

	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/model/resource"
)

// Warming returns the clusters and listeners that Envoy has accepted but cannot use yet, sorted. It
// reads the gauges first, and requests the more expensive config dump only if something is warming.
func (c *Client) Warming(ctx context.Context) ([]resource.Name, error) {
	var stats struct {
		Stats []struct {
			Name  string `json:"name"`
			Value uint64 `json:"value"`
		} `json:"stats"`
	}
	filter := `^(cluster_manager\.warming_clusters|listener_manager\.total_listeners_warming)$`
	if err := c.GetJSON(ctx, "/stats?format=json&filter="+url.QueryEscape(filter), &stats); err != nil {
		return nil, err
	}
	var out []resource.Name
	for _, st := range stats.Stats {
		if st.Value == 0 {
			continue
		}
		typeURL, list, read := envoy.ClusterType, "dynamic_warming_clusters", warmingClusters
		if st.Name == "listener_manager.total_listeners_warming" {
			// Without the mask, Envoy would spend seconds on the JSON of a listener with many filter chains.
			typeURL, list, read = envoy.ListenerType, "dynamic_listeners&mask=name,warming_state.version_info", warmingListeners
		}
		var dump struct {
			Configs []json.RawMessage `json:"configs"`
		}
		if err := c.GetJSON(ctx, "/config_dump?resource="+list, &dump); err != nil {
			return nil, err
		}
		for _, entry := range dump.Configs {
			if n := read(entry); n != "" {
				out = append(out, resource.Name{TypeURL: typeURL, Name: n})
			}
		}
	}
	slices.SortFunc(out, resource.Name.Compare)
	return slices.Compact(out), nil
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
