package observe

import (
	"regexp"
	"slices"
	"strings"

	"aether.io/aether/internal/model/mesh"
)

const (
	anySegment, anyRest = "{id}", "*"

	maxPattern = 256 // the CRD's limit, in bytes
	maxSegment = 64  // a longer one is taken for a token

	// maxSiblings is how many different segments may follow one prefix before they are taken for IDs. The first
	// segment may have rootFactor times as many, because it usually names a resource.
	maxSiblings, rootFactor = 16, 3
)

var (
	hasWildcard  = regexp.MustCompile(`/(\*|\{[^/]*\})(/|$)`)
	literal      = regexp.MustCompile(`^(\.*([-A-Za-z0-9_~!$&()+,=@]|%[2-9A-Fa-f][0-9A-Fa-f])[.:]*)+$`)
	innerSegment = regexp.MustCompile(`^` + mesh.PathPattern("/"+anySegment+"/").Expression(false) + `$`)
	lastSegment  = regexp.MustCompile(`^` + mesh.PathPattern("/"+anySegment).Expression(false) + `$`)
	// Numbers, dates, long numbers inside a name, UUIDs, long hashes and email addresses.
	identifier = regexp.MustCompile(`(?i)^[0-9][-0-9.:_]*$|[0-9]{5}|[0-9a-f]{8}(-[0-9a-f]{4}){3}-|[0-9a-f]{16}|.(@|%40).+\.`)
	shortHash  = regexp.MustCompile(`^[0-9a-f]{7,}$`)
	token      = regexp.MustCompile(`^[0-9A-Za-z]{20,}$`)
)

func looksLikeID(s string) bool {
	return len(s) > maxSegment || identifier.MatchString(s) || strings.ContainsAny(s, "0123456789") && (shortHash.MatchString(s) || token.MatchString(s))
}

// fitsAnySegment reports whether {id} matches a segment. It does not match one that could hide a separator,
// or that could end the path before its last segment.
func fitsAnySegment(s string, last bool) bool {
	return s != "" && (!strings.ContainsAny(s, `%\;`) || innerSegment.MatchString("/"+s+"/") || last && lastSegment.MatchString("/"+s))
}

// patternOf returns a pattern that matches a clear path. It ends with /* from the first segment that no other
// pattern matches.
func patternOf(path string) mesh.PathPattern {
	segments, pattern := strings.Split(path, "/")[1:], ""
	for i, s := range segments {
		last := i == len(segments)-1
		isLiteral := literal.MatchString(s) || s == "" && last
		switch asset := assetSegment(segments[:i], s); {
		case last && asset != "":
			s = asset
		case (!isLiteral || looksLikeID(s) || precedesBuildID(pattern)) && fitsAnySegment(s, last):
			s, isLiteral = anySegment, true
		}
		if !isLiteral || startsNextAssets(pattern) || len(pattern)+len("/"+s+"/"+anyRest) > maxPattern {
			return mesh.PathPattern(pattern + "/" + anyRest)
		}
		pattern += "/" + s
	}
	return mesh.PathPattern(pattern)
}

// MaxLevel is the level at which Merge returns only /*.
const MaxLevel = 7

// Merge returns sorted patterns that match all that the given ones match. Level 0 replaces only segments with many
// siblings. Each further level merges fewer siblings, or keeps fewer segments.
func Merge(patterns []mesh.PathPattern, level int) []mesh.PathPattern {
	siblings := [MaxLevel + 1]int{maxSiblings, 8, 4, 4, 4, 4, 4, 4}[level]
	depth := [MaxLevel + 1]int{maxPattern, maxPattern, maxPattern, 4, 3, 2, 1, 0}[level]
	var all [][]string
	for _, p := range patterns {
		segments := strings.Split(string(p), "/")[1:]
		if len(segments) > depth {
			segments = append(segments[:depth], anyRest)
		}
		all = append(all, segments)
	}
	mergeSiblings(all, 0, siblings)
	for i, segments := range all { // {id} can be longer than the segment that it replaces
		for len(strings.Join(segments, "/")) >= maxPattern {
			segments = append(segments[:len(segments)-2], anyRest)
		}
		all[i] = segments
	}
	slices.SortFunc(all, slices.Compare)
	all = slices.CompactFunc(all, slices.Equal)
	wide := slices.DeleteFunc(slices.Clone(all), func(p []string) bool { return !slices.Contains(p, anySegment) && !slices.Contains(p, anyRest) })
	var out []mesh.PathPattern
	for _, p := range all {
		if !slices.ContainsFunc(wide, func(w []string) bool { return covers(w, p) && !slices.Equal(w, p) }) {
			out = append(out, mesh.PathPattern("/"+strings.Join(p, "/")))
		}
	}
	return out
}

// mergeSiblings changes paths that share their first depth segments in place.
func mergeSiblings(paths [][]string, depth, limit int) {
	groups := map[string][][]string{}
	for _, p := range paths {
		if len(p) > depth {
			groups[p[depth]] = append(groups[p[depth]], p)
		}
	}
	if depth > 0 && len(groups) > limit || len(groups) > limit*rootFactor {
		ids := groups[anySegment]
		for s, group := range groups {
			last := !slices.ContainsFunc(group, func(p []string) bool { return len(p) > depth+1 })
			if s != anySegment && s != anyRest && fitsAnySegment(s, last) {
				for _, p := range group {
					p[depth] = anySegment
				}
				ids = append(ids, group...)
				delete(groups, s)
			}
		}
		groups[anySegment] = ids
	}
	for _, group := range groups {
		mergeSiblings(group, depth+1, limit)
	}
}

// covers reports whether the pattern wide matches all that p matches.
func covers(wide, p []string) bool {
	for i, s := range wide {
		switch {
		case s == anyRest:
			return true
		case i == len(p), p[i] == anyRest, s != p[i] && (s != anySegment || !fitsAnySegment(p[i], i == len(wide)-1)):
			return false
		}
	}
	return len(wide) == len(p)
}
