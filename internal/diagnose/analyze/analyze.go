// Package analyze finds problems in configuration objects and reports them with stable codes. It runs
// the controller's routing graph and converts the resulting statuses to findings, so it always agrees
// with the controller. Additional lints cover problems that no status reports.
//
// Unless the input is declared complete, stubs replace referenced objects that are missing. The
// package performs no I/O.
package analyze

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"aether.io/aether/internal/diagnose/analyze/code"
	"aether.io/aether/internal/diagnose/analyze/meshcheck"
	"aether.io/aether/internal/diagnose/failure"
	"aether.io/aether/internal/diagnose/ingressnginx"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/meshconfig"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/model/scope"
	"aether.io/aether/internal/routing"
	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/foreign"
	"aether.io/aether/internal/routing/ingress/nginx"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/meshquota"
)

// Config describes the installation and the completeness of the input.
type Config struct {
	ControllerName   string // selects the GatewayClasses to analyze
	ReleaseNamespace string // every namespace inherits this namespace's MeshConfig
	System           meshconfig.System
	SystemKnown      bool      // System comes from an installation, not from the defaults
	Now              time.Time // reference time for certificate validity
	// Complete means that the input has all objects, so a reference to a missing one is an error.
	Complete bool
	// Live means that the input comes from a cluster and includes generated objects, such as Gateway
	// Services and EndpointSlices. It implies Complete.
	Live bool
	// Standalone means that Gateways have no Services and that selectors generate no endpoints.
	Standalone bool
	PortOffset uint32 // added to each listener port in standalone mode
	// Mesh says whether the installation runs the service mesh. Standalone implies MeshDisabled.
	Mesh MeshState
	// ExcludedRuntimeClasses names the RuntimeClasses whose pods stay outside the mesh. Only a cluster shows them.
	ExcludedRuntimeClasses []string
	// MeshHTTP is the Helm value mesh.http. Empty means declared.
	MeshHTTP mesh.HTTPMode
	// DefaultAccess is the Helm value mesh.defaultAccess. Empty means unknown.
	DefaultAccess mesh.DefaultAccess
	// NoPlaintextPorts means that the Helm value mesh.allowPlaintextPorts is false.
	NoPlaintextPorts bool
	// LimitStore is the Helm value rateLimitStore.address. It is nil if the value is unknown.
	LimitStore *string
	// Pods and Callers come from a cluster. PodsListed means that Pods has all that Unlisted and Partial allow.
	Pods       []Workload
	PodsListed bool
	Callers    []Caller
	// Limits holds the installation's restrictions. Nil means the defaults.
	Limits *Limits
	// Unlisted maps each kind that could not be listed to the error. Complete does not apply to these
	// kinds.
	Unlisted map[object.Kind]string
	// Namespace is the namespace that the user asks about, if any.
	Namespace string
	// Partial holds the kinds of Unlisted that could be listed in Namespace.
	Partial map[object.Kind]bool
	// Stored holds the objects of a partial input with the status that they have in the cluster.
	Stored map[object.Key]object.Object
	// FetchBackend reads a Service of a cluster with its pods. Without it, findings do not describe pods.
	FetchBackend func(key.Name) failure.Backend
	// Assumed configures the IngressClass for the Ingresses that neither Aether nor a known controller serves.
	Assumed Assumption
	// AssumeGatewayClass analyzes the Gateways of Envoy Gateway and Istio as Aether's, unless they have successors.
	AssumeGatewayClass bool
	// Planned replaces the IngressClasses that are assumed for the controllers of ingress-nginx.
	Planned []Assumption
	// Controllers is the result of [Controllers], if the caller has it. The controllers are then not read again.
	Controllers *[]*ingressnginx.Controller
	// Choices holds what the user states about those controllers.
	Choices ingressnginx.Choices
	// FetchConfigMap returns a whole ConfigMap of a cluster, or nil. Without it, a cluster's controllers are not read.
	FetchConfigMap func(key.Name) (*corev1.ConfigMap, error)
}

// Limits holds the settings of an installation that reject valid objects. See [routing.Config].
type Limits struct {
	SharedOnly                          bool
	SharedMemory, MeshMemory            int64
	SharedListeners, SharedCertificates int
}

// DefaultLimits returns the limits of an installation with the default Helm values.
func DefaultLimits() Limits {
	return Limits{
		SharedMemory: routing.DefaultSharedMemory, SharedListeners: routing.DefaultSharedListeners, SharedCertificates: routing.DefaultSharedCertificates,
		MeshMemory: meshquota.Default,
	}
}

