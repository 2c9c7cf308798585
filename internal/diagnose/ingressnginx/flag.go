package ingressnginx

import (
	"fmt"
	"maps"
	"net/netip"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"

	"k8s.io/apimachinery/pkg/util/validation"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/routing/ingress/nginx"
	"aether.io/aether/internal/routing/key"
)

// flag is the value of a flag. No finding shows the value of an arbitrary flag, because it can be a license key.
type flag struct {
	nginx.Setting
	value string
	field string // empty if the flag is not given
}

// defaultFlags returns the flags of the catalog. Callers must not change the map.
var defaultFlags = sync.OnceValue(func() map[string]flag {
	all := map[string]flag{}
	for _, s := range nginx.Catalog() {
		if s.Kind == nginx.ControllerFlag {
			all[s.Name] = flag{Setting: s, value: s.Default}
		}
	}
	return all
})

func (c *Controller) at(name string) place { return place{c.Key(), c.flags[name].field} }

func (c *Controller) enabled(name string) bool { return c.flags[name].value == "true" }

// argument is a word of the command line.
type argument struct{ text, field string }

func (c *Controller) containerField(list string, index int) string {
	return fmt.Sprintf("spec.template.spec.containers[%d].%s[%d]", c.container, list, index)
}

// arguments returns the words after the program's name.
func (c *Controller) arguments() (list []argument) {
	container, variables := c.pod.Spec.Containers[c.container], c.environment()
	for i, text := range container.Command {
		list = append(list, argument{expand(text, variables), c.containerField("command", i)})
	}
	for i, text := range container.Args {
		list = append(list, argument{expand(text, variables), c.containerField("args", i)})
	}
	return list[1+slices.IndexFunc(list, func(a argument) bool { return path.Base(a.text) == program && !strings.Contains(a.text, "--") }):]
}

// environment returns the variables whose values the pod template shows.
func (c *Controller) environment() map[string]string {
	variables := map[string]string{}
	for _, v := range c.pod.Spec.Containers[c.container].Env {
		switch from := v.ValueFrom; {
		case from == nil:
			variables[v.Name] = expand(v.Value, variables)
		case from.FieldRef != nil && from.FieldRef.FieldPath == "metadata.namespace":
			variables[v.Name] = c.Workload.Namespace
		}
	}
	return variables
}

var variable = regexp.MustCompile(`\$\([-.\w]+\)`)

// expand replaces each $(NAME) that has a value.
func expand(text string, variables map[string]string) string {
	return variable.ReplaceAllStringFunc(text, func(use string) string {
		if value, known := variables[strings.Trim(use, "$()")]; known {
			return value
		}
		return use
	})
}

var shortVerbosity = regexp.MustCompile(`^-v\d+$`)

// parseFlags reads --name=value, --name value, and --name for a boolean. The last value of a flag counts.
func (c *Controller) parseFlags() {
	c.flags = maps.Clone(defaultFlags())
	for rest := c.arguments(); len(rest) > 0; rest = rest[1:] {
		word := rest[0]
		at := place{c.Workload, word.field}
		name, value, hasValue := strings.Cut(strings.TrimLeft(word.text, "-"), "=")
		f, known := c.flags[name]
		switch {
		case shortVerbosity.MatchString(word.text):
		case !strings.HasPrefix(word.text, "-"):
			c.SettingsUnknown = c.SettingsUnknown || strings.Contains(word.text, program)
			c.report(Unknown, at, "the argument is not a flag, so its effect is unknown; flags in a shell script are not read")
		case !known:
			c.report(Unknown, at, "ingress-nginx v1.15 has no flag --%s, so its effect is unknown", name)
		case hasValue:
			c.setFlag(f, value, at)
		case f.IsBoolean():
			c.setFlag(f, "true", at)
		case len(rest) == 1:
			c.report(Unknown, at, "--%s has no value", name)
		default:
			rest = rest[1:]
			c.setFlag(f, rest[0].text, at)
		}
	}
}

func (c *Controller) setFlag(f flag, value string, at place) {
	on, err := strconv.ParseBool(value)
	switch {
	case f.Support == nginx.Unnoticed:
	case variable.MatchString(value):
		c.report(Unknown, at, "the value of --%s is unknown, because the pod template has no value for %s", f.Name, variable.FindString(value))
	case f.IsBoolean() && err != nil:
		c.report(Unknown, at, "--%s is neither true nor false", f.Name)
	case f.IsBoolean():
		value = strconv.FormatBool(on)
	}
	c.flags[f.Name] = flag{Setting: f.Setting, value: value, field: at.field}
}

func parseName(text string) (key.Name, bool) {
	n, _ := key.ParseName(text)
	return n, len(validation.IsDNS1123Label(n.Namespace)) == 0 && len(validation.IsDNS1123Subdomain(n.Name)) == 0
}

// reference returns the object that a flag names, or the zero name.
func (c *Controller) reference(name string) key.Name {
	value := c.flags[name].value
	n, valid := parseName(value)
	if valid {
		return n
	}
	if value != "" && !variable.MatchString(value) {
		c.report(Unknown, c.at(name), "--%s must be NAMESPACE/NAME, but is %q", name, value)
	}
	return key.Name{}
}

// convertFlags adds the flags that need no other object to the settings, and reports those that differ.
func (c *Controller) convertFlags() {
	for _, name := range key.Sorted(c.flags, strings.Compare) {
		if f := c.flags[name]; f.Support == nginx.Differs && f.value != f.Default {
			c.report(Differs, c.at(name), "--%s is not converted: %s", name, f.Text)
		}
	}
	switch prefix := c.flags["annotations-prefix"]; {
	case len(validation.IsDNS1123Subdomain(prefix.value)) > 0:
		c.SettingsUnknown = true
		c.report(Unknown, c.at(prefix.Name), "--%s must be a DNS name, but is %q", prefix.Name, prefix.value)
	case prefix.value != prefix.Default:
		c.Settings.Ingress.AnnotationPrefix = prefix.value
	}
	c.convertNamespaces()
	c.convertAddresses()
	c.convertDefaultBackend()
	c.DefaultCertificate = c.reference("default-ssl-certificate")
	if c.DefaultCertificate != (key.Name{}) {
		c.report(Converted, c.at("default-ssl-certificate"), "--default-ssl-certificate: the Gateway's HTTPS listener needs Secret %s", c.DefaultCertificate)
	}
}

func (c *Controller) convertAddresses() {
	const name = "publish-status-address"
	list := &c.Settings.Ingress.PublishAddresses
	for address := range strings.SplitSeq(strings.ToLower(c.flags[name].value), ",") {
		address = strings.TrimSpace(address)
		_, err := netip.ParseAddr(address)
		switch {
		case address == "", variable.MatchString(address), slices.Contains(*list, address):
		case err != nil && len(validation.IsDNS1123Subdomain(address)) > 0:
			c.report(Differs, c.at(name), "--%s: %q is not converted, because it is neither an IP address nor a DNS name", name, address)
		default:
			*list = append(*list, address)
		}
	}
	if len(*list) > 0 {
		c.report(Converted, c.at(name), "--%s: the IngressParameters need publishAddresses", name)
	}
}

func (c *Controller) convertDefaultBackend() {
	const name = "default-backend-service"
	if n := c.reference(name); n != (key.Name{}) {
		c.Settings.Ingress.DefaultBackend = &configv1.IngressDefaultBackend{Namespace: gatewayv1.Namespace(n.Namespace), Name: gatewayv1.ObjectName(n.Name)}
		c.report(Converted, c.at(name), "--%s: the IngressParameters need Service %s as defaultBackend", name, n)
	}
}
