package nginx

import (
	"slices"
	"strings"
	"sync"
)

// SettingKind is the place in which a setting of ingress-nginx is written.
type SettingKind string

// Values of SettingKind.
const (
	Annotation     SettingKind = "annotation"
	ConfigMapKey   SettingKind = "key"
	ControllerFlag SettingKind = "flag"
)

// Support says what becomes of a setting.
type Support string

// Values of Support. The last three give a finding, except at a value where Aether matches ingress-nginx.
const (
	Converted   Support = "converted"   // code reads the setting, and reports the values that it cannot keep
	Unnoticed   Support = "unnoticed"   // no client or backend can notice the setting
	Partial     Support = "partial"     // the setting applies, but not exactly
	Differs     Support = "differs"     // requests are served without the setting
	Unsupported Support = "unsupported" // the setting can restrict access, so requests get 503
)

// Setting is an entry of the catalog.
type Setting struct {
	Kind SettingKind
	Name string // without dashes or a prefix
	// Default is the value that Aether's behavior without the setting corresponds to, if there is one. For a flag, it
	// is also the default of ingress-nginx, and every boolean flag has it.
	Default string
	Support Support
	// Text says how the setting is converted, why it goes unnoticed, or what differs. It starts in lower case.
	Text string
	// Test names the test function that exercises a converted or partial setting.
	Test string
	// Needs names a setting of the same kind without which this one has no effect, if there is one.
	Needs string
}

// IsBoolean reports whether the setting is true or false. Such a flag needs no value.
func (s Setting) IsBoolean() bool { return s.Default == "true" || s.Default == "false" }

// GivesFinding reports whether values other than the default give a finding with the setting's text.
func (s Setting) GivesFinding() bool { return s.Support != Converted && s.Support != Unnoticed }

// deviates reports whether the setting gives a finding. valueOf returns the settings of its kind.
func (s Setting) deviates(valueOf func(name string) string) bool {
	value := valueOf(s.Name)
	hasEffect := value != "" && (s.Needs == "" || valueOf(s.Needs) != "")
	return s.GivesFinding() && hasEffect && canonical(value) != canonical(s.Default)
}

// canonical returns one spelling for the values that mean the same.
func canonical(value string) string {
	value = strings.ToLower(value)
	switch value {
	case "off", "0":
		return "false"
	case "on":
		return "true"
	}
	return value
}

// Catalog returns the known settings of ingress-nginx v1.15. Entries with the same text are neighbors.
func Catalog() []Setting {
	return slices.Concat(
		entries(Annotation, appliedAnnotations(), sharedSettings(), otherAnnotations()),
		entries(ConfigMapKey, appliedKeys(), sharedSettings(), differingKeys(), differingConnectionKeys(), otherKeys()),
		entries(ControllerFlag, controllerFlags()),
	)
}

// catalogIndex returns the catalog by kind and name. Callers must not change it.
var catalogIndex = sync.OnceValue(func() map[SettingKind]map[string]Setting {
	index := map[SettingKind]map[string]Setting{}
	for _, s := range Catalog() {
		index[s.Kind] = put(index[s.Kind], s.Name, s)
	}
	return index
})

// settingGroup holds the settings that share an explanation.
type settingGroup struct {
	support           Support
	names             string // NAME or NAME=DEFAULT, separated by white space
	text, test, needs string
}

func group(support Support, names, text string) settingGroup {
	return settingGroup{support: support, names: names, text: text}
}

func (g settingGroup) testedBy(function string) settingGroup {
	g.test = function
	return g
}

func (g settingGroup) onlyWith(name string) settingGroup {
	g.needs = name
	return g
}

func entries(kind SettingKind, groups ...[]settingGroup) (list []Setting) {
	for _, g := range slices.Concat(groups...) {
		for entry := range strings.FieldsSeq(g.names) {
			name, unset, _ := strings.Cut(entry, "=")
			list = append(list, Setting{Kind: kind, Name: name, Default: unset, Support: g.support, Text: g.text, Test: g.test, Needs: g.needs})
		}
	}
	return list
}
