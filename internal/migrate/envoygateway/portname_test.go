package envoygateway

import (
	"strings"
	"testing"
)

func TestPortNamesInAnnotations(t *testing.T) {
	gateway := webWith(httpListener + "," + tlsListener("a", "HTTPS") + ", {name: dns, protocol: UDP, port: 53}")
	set := manifest("ListenerSet", "infra/more", "parentRef: {name: web}, listeners: [{name: db, protocol: TCP, port: 5432}]")
	service := func(spec string) string {
		return gateway + set + proxyWith("provider: {kubernetes: {envoyService: {"+spec+"}}}")
	}
	annotated := func(annotation string) string { return service("annotations: {example.com/" + annotation + "}") }
	for name, c := range map[string]struct {
		input, want string
		warns       bool
	}{
		"one port":           {input: annotated("check-port: http-80"), want: "check-port:p80}"},
		"a list":             {input: annotated("ports: 'https-443,80,udp-53,https-443-h3'"), want: "ports:p443,80,p53-udp,p443-udp}"},
		"JSON":               {input: annotated(`app-protocols: '{"https-443":"HTTPS"}'`), want: `{\p443\:\HTTPS\}`},
		"a ListenerSet":      {input: annotated("ports: tcp-5432"), want: "ports:p5432}"},
		"part of a name":     {input: annotated("group: my-http-80"), want: "group:my-http-80}"},
		"a patched name":     {input: service("annotations: {a/port: http, a/protocol: http}, patch: {value: {spec: {ports: [{name: http, port: 80}]}}}"), want: "a/port:p80,a/protocol:http}"},
		"the Gateway's own":  {input: strings.Replace(web, "listeners:", "infrastructure: {annotations: {a/port: http-80}}, listeners:", 1), want: "a/port:p80}"},
		"no such listener":   {input: annotated("ports: http-443"), want: "ports:http-443}", warns: true},
		"an unknown meaning": {input: annotated("tags: a=http-80"), want: "tags:a=http-80}", warns: true},
		"a container port":   {input: annotated("check-port: '10080'"), want: "check-port:10080}", warns: true},
	} {
		t.Run(name, func(t *testing.T) {
			got := convert(t, c.input)
			if !strings.Contains(got, c.want) || strings.Contains(got, "such as p80") != c.warns {
				t.Errorf("want %s and warns=%t in:\n%s", c.want, c.warns, got)
			}
		})
	}
}
