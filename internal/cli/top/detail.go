package top

import (
	"cmp"
	"slices"

	"aether.io/aether/internal/model/outcome"
	"aether.io/aether/internal/process/inspect"
)

// maxUnmatched limits the UnmatchedRows of one Gateway.
const maxUnmatched = 20

// EndpointRow holds the figures of one endpoint of a Service port, over all callers. A call counts only for the endpoint
// of its last attempt. With TCP, the requests are connections.
type EndpointRow struct {
	Service           string           `json:"service"`
	Port              uint16           `json:"port"`
	TCP               bool             `json:"tcp,omitempty"`
	Endpoint          outcome.Endpoint `json:"endpoint"`
	Requests          uint64           `json:"requests"`
	Failures          uint64           `json:"failures"`
	RequestsPerSecond float64          `json:"requestsPerSecond"`
	SuccessRate       float64          `json:"successRate"`
	Causes            []Cause          `json:"causes,omitempty"`
}

// UnmatchedRow counts the requests for a host and a path that matched no route of a Gateway.
type UnmatchedRow struct {
	Gateway           string  `json:"gateway"`
	Authority         string  `json:"authority"`
	Path              string  `json:"path"`
	Requests          uint64  `json:"requests"`
	RequestsPerSecond float64 `json:"requestsPerSecond"`
}

// detail is the increase of equal counters over all sources.
type detail struct {
	inspect.Detail
	perSecond float64
}

// details returns the sums of the windows, highest count first.
func (m *Monitor) details() (list []*detail) {
	sums := map[inspect.Detail]*detail{}
	for _, s := range m.sources.All() {
		if s.err != nil {
			continue
		}
		seconds := s.length().Seconds()
		for _, step := range s.steps {
			for _, d := range step.details {
				key := d
				key.ID, key.Count = 0, 0
				sum := sums[key]
				if sum == nil {
					sum = &detail{Detail: key}
					sum.ID = d.ID
					sums[key] = sum
					list = append(list, sum)
				}
				sum.Count += d.Count
				sum.perSecond += float64(d.Count) / seconds
			}
		}
	}
	slices.SortFunc(list, func(a, b *detail) int { return cmp.Or(cmp.Compare(b.Count, a.Count), cmp.Compare(a.ID, b.ID)) })
	return list
}

// undelivered takes the connections that did not reach the application out of those that their callers count as opened,
// and returns them as failures.
func undelivered(list []*detail) (failed []*detail) {
	opened := map[string][]*detail{}
	for _, d := range list {
		if d.Kind == inspect.Connections && !d.Failed && d.Endpoint.Meshed {
			opened[d.Endpoint.Address] = append(opened[d.Endpoint.Address], d)
		}
	}
	for _, calls := range opened { // A call with the unknown port 0 matches every failure, so it must come last.
		slices.SortStableFunc(calls, func(a, b *detail) int { return cmp.Compare(b.Endpoint.Port, a.Endpoint.Port) })
	}
	for _, in := range list {
		if in.Kind != inspect.Undelivered {
			continue
		}
		for _, out := range opened[in.Endpoint.Address] {
			sameCaller := out.Client == in.Client || out.Gateway != "" // a Gateway calls with the identity of its proxies
			count := min(in.Count, out.Count)
			if count == 0 || !sameCaller || cmp.Or(out.Endpoint.Port, in.Endpoint.Port) != in.Endpoint.Port {
				continue
			}
			part := &detail{Detail: out.Detail, perSecond: out.perSecond * float64(count) / float64(out.Count)}
			part.Count, part.Failed, part.Result = count, true, in.Result
			part.Endpoint.Pod, part.Endpoint.Port = in.Endpoint.Pod, in.Endpoint.Port
			failed = append(failed, part)
			in.Count -= count
			out.Count -= count
			out.perSecond -= part.perSecond
		}
	}
	return failed
}

// rowKey identifies a row of any table. Only an EndpointRow has an endpoint.
type rowKey struct {
	inspect.Flow
	endpoint outcome.Endpoint
}

func (d *detail) endpointKey() rowKey {
	return rowKey{inspect.Flow{Service: d.Service, Port: d.Port, TCP: d.TCP}, d.Endpoint}
}

func endpointRows(list []*detail, f Filter) (rows []EndpointRow) {
	index := map[rowKey]int{}
	for _, d := range list {
		key := d.endpointKey()
		counted := d.Kind == inspect.ByEndpoint || d.Kind == inspect.Connections
		if !counted || d.Count == 0 || d.Service == "" || d.Endpoint.Address == "" || !f.matches(key.Flow) {
			continue
		}
		if _, exists := index[key]; !exists {
			index[key] = len(rows)
			rows = append(rows, EndpointRow{Service: d.Service, Port: d.Port, TCP: d.TCP, Endpoint: d.Endpoint})
		}
		row := &rows[index[key]]
		row.Requests += d.Count
		row.RequestsPerSecond += d.perSecond
		if d.Failed {
			row.Failures += d.Count
		}
		row.SuccessRate = float64(row.Requests-row.Failures) / float64(row.Requests)
	}
	slices.SortStableFunc(rows, func(a, b EndpointRow) int {
		return cmp.Or(cmp.Compare(a.Service, b.Service), cmp.Compare(a.Port, b.Port), cmp.Compare(a.Endpoint.Pod, b.Endpoint.Pod),
			cmp.Compare(a.Endpoint.Address, b.Endpoint.Address), cmp.Compare(a.Endpoint.Port, b.Endpoint.Port))
	})
	return rows
}

func unmatchedRows(list []*detail, f Filter) (rows []UnmatchedRow) {
	shown := map[string]int{}
	for _, d := range list {
		if d.Kind == inspect.Unmatched && shown[d.Gateway] < maxUnmatched && f.matches(d.Flow) {
			shown[d.Gateway]++
			rows = append(rows, UnmatchedRow{Gateway: d.Gateway, Authority: d.Authority, Path: d.Path, Requests: d.Count, RequestsPerSecond: d.perSecond})
		}
	}
	return rows
}
