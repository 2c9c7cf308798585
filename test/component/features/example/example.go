// Package example parses the directories under examples/features. Each contains manifests that
// demonstrate one feature and a requests.yaml file with requests and their expected results. Parsing
// is strict: unknown fields, invalid patterns and empty expectations are errors.
//
// requests.yaml is one document:
//
//	apiVersion: features.aether.io/v1    # Aether reads the same directory
//	kind: Requests                       # and ignores this kind
//	features: [HTTPRouteMethodMatching]  # Gateway API features that the example covers
//
//	authorities:                         # CAs, generated for each run
//	- name: public                       # trusted by the test clients
//	  configMap: default/public-ca       # optional; receives the certificate as ca.crt
//	certificates:
//	- secret: default/shop               # kubernetes.io/tls Secret to generate
//	  hosts: [shop.example.com]
//	  authority: public                  # defaults to the first CA; "self" is self-signed
//	clients:                             # client certificates that requests can present
//	- {name: ann, authority: staff}
//
//	backends:                            # each EndpointSlice gets an echo server of the
//	  shop: {}                           # same name (test/framework/echo); list only
//	  dead: {absent: true}               # those that need other settings
//	  safe: {hosts: [safe.internal], authority: public}   # also serves TLS
//
//	requests:
//	- name: POST matches                 # describes the expected behavior
//	  send: POST http://shop.example.com/cart?x=1   # port: 8080, and 8443 for https
//	  ...
//	statuses:
//	- object: HTTPRoute/default/shop
//	  ...
//
// By default, each request must return 200, each Gateway must be Accepted and Programmed, and each
// route must be Accepted with ResolvedRefs for every parent.
package example

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"sigs.k8s.io/yaml"
)

// Special files in an example directory, and the type of requests.yaml.
const (
	File = "requests.yaml"
	// GeneratedFile holds the generated certificates when the example is run manually.
	GeneratedFile = "made.yaml"
	apiVersion    = "features.aether.io/v1"
	kind          = "Requests"
)

// Example is a parsed example directory.
type Example struct {
	Name      string            // directory name
	Title     string            // the first comment line of requests.yaml
	Manifests map[string]string // text by file name
	Document
}

// Document is requests.yaml.
type Document struct {
	APIVersion   string             `json:"apiVersion"`
	Kind         string             `json:"kind"`
	Features     []string           `json:"features,omitempty"`
	Authorities  []Authority        `json:"authorities,omitempty"`
	Certificates []Certificate      `json:"certificates,omitempty"`
	Clients      []Client           `json:"clients,omitempty"`
	Backends     map[string]Backend `json:"backends,omitempty"`
	Requests     []Request          `json:"requests,omitempty"`
	Statuses     []Status           `json:"statuses,omitempty"`
}

// Authority is a CA to generate.
type Authority struct {
	Name      string `json:"name"`
	ConfigMap string `json:"configMap,omitempty"` // namespace/name
}

// Certificate is a TLS Secret to generate.
type Certificate struct {
	Secret    string   `json:"secret"` // namespace/name
	Hosts     []string `json:"hosts"`
	Authority string   `json:"authority,omitempty"`
}

// Client is a client certificate that a request can present.
type Client struct {
	Name      string `json:"name"`
	Authority string `json:"authority"`
}

// Backend overrides the default settings of an echo server.
type Backend struct {
	Absent    bool     `json:"absent,omitempty"` // leave the endpoint's port closed
	Hosts     []string `json:"hosts,omitempty"`  // serve TLS with a certificate for these hosts
	Authority string   `json:"authority,omitempty"`
	Clients   string   `json:"clients,omitempty"` // require client certificates from this CA
	Role      string   `json:"role,omitempty"`    // run Authorizer, OIDCProvider or Processor instead of an echo server
	Body      string   `json:"body,omitempty"`    // respond to every request with this text
}

// The roles of a Backend. Package authserver describes them.
const (
	Authorizer   = "authorizer"
	Processor    = "processor"
	OIDCProvider = "oidc"
)

// Status is the expected status of an object. Conditions maps a condition type to its status and
// reason, such as "True Accepted", or to "absent". At least one of Conditions, AttachedRoutes and
// SupportedKinds must be set.
type Status struct {
	Object         string            `json:"object"`             // Kind/namespace/name, or Kind/name
	Parent         string            `json:"parent,omitempty"`   // selects a route's parent or a policy's ancestor: name or name/section
	Listener       string            `json:"listener,omitempty"` // selects a listener of a Gateway or ListenerSet
	Conditions     map[string]string `json:"conditions,omitempty"`
	AttachedRoutes *int32            `json:"attachedRoutes,omitempty"`
	SupportedKinds []string          `json:"supportedKinds,omitempty"` // the complete list
	Without        []string          `json:"without,omitempty"`        // see Request
}

