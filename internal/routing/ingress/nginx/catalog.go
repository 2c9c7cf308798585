package nginx

// SettingKind is the place in which a setting of ingress-nginx is written.
type SettingKind string

// ControllerFlag is a command-line flag of the controller.
const ControllerFlag SettingKind = "flag"

// Support says what becomes of a setting.
type Support string

// Values of Support.
const (
	Converted Support = "converted" // code reads the setting, and reports the values that it cannot keep
	Unnoticed Support = "unnoticed" // no client or backend can notice the setting
	Differs   Support = "differs"   // any value but the default gives a finding
)

// Setting is an entry of the catalog.
type Setting struct {
	Kind    SettingKind
	Name    string // without dashes or a prefix
	Default string // "true" or "false" for a boolean; otherwise it is given only where it matters
	Support Support
	// Text says how the setting is converted, why it goes unnoticed, or what differs. It starts in lower case.
	Text string
}

// IsBoolean reports whether the setting is true or false. Such a flag needs no value.
func (s Setting) IsBoolean() bool { return s.Default == "true" || s.Default == "false" }

// Catalog returns the known settings of ingress-nginx v1.15. Entries with the same text are neighbors.
func Catalog() []Setting { return controllerFlags() }
