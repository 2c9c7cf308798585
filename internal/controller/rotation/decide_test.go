package rotation

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"aether.io/aether/internal/identity/ca"
	"aether.io/aether/internal/model/fleet"
)

// scenario holds the arguments of decide.
type scenario struct {
	ca.Rotation
	Fleet
	Timing
	now time.Time
}

// ready returns a step of a rotation from CA "old" to CA "new" that has nothing left to wait for.
func ready(step ca.Step) *scenario {
	since := time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)
	old := ca.Info{ID: "old", KeyID: "old-key", Root: "old-root", NotAfter: since.Add(1000 * time.Hour)}
	next := ca.Info{ID: "new", KeyID: "new-key", Root: "new-root", NotAfter: since.Add(3000 * time.Hour)}
	s := &scenario{
		Rotation: ca.Rotation{
			Step: step, Since: since, Target: next, Previous: []ca.Info{old}, Signer: old, Server: old,
			RenewAt: since.Add(2000 * time.Hour), RootIsNew: true, Writable: true, Published: true,
		},
		Timing: Timing{StepDeadline: time.Hour, BundleRefresh: 3 * time.Minute, SVIDTTL: time.Hour},
		now:    since.Add(3 * time.Minute),
	}
	if step != ca.StepPrepare {
		s.Signer = next
	}
	if ca.StepSign.Before(step) {
		s.Server = next
	}
	if step == ca.StepIdle {
		s.Previous = nil
	}
	roots := []string{old.Root, next.Root}
	trust := fleet.Trust{Roots: roots, SignerKeyID: s.Signer.KeyID, ServerKeyID: s.Server.KeyID}
	s.Fleet = Fleet{
		Known:    true,
		Replicas: []fleet.Replica{{Name: "a", Connected: true, Trust: trust}, {Name: "b", Connected: true, Trust: trust}},
		Pods:     []fleet.Pod{{Name: "ns/agent", UID: "1"}},
		Clients: []fleet.Proxy{{
			Peer: fleet.Peer{ID: "agent", PodUID: "1"}, Connected: true,
			Status: fleet.Status{IssuerKeyID: s.Signer.KeyID, WorkloadIssuers: []string{s.Signer.KeyID}, PushedRoots: roots, MountedRoots: roots},
		}},
	}
	return s
}

