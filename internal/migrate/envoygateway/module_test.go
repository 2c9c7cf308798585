package envoygateway

import (
	"strings"
	"testing"
)

func TestVolumes(t *testing.T) {
	const (
		image   = `{name: modules, image: {reference: example.com/modules}}`
		mount   = `{name: modules, mountPath: /opt/modules/, readOnly: true}`
		dropped = "volumeMounts[0]: is dropped with its volume"
		coraza  = `dynamicModule: [{name: m, filterName: coraza-waf, config: {directives: [SecRuleEngine On, "Include @owasp_crs/*.conf"]}}]`
	)
	for name, c := range map[string]struct {
		volumes, mounts, policy string
		want                    string
		supported               bool
	}{
		"the image of a module":  {volumes: image, mounts: mount, want: dropped, supported: true},
		"the image of Coraza":    {volumes: image, mounts: mount, policy: coraza, want: "firewall:{mode:Enforce}", supported: true},
		"an unknown module":      {volumes: image, mounts: mount, policy: "dynamicModule: [{name: m}]", want: denial},
		"another directory":      {volumes: image, mounts: "{name: modules, mountPath: /opt}", want: "volumeMounts[0]: a proxy's pod cannot"},
		"a second mount":         {volumes: image, mounts: mount + ", {name: modules, mountPath: /etc/ssl}", want: "volumeMounts[1]: a proxy's pod cannot"},
		"a ConfigMap":            {volumes: "{name: modules, configMap: {name: rules}}", mounts: mount, want: "volumeMounts[0]: a proxy's pod cannot"},
		"a volume without mount": {volumes: image, want: "volumes[0]: a proxy's pod cannot"},
	} {
		t.Run(name, func(t *testing.T) {
			input := shop + proxyWith("dynamicModules: [{name: m, source: {local: {path: /opt/modules/libm.so}}}], "+
				"provider: {kubernetes: {envoyDeployment: {pod: {volumes: ["+c.volumes+"]}, container: {env: [{name: GODEBUG, value: cgocheck=0}, {name: TZ, value: UTC}], volumeMounts: ["+c.mounts+"]}}}}")
			if c.policy != "" {
				input += manifest("EnvoyExtensionPolicy", "shop/e", onRoute+c.policy)
			}
			got := convert(t, input)
			if !strings.Contains(got, c.want) || strings.Contains(got, "error: ") == c.supported {
				t.Errorf("want %q and supported=%t in:\n%s", c.want, c.supported, got)
			}
			if !strings.Contains(got, "env:[{name:TZ,value:UTC}]") {
				t.Errorf("want only the variable TZ in:\n%s", got)
			}
		})
	}
}