// Read parses the example in dir.
func Read(dir string) (*Example, error) {
	e := &Example{Name: filepath.Base(dir), Manifests: map[string]string{}}
	files, err := filepath.Glob(filepath.Join(dir, "*.yaml"))
	if err != nil {
		return nil, err
	}
	for _, path := range files {
		text, err := os.ReadFile(path)
		if err != nil {
			return nil, err
		}
		switch name := filepath.Base(path); {
		case strings.HasPrefix(name, "."), name == GeneratedFile:
		case name == File:
			if err := e.parse(string(text)); err != nil {
				return nil, fmt.Errorf("%s/%s: %w", e.Name, File, err)
			}
		default:
			e.Manifests[name] = string(text)
		}
	}
	if e.Kind == "" {
		return nil, fmt.Errorf("%s has no %s", e.Name, File)
	}
	return e, nil
}

// ReadAll parses every example under dir and returns them sorted by name.
func ReadAll(dir string) ([]*Example, error) {
	files, err := filepath.Glob(filepath.Join(dir, "*", File))
	if err != nil {
		return nil, err
	}
	slices.Sort(files)
	var all []*Example
	for _, path := range files {
		e, err := Read(filepath.Dir(path))
		if err != nil {
			return nil, err
		}
		all = append(all, e)
	}
	return all, nil
}

func (e *Example) parse(text string) error {
	first, _, _ := strings.Cut(text, "\n")
	if e.Title = strings.TrimSpace(strings.TrimPrefix(first, "#")); !strings.HasPrefix(first, "# ") || e.Title == "" {
		return fmt.Errorf("the first line must be a comment that describes the example")
	}
	if err := yaml.UnmarshalStrict([]byte(text), &e.Document); err != nil {
		return err
	}
	return e.check()
}

func (d *Document) check() error {
	if d.APIVersion != apiVersion || d.Kind != kind {
		return fmt.Errorf("apiVersion and kind must be %s and %s", apiVersion, kind)
	}
	if len(d.Requests)+len(d.Statuses) == 0 {
		return fmt.Errorf("there are no requests and no statuses")
	}
	if err := d.checkNames(); err != nil {
		return err
	}
	names := map[string]bool{}
	for i := range d.Requests {
		r := &d.Requests[i]
		if r.Name == "" || names[r.Name] {
			return fmt.Errorf("request %d needs a unique name", i)
		}
		names[r.Name] = true
		if err := r.check(d); err != nil {
			return fmt.Errorf("request %q: %w", r.Name, err)
		}
	}
	for i, s := range d.Statuses {
		if err := s.check(); err != nil {
			return fmt.Errorf("status %d of %s: %w", i, s.Object, err)
		}
	}
	return nil
}

// checkNames checks that every referenced CA is declared.
func (d *Document) checkNames() error {
	known := func(name string) error {
		switch {
		case len(d.Authorities) == 0:
			return fmt.Errorf("no authorities are declared")
		case name != "" && name != Self && d.authority(name) == nil:
			return fmt.Errorf("no authority %q", name)
		}
		return nil
	}
	for _, c := range d.Certificates {
		if err := known(c.Authority); err != nil {
			return fmt.Errorf("certificate %s: %w", c.Secret, err)
		}
	}
	for _, c := range d.Clients {
		if err := known(c.Authority); err != nil {
			return fmt.Errorf("client %s: %w", c.Name, err)
		}
	}
	for name, b := range d.Backends {
		if !slices.Contains([]string{"", Authorizer, OIDCProvider, Processor}, b.Role) {
			return fmt.Errorf("backend %s: role %q is unknown", name, b.Role)
		}
		if len(b.Hosts) == 0 && b.Authority == "" && b.Clients == "" {
			continue
		}
		for _, authority := range []string{b.Authority, b.Clients} {
			if err := known(authority); err != nil {
				return fmt.Errorf("backend %s: %w", name, err)
			}
		}
	}
	return nil
}

func (d *Document) authority(name string) *Authority {
	for i := range d.Authorities {
		if d.Authorities[i].Name == name {
			return &d.Authorities[i]
		}
	}
	return nil
}

func (s Status) check() error {
	if n := strings.Count(s.Object, "/"); n != 1 && n != 2 {
		return fmt.Errorf("object must be Kind/namespace/name or Kind/name")
	}
	if len(s.Conditions) == 0 && s.AttachedRoutes == nil && s.SupportedKinds == nil {
		return fmt.Errorf("the entry expects nothing: set conditions, attachedRoutes or supportedKinds")
	}
	for kind, want := range s.Conditions {
		if want == Absent {
			continue
		}
		status, reason, ok := strings.Cut(want, " ")
		if !ok || reason == "" || status != "True" && status != "False" && status != "Unknown" {
			return fmt.Errorf("condition %s: want a status and a reason, or absent; got %q", kind, want)
		}
	}
	return nil
}

// Absent is the expected value of a condition that must not be set.
const Absent = "absent"
