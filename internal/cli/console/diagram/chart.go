// Package diagram computes the geometry of the console's line charts and call graphs, in SVG user units.
package diagram

import (
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"
)

// The plot area within a chart of 520 by 160 units.
const (
	plotLeft, plotRight = 44.0, 514.0
	plotTop, plotBottom = 10.0, 136.0

	minPeriod = 30 * time.Second
)

// Point is a sample that is not negative.
type Point struct {
	At    time.Time
	Value float64
}

// Axis is the period of a chart.
type Axis struct {
	From, To time.Time
	MaxGap   time.Duration // a line breaks between points that are further apart
}

// Chart is a line chart.
type Chart struct {
	Lines    []string // the path of each series
	Area     string   // the path of the area below the first series
	Ticks    []Tick
	From, To time.Time
}

// Tick is a horizontal grid line.
type Tick struct {
	Y     float64
	Label string
}

// Plot draws series whose points are sorted by time.
func Plot(axis Axis, series ...[]Point) Chart {
	period := max(axis.To.Sub(axis.From), minPeriod)
	c := Chart{From: axis.To.Add(-period), To: axis.To}
	var highest float64
	for _, points := range series {
		for _, p := range points {
			highest = max(highest, p.Value)
		}
	}
	limit := roundUp(highest)
	y := func(value float64) float64 { return plotBottom - (plotBottom-plotTop)*value/limit }
	for _, value := range []float64{0, limit / 2, limit} {
		c.Ticks = append(c.Ticks, Tick{y(value), strconv.FormatFloat(value, 'f', -1, 32)})
	}
	for n, points := range series {
		var line, area strings.Builder
		for i, p := range points {
			x := plotLeft + (plotRight-plotLeft)*float64(p.At.Sub(c.From))/float64(period)
			if i == 0 || p.At.Sub(points[i-1].At) > axis.MaxGap {
				fmt.Fprintf(&line, "M%.1f %.1f", x, y(p.Value))
				fmt.Fprintf(&area, "M%.1f %.1f", x, plotBottom)
			}
			fmt.Fprintf(&line, "L%.1f %.1f", x, y(p.Value))
			fmt.Fprintf(&area, "L%.1f %.1f", x, y(p.Value))
			if i == len(points)-1 || points[i+1].At.Sub(p.At) > axis.MaxGap {
				fmt.Fprintf(&area, "V%.1fZ", plotBottom)
			}
		}
		if c.Lines = append(c.Lines, line.String()); n == 0 {
			c.Area = area.String()
		}
	}
	return c
}

// roundUp returns a round number above value whose half is round too.
func roundUp(value float64) float64 {
	if value <= 0 {
		return 1
	}
	unit := math.Pow(10, math.Floor(math.Log10(value)))
	for _, factor := range []float64{1.2, 1.6, 2, 3, 4, 6, 8} {
		if value < factor*unit {
			return factor * unit
		}
	}
	return 10 * unit
}
