package oci

import (
	"encoding/pem"
	"path/filepath"
	"slices"

	"golang.org/x/crypto/x509roots/fallback/bundle"

	"aether.io/aether/internal/packaging/archive"
)

// DefaultRegistry is the registry in the chart's default values. It names images that are loaded
// directly into nodes. RFC 6761 reserves the domain, so a node that lacks an image cannot pull another party's.
const DefaultRegistry = "aether.invalid"

// RootsPath is the location of the system CA certificates in an image.
const RootsPath = "/etc/ssl/certs/ca-certificates.crt"

// RootsModule is the Go module that provides the CA certificates.
const RootsModule = "golang.org/x/crypto/x509roots/fallback"

// The CNI plugin has no image of its own. The agent installs it on the node from the agent's image.
const (
	agent  = "aether-agent"
	plugin = "aether-cni"
)

const binDir = "/usr/local/bin/"

// WithImages returns the programs that have an image of their own.
func WithImages(programs []string) []string {
	return slices.DeleteFunc(slices.Clone(programs), func(program string) bool { return program == plugin })
}

// RunsWithEnvoy reports whether the program's pods also run the Envoy image.
func RunsWithEnvoy(program string) bool { return program == agent || program == "aether-proxy" }

// Program is a build of one of Aether's programs.
type Program struct {
	Binary   string        // path of a static Linux binary; its file name is the program's name
	Arch     string        // a GOARCH value; empty means this machine's
	Version  string        // also the image tag
	Revision string        // Git commit
	Licenses archive.Files // placed in /licenses
}

// Binaries returns the image's binaries in the form of Image.Files. The agent's image also contains the
// CNI plugin, which must be in the same directory as Binary.
func (p Program) Binaries() map[string]string {
	dir, name := filepath.Split(p.Binary)
	files := map[string]string{binDir + name: p.Binary}
	if name == agent {
		files[binDir+plugin] = filepath.Join(dir, plugin)
	}
	return files
}

// Image returns the program's image. It runs under any user ID, because all users can read every
// file and write to the home directory.
func (p Program) Image() Image {
	name := filepath.Base(p.Binary)
	target := binDir + name
	data := map[string][]byte{RootsPath: Roots()}
	for license, file := range p.Licenses {
		data["/licenses/"+license] = file.Data
	}
	return Image{
		Name: DefaultRegistry + "/" + name + ":" + p.Version, Arch: p.Arch,
		Entrypoint: []string{target}, Env: []string{"HOME=/tmp"},
		User:  "65532:65532", // the kubelet can verify runAsNonRoot only for a numeric user
		Files: p.Binaries(), Data: data,
		Labels: map[string]string{
			"org.opencontainers.image.title":    name,
			"org.opencontainers.image.version":  p.Version,
			"org.opencontainers.image.revision": p.Revision,
			"org.opencontainers.image.licenses": "Apache-2.0",
		},
	}
}

// Roots returns Mozilla's root CA certificates as PEM, at the version pinned in go.mod. It omits roots
// that Mozilla distrusts after a given date, because PEM cannot express that constraint.
func Roots() []byte {
	var roots []byte
	for root := range bundle.Roots() {
		if root.Constraint == nil {
			roots = append(roots, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: root.Certificate})...)
		}
	}
	return roots
}
