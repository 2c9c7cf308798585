package ingressnginx

import (
	"cmp"
	"errors"
	"fmt"
	"maps"

	corev1 "k8s.io/api/core/v1"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/ingress/nginx"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/report"
)

var errNotInInput = errors.New("it is invalid or not in the input")

// fetch returns a whole ConfigMap, or nil.
func (in *input) fetch(n key.Name) (*corev1.ConfigMap, error) {
	if in.FetchConfigMap != nil {
		return in.FetchConfigMap(n)
	}
	o, _ := in.Objects[n.Object(object.ConfigMap)].(*corev1.ConfigMap)
	return o, nil
}

// content returns a ConfigMap as the controller sees it. One that a cluster lacks is empty, and has no name.
func (in *input) content(n key.Name) (corev1.ConfigMap, error) {
	if n == (key.Name{}) {
		return corev1.ConfigMap{}, nil
	}
	o, err := in.fetch(n)
	switch {
	case o != nil:
		return *o, nil
	case err == nil && !in.Live:
		err = errNotInInput
	}
	return corev1.ConfigMap{}, err
}

// readConfigMap sets the settings. It fails only for the ConfigMap that the user has named.
func (c *Controller) readConfigMap() error {
	o, err := c.in.content(c.ConfigMap)
	switch named := c.ConfigMap == c.in.ConfigMap && c.ConfigMap != (key.Name{}); {
	case named && err != nil && !errors.Is(err, errNotInInput):
		return fmt.Errorf("read ConfigMap %s: %w", c.ConfigMap, err)
	case named && o.Name == "":
		return fmt.Errorf("found no ConfigMap %s", c.ConfigMap)
	case err != nil:
		c.SettingsUnknown = true
		c.report(Unknown, c.at("configmap"), "the settings in ConfigMap %s are unknown, so the defaults are assumed: %v", c.ConfigMap, err)
	case c.ConfigMap == (key.Name{}) && c.flags["configmap"].value != "":
		c.SettingsUnknown = true
	}
	c.data = o.Data
	c.release = cmp.Or(c.release, o.Labels[releaseLabel])
	kept := c.versionDefaults()
	maps.Copy(kept, o.Data)
	for _, name := range c.in.IgnoredKeys {
		delete(kept, name)
	}
	c.Settings = nginx.ReadConfigMap(kept, c.in.fetch)
	for _, p := range c.Settings.Findings {
		c.report(effectOf(p.Reason), place{c.ConfigMap.Object(object.ConfigMap), p.Field}, "%s", p.Message)
	}
	return nil
}

func effectOf(reason string) Effect {
	switch reason {
	case report.ReasonUnsupportedSetting:
		return Unsupported
	case report.ReasonSettingIgnored:
		return Harmless
	}
	return Differs
}
