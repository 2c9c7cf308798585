package observe

import (
	"path"
	"regexp"
	"slices"
	"strings"
)

// NextAssets matches the build output of Next.js, whose directories also change with each build.
const NextAssets = "/_next/static/" + anyRest

var (
	codeFile  = regexp.MustCompile(`^[-\w~@][-\w.~@]*\.(m?js|css|map|wasm)$`)
	mediaFile = regexp.MustCompile(`^[-\w~@][-\w.~@]*\.(woff2?|[ot]tf|eot|svg|png|jpe?g|gif|webp|avif|ico|mp[34]|webm|json|webmanifest)$`)
	// hexHash matches the names of webpack, Parcel, Next.js, Rails and Django.
	hexHash = regexp.MustCompile(`(^|[-._~])[0-9a-f]{8,}\.|\.[0-9a-f]{5,}\.`)
	// textHash matches the 8 characters of Vite and Rollup (base64url), and of esbuild and Angular (base32).
	textHash = regexp.MustCompile(`(?:^|[-.])([-\w]{8})(?:\.[a-z][a-z0-9]{1,10})+$`)
	word     = regexp.MustCompile(`^[-a-z_]*$`)
	// assetDirectory matches the directories that hold only public files by convention.
	assetDirectory = regexp.MustCompile(`^(assets|static|packs|_nuxt|_astro|immutable)$`)
)

func isHashedFile(name string) bool {
	if !codeFile.MatchString(name) && !mediaFile.MatchString(name) {
		return false
	}
	text := textHash.FindStringSubmatch(name)
	return hexHash.MatchString(name) || len(text) > 1 && !word.MatchString(text[1])
}

// assetSegment returns the segment that also matches the next release's name of a file with a content hash, or "".
// Outside an asset directory it keeps the extension, because /{id} would also match /admin.
func assetSegment(directories []string, name string) string {
	switch {
	case !isHashedFile(name):
		return ""
	case slices.ContainsFunc(directories, assetDirectory.MatchString):
		return anySegment
	case len(directories) > 0 && mediaFile.MatchString(name) && looksLikeID(name): // uploads have many types
		return anySegment
	}
	return anySegment + path.Ext(name)
}

// startsNextAssets reports whether the segments after a prefix are the build output of Next.js.
func startsNextAssets(prefix string) bool { return strings.HasSuffix(prefix+"/"+anyRest, NextAssets) }

// precedesBuildID reports whether the segment after a prefix is the build ID of Next.js.
func precedesBuildID(prefix string) bool { return strings.HasSuffix(prefix, "/_next/data") }