func TestDecide(t *testing.T) {
	type change = func(*scenario)
	after := func(d time.Duration) change { return func(s *scenario) { s.now = s.Since.Add(d) } }
	request := func(r ca.Request) change { return func(s *scenario) { s.Request = r } }
	expiresIn := func(d time.Duration) change {
		return func(s *scenario) { s.Previous[0].NotAfter, s.Server.NotAfter = s.Since.Add(d), s.Since.Add(d) }
	}
	offline := func(s *scenario) { s.Pods = append(s.Pods, fleet.Pod{Name: "ns/offline", UID: "2"}) }
	oldRoots := func(s *scenario) { s.Clients[0].Status.PushedRoots, s.Clients[0].Status.MountedRoots = nil, nil }
	oldMount := func(s *scenario) { s.Clients[0].Status.MountedRoots = nil }
	draining := func(s *scenario) { s.Pods[0].Terminating = true }
	oldWorkload := func(s *scenario) { s.Clients[0].Status.WorkloadIssuers = []string{"new-key", "old-key"} }
	disconnect := func(s *scenario) { s.Clients[0].Connected = false }
	unreachable := func(s *scenario) { s.Replicas[1] = fleet.Replica{Name: "b"} }
	external := func(s *scenario) { s.Writable = false }
	lostKey := func(i int) change { return func(s *scenario) { s.Replicas[i].Trust.SignerKeyID = "" } }
	urgent, push := request(ca.Request{Replace: "old", Now: true}), request(ca.Request{Target: "new", Step: ca.StepSwitch})

	for name, tc := range map[string]struct {
		step    ca.Step
		changes []change
		want    string // the action, then the waits or the cut
	}{
		"idle":                            {ca.StepIdle, nil, "hold"},
		"two thirds of the lifetime":      {ca.StepIdle, []change{after(2000 * time.Hour)}, "begin"},
		"external CAs are not replaced":   {ca.StepIdle, []change{external, after(4000 * time.Hour), request(ca.Request{Replace: "new"})}, "hold"},
		"requested":                       {ca.StepIdle, []change{request(ca.Request{Replace: "new"})}, "begin"},
		"fulfilled request":               {ca.StepIdle, []change{urgent}, "hold"},
		"new CA expired":                  {ca.StepSign, []change{after(3000 * time.Hour)}, "begin"},
		"a supplied CA has expired":       {ca.StepIdle, []change{after(3000 * time.Hour), func(s *scenario) { s.RenewAt = time.Time{} }}, "hold"},
		"new CA stolen":                   {ca.StepSign, []change{request(ca.Request{Replace: "new", Now: true})}, "begin"},
		"prepared":                        {ca.StepPrepare, nil, "advance"},
		"unpublished":                     {ca.StepPrepare, []change{func(s *scenario) { s.Published = false }}, "hold trust-bundle"},
		"pods not listed":                 {ca.StepPrepare, []change{func(s *scenario) { s.Known = false }}, "hold pod-list"},
		"replica without the root":        {ca.StepPrepare, []change{func(s *scenario) { s.Replicas[1].Trust.Roots = nil }}, "hold b"},
		"everything is listed":            {ca.StepPrepare, []change{offline, oldRoots, unreachable}, "hold b ns/agent ns/offline"},
		"client without a pod":            {ca.StepPrepare, []change{oldRoots, func(s *scenario) { s.Pods = nil }}, "hold agent"},
		"draining with an old mount":      {ca.StepSign, []change{draining, oldMount}, "advance"},
		"draining without the root":       {ca.StepSign, []change{draining, oldRoots}, "hold ns/agent"},
		"draining with old SVIDs":         {ca.StepSwitch, []change{draining, oldWorkload}, "hold ns/agent"},
		"deleted pod":                     {ca.StepPrepare, []change{oldRoots, disconnect, func(s *scenario) { s.Pods = nil }}, "advance"},
		"disconnected after reporting":    {ca.StepPrepare, []change{disconnect}, "advance"},
		"before the deadline":             {ca.StepPrepare, []change{offline, after(time.Hour - 1)}, "hold ns/offline"},
		"at the deadline":                 {ca.StepPrepare, []change{offline, unreachable, after(time.Hour)}, "advance replica b, client ns/offline"},
		"previous CA expires soon":        {ca.StepPrepare, []change{offline, expiresIn(9 * time.Minute)}, "advance client ns/offline"},
		"previous CA has expired":         {ca.StepSwitch, []change{offline, expiresIn(-time.Hour), after(0)}, "advance client ns/offline"},
		"same root":                       {ca.StepPrepare, []change{offline, func(s *scenario) { s.RootIsNew = false }}, "advance"},
		"one replica lost the key":        {ca.StepPrepare, []change{offline, lostKey(0)}, "hold ns/offline"},
		"all replicas lost the key":       {ca.StepPrepare, []change{offline, lostKey(0), lostKey(1)}, "advance client ns/offline"},
		"unreachable replica has the key": {ca.StepPrepare, []change{offline, lostKey(0), unreachable}, "hold b ns/offline"},
		"signed":                          {ca.StepSign, nil, "advance"},
		"kubelet bound":                   {ca.StepSign, []change{after(3*time.Minute - 1)}, "hold kubelet-refresh"},
		"short deadline keeps the bound":  {ca.StepSign, []change{after(2 * time.Minute), func(s *scenario) { s.StepDeadline = time.Minute }}, "hold kubelet-refresh"},
		"root not mounted":                {ca.StepSign, []change{oldRoots}, "hold ns/agent"},
		"replica signs with the old CA":   {ca.StepSign, []change{func(s *scenario) { s.Replicas[1].Trust.SignerKeyID = "old-key" }}, "hold b"},
		"webhook":                         {ca.StepSign, []change{func(s *scenario) { s.WebhookPending = true }}, "hold webhook"},
		"switched":                        {ca.StepSwitch, nil, "advance"},
		"old SVID":                        {ca.StepSwitch, []change{func(s *scenario) { s.Clients[0].Status.IssuerKeyID = "old-key" }}, "hold ns/agent"},
		"old workload certificate":        {ca.StepSwitch, []change{oldWorkload}, "hold ns/agent"},
		"old server certificate":          {ca.StepSwitch, []change{func(s *scenario) { s.Replicas[1].Trust.ServerKeyID = "old-key" }}, "hold b"},
		"renewed with the same key":       {ca.StepSwitch, []change{offline, func(s *scenario) { s.Previous[0].KeyID = "new-key" }}, "advance"},
		"same key under another root":     {ca.StepSwitch, []change{func(s *scenario) { s.SameKeyID = true }}, "hold svid-expiry"},
		"encryption has no deadline":      {ca.StepSwitch, []change{urgent, after(500 * time.Hour), func(s *scenario) { s.ReencryptionPending = true }}, "hold last-known-good"},
		"next.crt in external mode":       {ca.StepSwitch, []change{external, after(500 * time.Hour), func(s *scenario) { s.Staged = true }}, "hold ca-secret"},
		"pushed":                          {ca.StepPrepare, []change{push, oldRoots, after(0)}, "advance client ns/agent"},
		"pushed, replica lags":            {ca.StepPrepare, []change{push, unreachable, after(0)}, "hold b"},
		"pushed step is reached":          {ca.StepSwitch, []change{push, offline}, "hold ns/offline"},
		"push for another rotation":       {ca.StepPrepare, []change{request(ca.Request{Target: "old", Step: ca.StepIdle}), offline}, "hold ns/offline"},
		"urgent skips what is unobserved": {ca.StepSign, []change{urgent, offline, after(0)}, "advance condition kubelet-refresh, client ns/offline"},
		"urgent waits for a live client":  {ca.StepSwitch, []change{urgent, oldWorkload, after(time.Minute - 1)}, "hold ns/agent"},
		"urgent waits for one minute":     {ca.StepSwitch, []change{urgent, oldWorkload, after(time.Minute)}, "advance client ns/agent"},
	} {
		s := ready(tc.step)
		for _, change := range tc.changes {
			change(s)
		}
		d := decide(s.Rotation, s.Fleet, s.Timing, s.now)
		got := []string{map[action]string{hold: "hold", begin: "begin", advance: "advance"}[d.action]}
		if d.cut != nil {
			got = append(got, strings.Join(d.cut.Names, ", "))
		} else {
			for _, w := range d.waits {
				got = append(got, w.Name)
			}
		}
		if strings.Join(got, " ") != tc.want {
			t.Errorf("%s: got %q, want %q", name, strings.Join(got, " "), tc.want)
		}
	}
}