// MeshState says whether an installation runs the service mesh.
type MeshState uint8

// Values of MeshState.
const (
	MeshUnknown MeshState = iota // the input does not come from an installation
	MeshEnabled
	MeshDisabled
)

// Document is one input object and its location.
type Document struct {
	File     string           // empty for an object from a cluster
	Line     func(string) int // optional; 1-based line of a field path ("" for the object), or 0 if unknown
	Key      object.Key       // zero if the document does not identify an object
	Object   object.Object    // nil if the object failed validation
	Problems []LoadProblem    // problems found while loading
	Foreign  *foreign.Object  // set for an unsupported kind that targets other objects
	Pods     *Pods            // set for a Pod or a pod template that has a reserved port
	Workload *Workload        // set for a Pod or a pod template in a file, and for a controller of ingress-nginx
	Callers  []Caller         // set for a webhook, an APIService or a monitor in a file
	StandIn  object.Object    // set for an invalid policy that selects pods; the controller applies it instead
	Skipped  bool             // the document stands for a file that holds no manifest

	// Unrendered means that the skipped file is a template or a patch.
	Unrendered bool
}

// LoadProblem is a problem found while loading a document.
type LoadProblem struct {
	Path         string
	Message      string
	Rejected     bool // the problem makes the object invalid
	Ignored      bool // Aether does not read this kind
	Unknown      bool // the field is unknown
	Experimental bool // only the Gateway API's experimental channel has the field or value
	Pasted       bool // a valid value has an invisible or typographic character
	Empty        bool // a null or an empty list can widen access

	UnsupportedKind metav1.TypeMeta // set if the document is ignored because of its kind
}

// Finding is one result of an analysis.
type Finding struct {
	Code     code.ID       `json:"code"`
	Severity code.Severity `json:"severity"`
	Object   string        `json:"object,omitempty"` // Kind/namespace/name, if known
	Path     string        `json:"path,omitempty"`   // field path, if known
	File     string        `json:"file,omitempty"`
	Line     int           `json:"line,omitempty"` // 1-based; 0 if unknown
	Message  string        `json:"message"`
	Affects  []string      `json:"affects,omitempty"` // the served objects on which Object has no effect

	// Key is the object that Object names. It is zero for a finding about a kind or the whole input.
	Key object.Key `json:"-"`
	// Ref is the backend that has the problem, or the Gateway of [code.IngressClassAssumed].
	Ref object.Key `json:"-"`
	// Fault and Effect are those of the [condition.Problem] behind the finding.
	Fault  condition.Fault `json:"-"`
	Effect string          `json:"-"`
	// UnsupportedKind is set if the document is ignored because of its kind.
	UnsupportedKind metav1.TypeMeta `json:"-"`
	// Origin is set if the finding is about the configuration of another product.
	Origin foreign.Origin `json:"-"`
	// Cause explains why requests fail. Message includes its message, but not its fix.
	Cause *failure.Explanation `json:"cause,omitempty"`

	Verdict    Verdict        `json:"verdict,omitempty"`    // only with [code.IngressVerdict]
	Controller Verdict        `json:"controller,omitempty"` // only with [code.ControllerVerdict]
	Ingresses  *VerdictCounts `json:"ingresses,omitempty"`  // only with [code.IngressSummary]

	GeneralDifferences []nginx.Difference `json:"generalDifferences,omitempty"` // only with [code.IngressSummary]
}

// Run analyzes documents and returns findings sorted by file, line, object, path and code. It returns
// an error only if c is invalid.
func Run(c Config, documents []Document) ([]Finding, error) {
	result, err := Translate(c, documents)
	if err != nil {
		return nil, err
	}
	return result.Findings, nil
}

// Translation holds the findings of an analysis, and the routing graph that they come from.
type Translation struct {
	Findings []Finding
	// Verdicts has an entry for each Ingress that is invalid or has a class of Aether, and then one with their
	// counts. The entries for the controllers of ingress-nginx precede them.
	Verdicts  []Finding
	Graph     *routing.Graph
	Objects   map[object.Key]object.Object // the valid input objects and the stubs
	Stubs     map[object.Key]bool
	Documents map[object.Key]*Document // the first document for each key, even if it is invalid
	Workloads []Workload               // the Pods and pod templates in files
	Config    Config                   // with the state of the mesh that the input implies
	// Detached says why a route of a partial input is not attached to a parent that the user cannot read.
	Detached map[object.Key]string

	analysis *analysis
}

