package ingressnginx

import (
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/ingress/nginx"
	"aether.io/aether/internal/routing/key"
)

// The kinds that can run a controller.
const (
	Deployment object.Kind = "Deployment"
	DaemonSet  object.Kind = "DaemonSet"
)

const releaseLabel = "app.kubernetes.io/instance"

// Config holds the objects to read.
type Config struct {
	Objects   map[object.Key]object.Object
	Workloads map[object.Key]*corev1.Pod // pod templates, in the namespace of their owner
	// HasAll reports whether an object of a kind does not exist if it is missing from the input.
	HasAll func(object.Kind) bool
	// Live means that the objects come from a cluster.
	Live bool
	// FetchConfigMap returns a whole ConfigMap, or nil if it does not exist. If it is nil, the objects are whole.
	FetchConfigMap func(key.Name) (*corev1.ConfigMap, error)
	Choices
}

// Choices holds what the user states about the controllers.
type Choices struct {
	// ConfigMap names the ConfigMap of a controller, which then must exist.
	ConfigMap key.Name
	// Classes names the classes of that controller, or of the only one.
	Classes []string
	// IgnoredKeys are keys to leave out of the ConfigMaps.
	IgnoredKeys []string
}

// input adds sorted lists to the configuration.
type input struct {
	Config
	classes    []*networkingv1.IngressClass
	ingresses  []*networkingv1.Ingress
	services   []*corev1.Service
	configMaps []*corev1.ConfigMap
}

func newInput(c Config) *input {
	in := &input{Config: c}
	for _, k := range key.Sorted(c.Objects, object.Key.Compare) {
		switch o := c.Objects[k].(type) {
		case *networkingv1.IngressClass:
			in.classes = append(in.classes, o)
		case *networkingv1.Ingress:
			in.ingresses = append(in.ingresses, o)
		case *corev1.Service:
			in.services = append(in.services, o)
		case *corev1.ConfigMap:
			in.configMaps = append(in.configMaps, o)
		}
	}
	return in
}

func nameOf(o object.Object) key.Name {
	return key.Name{Namespace: o.GetNamespace(), Name: o.GetName()}
}

// Read returns the controllers. It returns an error only for choices that do not fit the input.
func Read(config Config) ([]*Controller, error) {
	in := newInput(config)
	list := in.fromWorkloads()
	list = in.addFromConfigMaps(list)
	for _, c := range list {
		if err := c.readConfigMap(); err != nil {
			return nil, err
		}
		c.convertFlags()
		c.readHostAccess()
		c.readService()
		c.readStreams(corev1.ProtocolTCP)
		c.readStreams(corev1.ProtocolUDP)
	}
	if err := in.checkIgnoredKeys(list); err != nil {
		return nil, err
	}
	if err := in.assignClasses(list); err != nil {
		return nil, err
	}
	return list, nil
}

const program = "nginx-ingress-controller"

var controllerImage = regexp.MustCompile(`(?:ingress-nginx[/-]controller(?:-chroot)?|` + program + `)(?:[:@]|$)`)

func runsController(c corev1.Container) bool {
	isProgram := func(word string) bool { return path.IsAbs(word) && path.Base(word) == program }
	return controllerImage.MatchString(c.Image) || slices.ContainsFunc(slices.Concat(c.Command, c.Args), isProgram)
}

// IsController reports whether a workload runs ingress-nginx.
func IsController(owner object.Key, pod *corev1.Pod) bool {
	return (owner.Kind == Deployment || owner.Kind == DaemonSet) && slices.ContainsFunc(pod.Spec.Containers, runsController)
}

// fromWorkloads returns a controller for each workload. Workloads with the same flags are one controller.
func (in *input) fromWorkloads() (list []*Controller) {
	for _, k := range key.Sorted(in.Workloads, object.Key.Compare) {
		pod := in.Workloads[k]
		if !IsController(k, pod) {
			continue
		}
		c := &Controller{in: in, Workload: k, pod: pod, release: pod.Labels[releaseLabel], container: slices.IndexFunc(pod.Spec.Containers, runsController)}
		c.parseFlags()
		c.ConfigMap = c.reference("configmap")
		twin := slices.IndexFunc(list, func(o *Controller) bool {
			return o.Workload.Namespace == k.Namespace && maps.EqualFunc(o.flags, c.flags, func(a, b flag) bool { return a.value == b.value })
		})
		if twin < 0 {
			list = append(list, c)
		} else {
			list[twin].report(Unknown, place{object: k}, "has the flags of %s, so both count as one controller; its own ports and Services are not checked", list[twin].Workload)
		}
	}
	return list
}

// addFromConfigMaps adds the controllers of which only ConfigMaps are known.
func (in *input) addFromConfigMaps(list []*Controller) []*Controller {
	names := []key.Name{in.ConfigMap}
	if len(list) == 0 || !in.HasAll(Deployment) || !in.HasAll(DaemonSet) { // otherwise no controller reads the others
		for _, o := range in.configMaps {
			names = append(names, settingsOf(o))
		}
	}
	for _, n := range names {
		if n == (key.Name{}) || slices.ContainsFunc(list, func(c *Controller) bool { return c.ConfigMap == n }) {
			continue
		}
		c := &Controller{in: in, ConfigMap: n, flags: defaultFlags()}
		c.report(Unknown, place{object: c.Key()}, "the controller's Deployment or DaemonSet is not in the input, so its flags are unknown, such as the default certificate and the watched namespaces")
		list = append(list, c)
	}
	return list
}

// settingsOf returns the name of the controller's ConfigMap, given that one or the chart's for TCP or UDP services.
func settingsOf(o *corev1.ConfigMap) key.Name {
	if nginx.IsControllerConfigMap(o) || isFromChart(o) && strings.HasSuffix(o.Name, "-controller") {
		return nameOf(o)
	}
	for _, suffix := range []string{"-tcp", "-udp"} {
		if base, has := strings.CutSuffix(o.Name, suffix); has && isFromChart(o) {
			return key.Name{Namespace: o.Namespace, Name: base + "-controller"}
		}
	}
	return key.Name{}
}

func isFromChart(o object.Object) bool {
	labels := o.GetLabels()
	return labels["app.kubernetes.io/name"] == "ingress-nginx" || strings.HasPrefix(labels["helm.sh/chart"], "ingress-nginx-")
}

// Chosen returns the controllers that the choices are about.
func (c Choices) Chosen(list []*Controller) []*Controller {
	return slices.DeleteFunc(slices.Clone(list), func(o *Controller) bool { return c.ConfigMap != key.Name{} && o.ConfigMap != c.ConfigMap })
}

func (in *input) checkIgnoredKeys(list []*Controller) error {
	chosen := in.Chosen(list)
	for _, name := range in.IgnoredKeys {
		has := func(c *Controller) bool {
			_, exists := c.data[name]
			return exists
		}
		if len(chosen) > 0 && !slices.ContainsFunc(chosen, has) {
			return fmt.Errorf("ConfigMap %s has no key %q to ignore", chosen[0].ConfigMap, name)
		}
	}
	return nil
}
