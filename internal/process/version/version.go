// Package version identifies the build of the running binary.
package version

import (
	"cmp"
	"runtime/debug"
	"strings"
)

// Base is the version that this source tree is, or will be, released as. The Makefile reads this line,
// and a test checks that the charts have the same version.
const Base = "0.5.0"

// These are variables only so that the linker can set them with -X. They are empty in a plain go build
// and in tests.
var (
	number   string
	revision string
)

// Build describes a build. Unknown fields are empty.
type Build struct {
	Version  string `json:"version"`            // 1.2.3, or 1.2.3-dev.g<commit> before its release
	Revision string `json:"revision,omitempty"` // 40-digit Git commit, with -dirty for a modified tree
	Go       string `json:"go,omitempty"`       // the toolchain: go1.26.8
}

// Get describes this binary. Linker values take precedence over the go command's build information.
func Get() Build {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		info = &debug.BuildInfo{}
	}
	return Build{
		Version:  cmp.Or(number, moduleVersion(info.Main)),
		Revision: cmp.Or(revision, stamped(info.Settings)),
		Go:       info.GoVersion,
	}
}

// moduleVersion returns the version that the go command derived from a Git tag. Without a tag, the go
// command reports no version or a pseudo-version of v0.0.0, which tells users nothing.
func moduleVersion(m debug.Module) string {
	if m.Version == "" || m.Version == "(devel)" || strings.HasPrefix(m.Version, "v0.0.0-") {
		return Base + "-dev"
	}
	return m.Version
}

func stamped(settings []debug.BuildSetting) string {
	var rev, suffix string
	for _, s := range settings {
		switch {
		case s.Key == "vcs.revision":
			rev = s.Value
		case s.Key == "vcs.modified" && s.Value == "true":
			suffix = "-dirty"
		}
	}
	if rev == "" {
		return ""
	}
	return rev + suffix
}

// String returns the version, followed by the revision and toolchain in parentheses.
func (b Build) String() string {
	out := b.Version
	if b.Revision != "" {
		out += " (" + b.Revision + ", " + b.Go + ")"
	} else if b.Go != "" {
		out += " (" + b.Go + ")"
	}
	return out
}
