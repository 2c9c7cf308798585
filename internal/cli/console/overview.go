package console

import (
	"context"
	"fmt"
	"slices"
	"time"

	"aether.io/aether/internal/cli/check"
	"aether.io/aether/internal/cli/top"
	"aether.io/aether/internal/identity/ca"
	"aether.io/aether/internal/model/fleet"
	"aether.io/aether/internal/model/scope"
	"aether.io/aether/internal/routing/report"
)

// The overview shows this many problems of a kind unless the user asks for more, and this many routes.
const (
	shownProblems = 3
	busiestRoutes = 5
)

type overviewPage struct {
	Verdict  badge
	Problems []*problemGroup
	All      bool // the user has asked for more problems of each kind
	Health   []tile
	Charts   []chart
	Busiest  []top.RequestRow
	Measured bool
	Checks   []check.Check
}

// tile is the health of one kind of component.
type tile struct {
	Name, Figure, Detail string
	Badge                badge
}

func (c *Console) overview(ctx context.Context, p *page) overviewPage {
	p.Title = "Overview"
	c.status.want()
	c.components.want()
	c.traffic.want()
	c.objects.want()
	v, limit := overviewPage{All: p.query.Has("all")}, shownProblems
	if v.All {
		limit = 100
	}
	if c.checks != nil {
		v.Checks = read(ctx, p, c.checks, "problems of the installation").Checks
	}
	status := read(ctx, p, c.status, "object statuses and the state of proxies")
	problems := objectProblems(status, c.readObjects(ctx, p, "mistakes that no status shows"))
	problems = append(checkProblems(v.Checks, problems), problems...)
	components := read(ctx, p, c.components, "their health")
	if status != nil {
		problems = append(problems, proxyProblems(status.Proxies)...)
	}
	v.Health = health(components, status)
	traffic := c.readTraffic(ctx, p)
	problems = withTraffic(problems, distinctProblems(traffic.failing))
	v.Problems, v.Verdict = group(problems, limit), verdict(problems, len(p.Notices) == 0 && traffic.isMeasured())
	v.Measured, v.Charts, v.Busiest = traffic.isMeasured(), traffic.charts(), traffic.Routes[:min(len(traffic.Routes), busiestRoutes)]
	return v
}

// verdict sums up the problems. complete means that every source of problems has been read.
func verdict(problems []Problem, complete bool) badge {
	warnings := 0
	for _, p := range problems {
		if p.Warning {
			warnings++
		}
	}
	switch errors := len(problems) - warnings; {
	case errors > 0 && warnings > 0:
		return badge{bad, countOf(errors, "error") + " and " + countOf(warnings, "warning")}
	case errors > 0:
		return badge{bad, countOf(errors, "error")}
	case warnings > 0:
		return badge{warning, countOf(warnings, "warning")}
	case complete:
		return badge{good, "No problems"}
	}
	return badge{neutral, "No problems in the parts that were read"}
}

func roleOf(p fleet.Proxy) Role {
	if p.ScopeName == scope.Mesh().String() {
		return Agent
	}
	return Proxy
}

// health returns a tile for each role and for the CA. status may be nil.
func health(components []Component, status *statusIndex) []tile {
	tiles := []tile{roleTile("Controllers", Controller, components, status), roleTile("Proxies", Proxy, components, status), roleTile("Agents", Agent, components, status)}
	if slices.ContainsFunc(components, func(c Component) bool { return c.Role == Registrar }) {
		tiles = append(tiles, roleTile("Registrars", Registrar, components, status))
	}
	return append(tiles, caTile(status))
}

func roleTile(name string, role Role, components []Component, status *statusIndex) tile {
	var total, current int
	var unready, lagging []string
	for _, c := range components {
		if c.Role != role {
			continue
		}
		if total++; !c.Ready {
			unready = append(unready, c.Name+" is "+c.State)
		}
	}
	if status != nil {
		for _, p := range status.Proxies {
			if roleOf(p) == role && p.Laggard != "" {
				lagging = append(lagging, p.ID+" is out of date")
			} else if roleOf(p) == role && p.Current {
				current++
			}
		}
	}
	t := tile{Name: name, Figure: fmt.Sprintf("%d of %d ready", total-len(unready), total), Badge: badge{good, "Healthy"}, Detail: report.Abbreviate(append(unready, lagging...))}
	switch configured := role == Proxy || role == Agent; {
	case components == nil:
		t.Figure, t.Badge = "Not read", badge{neutral, "Unknown"}
	case total == 0 && role == Agent:
		t.Figure, t.Badge, t.Detail = "None", badge{neutral, "Unused"}, "Agents run only with the mesh."
	case total == len(unready):
		t.Badge = badge{bad, "Down"}
	case t.Detail != "":
		t.Badge = badge{warning, "Degraded"}
	case configured && status != nil:
		t.Detail = fmt.Sprintf("%d with the latest configuration", current)
	}
	return t
}

// caWarning is the remaining lifetime of a CA below which its tile warns.
const caWarning = 7 * 24 * time.Hour

func caTile(status *statusIndex) tile {
	t := tile{Name: "CA", Figure: "Not read", Badge: badge{neutral, "Unknown"}}
	if status == nil || status.CA.Mode == "" {
		return t
	}
	s := status.CA
	left := time.Until(s.CA.NotAfter)
	t.Figure, t.Badge, t.Detail = daysLeft(s.CA.NotAfter), badge{good, "Healthy"}, "Expires on "+s.CA.NotAfter.Format(time.DateOnly)
	switch {
	case s.KeyID == "":
		t.Figure, t.Badge, t.Detail = "No CA", badge{bad, "Down"}, s.Error
	case left <= 0:
		t.Badge = badge{bad, "Expired"}
	case s.Error != "":
		t.Badge, t.Detail = badge{warning, "Degraded"}, s.Error
	case s.Step != ca.StepIdle:
		t.Badge, t.Detail = badge{neutral, "Rotating"}, "At the step "+string(s.Step)
	case left < caWarning:
		t.Badge = badge{warning, "Expiring"}
	}
	return t
}