func TestCutIsBounded(t *testing.T) {
	s := ready(ca.StepPrepare)
	for i := range maxCutNames + 7 {
		s.Pods = append(s.Pods, fleet.Pod{Name: fmt.Sprint("ns/", i), UID: fmt.Sprint("uid-", i)})
	}
	cut := decide(s.Rotation, s.Fleet, s.Timing, s.Since.Add(time.Hour)).cut
	if len(cut.Names) != maxCutNames || !strings.HasSuffix(DescribeCut(*cut), " and 7 more") {
		t.Error(DescribeCut(*cut))
	}
}

func TestRenewalsArePacedAndRepeated(t *testing.T) {
	s := ready(ca.StepSign)
	add := func(name, replica string, status fleet.Status) {
		s.Clients = append(s.Clients, fleet.Proxy{Peer: fleet.Peer{ID: name}, Connected: true, Replica: replica, Status: status})
	}
	add("elsewhere", "b", fleet.Status{IssuerKeyID: "old-key"})
	add("silent", "a", fleet.Status{})
	for i := range renewalsPerRound {
		add(fmt.Sprint(i), "a", fleet.Status{IssuerKeyID: "old-key"})
	}
	add("workloads", "a", fleet.Status{IssuerKeyID: "new-key", WorkloadIssuers: []string{"old-key"}})
	var r renewals
	var counts []int
	round := func(d time.Duration) { counts = append(counts, len(r.due("new-key", "a", s.Fleet, s.now.Add(d)))) }

	s.Replicas[1].Trust.SignerKeyID = "old-key"
	round(0) // another replica would still sign with the previous CA
	s.Replicas[1].Trust.SignerKeyID = "new-key"
	round(0)
	round(0) // the client that exceeded the limit
	round(0)
	s.Clients = slices.Delete(s.Clients, 3, 3+renewalsPerRound)
	add("late", "a", fleet.Status{IssuerKeyID: "old-key"})
	round(time.Second)
	round(minRenewRetry)     // "workloads" again
	round(2 * minRenewRetry) // "late" again; the delay of "workloads" has doubled
	if want := []int{0, renewalsPerRound, 1, 0, 1, 1, 1}; !slices.Equal(counts, want) {
		t.Errorf("requests per round: %v, want %v", counts, want)
	}
}
