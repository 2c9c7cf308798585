// Package plot draws line charts of benchmark results as SVG files.
package plot

import (
	"fmt"
	"html"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// The size of the image and the edges of its plot area, in pixels.
const (
	width, height            = 460, 280
	left, right, top, bottom = 50, 430, 56, 236
)

// colors are distinguishable with the common kinds of color blindness.
var colors = []string{"#d55e00", "#0072b2", "#666666"}

// Chart is a line chart whose linear axes start at zero.
type Chart struct {
	Title, XLabel string
	X             []int // positive and ascending
	Lines         []Line
}

// Line has one value for each X of its chart.
type Line struct {
	Name string
	Y    []float64
}

// Write saves the chart as an SVG file, and creates its directory if needed.
func (c Chart) Write(path string) error {
	if err := os.MkdirAll(filepath.Dir(path), 0o750); err != nil {
		return err
	}
	return os.WriteFile(path, []byte(c.svg()), 0o600)
}

func (c Chart) svg() string {
	var b strings.Builder
	text := func(x, y float64, anchor, color, content string) {
		fmt.Fprintf(&b, "<text x=\"%.0f\" y=\"%.0f\" text-anchor=%q fill=%q>%s</text>\n", x, y, anchor, color, html.EscapeString(content))
	}
	step, steps := c.grid()
	x := func(value int) float64 { return left + (right-left)*float64(value)/float64(c.X[len(c.X)-1]) }
	y := func(value float64) float64 { return bottom - (bottom-top)*value/(step*float64(steps)) }

	fmt.Fprintf(&b, "<svg xmlns=\"http://www.w3.org/2000/svg\" width=\"%d\" height=\"%d\" font-family=\"sans-serif\" font-size=\"12\">\n", width, height)
	b.WriteString("<rect width=\"100%\" height=\"100%\" fill=\"white\"/>\n")
	text(left, 20, "start", "black", c.Title)
	for i := range steps + 1 {
		value := step * float64(i)
		fmt.Fprintf(&b, "<path d=\"M%d %.0fH%d\" stroke=\"#dddddd\"/>\n", left, y(value), right)
		text(left-6, y(value)+4, "end", "black", fmt.Sprintf("%.6g", value))
	}
	for _, value := range c.X {
		text(x(value), bottom+16, "middle", "black", fmt.Sprint(value))
	}
	text((left+right)/2, bottom+34, "middle", "black", c.XLabel)
	for i, line := range c.Lines {
		color := colors[i%len(colors)]
		text(float64(left+110*i), 40, "start", color, "● "+line.Name)
		var points []string
		for j, value := range line.Y {
			points = append(points, fmt.Sprintf("%.0f,%.0f", x(c.X[j]), y(value)))
			fmt.Fprintf(&b, "<circle cx=\"%.0f\" cy=\"%.0f\" r=\"3\" fill=%q/>\n", x(c.X[j]), y(value), color)
		}
		fmt.Fprintf(&b, "<polyline points=%q fill=\"none\" stroke=%q stroke-width=\"2\"/>\n", strings.Join(points, " "), color)
	}
	b.WriteString("</svg>\n")
	return b.String()
}

// grid returns a round distance between horizontal lines, and how many steps cover all values.
func (c Chart) grid() (step float64, steps int) {
	const mostSteps = 6
	highest := 1e-3
	for _, line := range c.Lines {
		highest = max(highest, slices.Max(line.Y))
	}
	power := math.Pow(10, math.Floor(math.Log10(highest/mostSteps)))
	for _, factor := range []float64{1, 2, 5, 10} {
		if step = factor * power; step*mostSteps >= highest {
			break
		}
	}
	return step, int(math.Ceil(highest / step))
}
