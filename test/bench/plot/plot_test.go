package plot

import (
	"encoding/xml"
	"slices"
	"testing"
)

func TestChartScalesValuesAndEscapesNames(t *testing.T) {
	c := Chart{Title: "MiB", XLabel: "routes", X: []int{50, 100}, Lines: []Line{{Name: "a<b", Y: []float64{750, 1500}}}}
	var svg struct {
		Text []string `xml:"text"`
		Line struct {
			Points string `xml:"points,attr"`
		} `xml:"polyline"`
	}
	if err := xml.Unmarshal([]byte(c.svg()), &svg); err != nil {
		t.Fatal(err)
	}
	if want := []string{"MiB", "0", "500", "1000", "1500", "50", "100", "routes", "● a<b"}; !slices.Equal(svg.Text, want) {
		t.Errorf("labels are %q, want %q", svg.Text, want)
	}
	if want := "240,146 430,56"; svg.Line.Points != want {
		t.Errorf("points are %q, want %q: the center and the top right corner", svg.Line.Points, want)
	}
}
