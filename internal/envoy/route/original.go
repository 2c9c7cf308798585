package route

import (
	"slices"

	valuev3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/common/set_filter_state/v3"

	"aether.io/aether/internal/envoy/hcm"
)

// SavesOriginal reports whether one of r's Envoy routes may save an [hcm.Original].
func (r Route) SavesOriginal() bool {
	return len(r.Captures) > 0 || r.changesURL() || slices.ContainsFunc(r.Backends, Backend.changesURL)
}

func (f Filters) changesURL() bool { return f.Rewrite.Host != "" || f.changesPath() }

// changesPath reports whether Envoy modifies the request's path. It does so for a redirect that keeps part of it.
func (f Filters) changesPath() bool {
	if d := f.Redirect; d != nil {
		return d.Path.Kind == ReplacePrefix || d.Path.Capture != nil
	}
	return f.Rewrite.Path.Kind != KeepPath || f.Rewrite.Path.Capture != nil
}

// originals returns the values to save before the filters change them.
func (f Filters) originals() (list []*valuev3.FilterStateValue) {
	if f.Rewrite.Host != "" {
		list = append(list, hcm.OriginalHost().Save())
	}
	if f.changesPath() {
		list = append(list, hcm.OriginalPath().Save())
	}
	return list
}