// Translate is like [Run], but also returns the routing graph and its input.
func Translate(c Config, documents []Document) (*Translation, error) {
	c.Complete = c.Complete || c.Live
	a := newAnalysis(c, documents)
	a.reportUnlisted()
	controllers, err := a.findControllers()
	if err != nil {
		return nil, err
	}
	a.controllers = controllers
	a.lintIngresses()
	a.assumeGatewayClasses()
	a.readReferences()
	a.compileRoutes()
	a.readIngresses()
	a.addStubs()
	a.assumeParents()
	if err := a.runGraph(); err != nil {
		return nil, err
	}
	a.lintExternalNames()
	a.lint()
	a.lintProtections(documents)
	a.lintTargets()
	a.lintContainerPorts(documents)
	a.lintMesh(documents)
	a.lintStored()
	a.deferConverted(documents)
	emptyBackends := a.explainBackends()
	a.lintUnreadyServices(emptyBackends)
	a.lintSuspectPorts()
	return &Translation{
		Findings: a.sorted(), Verdicts: append(a.controllerVerdicts(), a.verdicts("")...), Graph: a.graph, Objects: a.objects, Stubs: a.stubs, Documents: a.documents,
		Workloads: a.workloads, Config: a.c, Detached: a.detached, analysis: a,
	}, nil
}

// analysis holds the state of one call to Run.
type analysis struct {
	c         Config
	codes     []code.Code
	documents map[object.Key]*Document     // the first document for each key
	rejected  map[object.Key]bool          // documents that failed validation
	objects   map[object.Key]object.Object // valid input objects and stubs
	stubs     map[object.Key]bool
	foreign   []*Document // documents of unsupported kinds that have targets
	workloads []Workload
	refs      []reference // references from the input objects
	routes    map[object.Key]routeInfo
	graph     *routing.Graph
	statuses  map[object.Key]routing.Status
	tables    map[scopedName]*resource.Resource // the generated route scopes
	findings  []Finding
	detached  map[object.Key]string
	fetched   map[object.Key]bool

	assumedGateways []object.Key            // These belong to another controller.
	lacksChecks     map[foreign.Origin]bool // It has an entry for each object whose access checks were compared.

	controllers         []*ingressnginx.Controller
	controllerDocuments map[object.Key]*Document // their workloads
	differences         map[object.Key][]string  // the fields of an Ingress that differ, although its status has no cause
	assumedClasses      []string                 // sorted; "" stands for no class
	assumedParameters   []object.Key             // the GatewayParameters of the stub Gateways
	mayUseExternalNames bool                     // an Ingress has an external check without a Service, or an ExternalName Service
}

func newAnalysis(c Config, documents []Document) *analysis {
	if c.Standalone {
		c.Mesh = MeshDisabled
	}
	a := &analysis{
		c: c, codes: code.All(), documents: map[object.Key]*Document{}, rejected: map[object.Key]bool{}, stubs: map[object.Key]bool{},
		objects: map[object.Key]object.Object{}, controllerDocuments: map[object.Key]*Document{}, differences: map[object.Key][]string{},
		detached: map[object.Key]string{}, fetched: map[object.Key]bool{},
	}
	for i := range documents {
		a.addDocument(&documents[i])
	}
	a.inferMesh()
	return a
}

// readReferences sets routes and refs on its first call.
func (a *analysis) readReferences() {
	if a.routes == nil {
		a.routes = a.readRoutes()
		a.refs = a.references()
	}
}

// scopedName identifies a resource within a scope.
type scopedName struct {
	in   scope.Scope
	name resource.Name
}

// addProblems reports the load problems of a document.
func (a *analysis) addProblems(d *Document) {
	for _, w := range d.Problems {
		id, severity := d.classify(w)
		if a.c.Live && d.StandIn != nil && w.Rejected { // with files, the API server will reject the object
			w.Message += "; " + meshcheck.InvalidEffect(d.Key.Kind, compilePodPolicy(d, standInDomain))
		}
		a.add(d, Finding{Code: id, Severity: severity, Path: w.Path, Message: w.Message, UnsupportedKind: w.UnsupportedKind})
	}
}

// addDocument adds a document to the analysis and reports its load problems.
func (a *analysis) addDocument(d *Document) {
	if d.Foreign != nil { // its finding depends on its targets
		a.foreign = append(a.foreign, d)
		return
	}
	if w := d.Workload; w != nil && !a.c.Standalone && ingressnginx.IsController(w.Owner, w.Pod) {
		a.controllerDocuments[w.Owner] = cmp.Or(a.controllerDocuments[w.Owner], d)
	} else { // a controller's only problem would be that its kind is ignored
		a.addProblems(d)
	}
	if d.Workload != nil {
		a.workloads = append(a.workloads, *d.Workload)
	}
	if d.Key == (object.Key{}) {
		return
	}
	first, twice := a.documents[d.Key]
	if twice && !a.c.Standalone && first.Object != nil && d.Object != nil && foreign.IsEdited(first.Object) != foreign.IsEdited(d.Object) {
		if foreign.IsEdited(first.Object) { // The output of a conversion replaces its input.
			return
		}
	} else if twice {
		a.add(d, Finding{Code: code.Duplicate, Severity: code.Error, Message: "is already defined in " + location(first) + "; only that definition is analyzed"})
		return
	}
	a.documents[d.Key] = d
	if d.Object == nil {
		a.rejected[d.Key] = true
		return
	}
	a.objects[d.Key] = d.Object
}

// classify returns the code and severity for a load problem.
func (d *Document) classify(w LoadProblem) (code.ID, code.Severity) {
	meshConfig := d.Key.Kind == object.MeshConfig
	switch {
	case w.Ignored:
		return code.IgnoredKind, code.Info
	case d.Key == (object.Key{}):
		return code.Unreadable, code.Error
	case w.Empty:
		return code.EmptyField, code.Error
	case w.Pasted:
		return code.Pasted, code.Warning
	case meshConfig && w.Unknown:
		return code.MeshUnknown, code.Error
	case w.Unknown:
		return code.Unknown, code.Error
	case !w.Rejected:
		return code.Dropped, code.Warning
	case meshConfig && d.Key.Name != meshConfigName:
		return code.MeshName, code.Error
	case meshConfig:
		return code.MeshInvalid, code.Error
	}
	return code.SchemaViolation, code.Error
}

// add records a finding at its location in a document.
func (a *analysis) add(d *Document, f Finding) { a.findings = append(a.findings, d.locate(f)) }

// locate sets the object, file and line of a finding.
func (d *Document) locate(f Finding) Finding {
	f.File = d.File
	if d.Key != (object.Key{}) {
		f.Key = d.Key
	} else if d.Foreign != nil {
		f.Key = d.Foreign.Key
		f.Origin = d.Foreign.Origin()
	}
	if f.Key != (object.Key{}) {
		f.Object = f.Key.String()
	}
	if d.Line != nil {
		f.Line = d.Line(f.Path)
	}
	return f
}

// report records a finding for an input object.
func (a *analysis) report(k object.Key, id code.ID, path, format string, args ...any) {
	a.reportAs(k, id, "", path, format, args...)
}

// reportAs is like report, but a non-empty severity overrides the code's default.
func (a *analysis) reportAs(k object.Key, id code.ID, severity code.Severity, path, format string, args ...any) {
	a.record(k, Finding{Code: id, Severity: severity, Path: path, Message: fmt.Sprintf(format, args...)})
}

// record adds a finding for an input object. An empty severity stands for the code's default.
func (a *analysis) record(k object.Key, f Finding) {
	d := a.documents[k]
	if d == nil {
		return // stubs have no findings
	}
	if f.Severity == "" {
		f.Severity = a.severity(f.Code)
	}
	a.add(d, f)
}

// listed reports whether the objects of a kind could be listed.
func (a *analysis) listed(k object.Kind) bool {
	_, unlisted := a.c.Unlisted[k]
	return !unlisted
}

func (a *analysis) severity(id code.ID) code.Severity {
	if i := slices.IndexFunc(a.codes, func(c code.Code) bool { return c.ID == id }); i >= 0 {
		return a.codes[i].Severity
	}
	return code.Warning
}

func (a *analysis) sorted() []Finding { return sortFindings(a.findings) }

// sortFindings sorts a list in place and removes duplicates.
func sortFindings(list []Finding) []Finding {
	compare := func(x, y Finding) int {
		return cmp.Or(cmp.Compare(x.File, y.File), cmp.Compare(x.Line, y.Line), cmp.Compare(x.Object, y.Object),
			cmp.Compare(x.Path, y.Path), cmp.Compare(x.Code, y.Code), cmp.Compare(x.Message, y.Message))
	}
	slices.SortStableFunc(list, compare)
	return slices.CompactFunc(list, func(x, y Finding) bool { return compare(x, y) == 0 })
}

// location formats the location of a document.
func location(d *Document) string {
	if d.File == "" {
		return "the cluster"
	}
	if d.Line != nil {
		if line := d.Line(""); line > 0 {
			return fmt.Sprintf("%s:%d", d.File, line)
		}
	}
	return d.File
}
