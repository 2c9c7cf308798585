package pods

import (
	"cmp"
	"fmt"
	"net"

	"aether.io/aether/test/cluster/release"
)

// App is a Deployment of "probe app" with its own ServiceAccount. Its Service has HTTP on port 80 and a
// server-first protocol on port 90. The pods listen on 8080 and 9090.
type App struct {
	Name, Node string
	Replicas   int    // default 1
	Labels     string // additional pod labels, as YAML flow entries
	FetchFirst string // a URL that an init container fetches
	StopDelay  int    // seconds of a preStop hook
	MilliCPU   int    // CPU request, default 20; without one, a busy node can starve the pods for many seconds
}

// Restricted is the container field that the restricted Pod Security level requires.
const Restricted = "securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}"

const appManifest = `
apiVersion: v1
kind: ServiceAccount
metadata: {name: %[1]s}
---
apiVersion: v1
kind: Service
metadata: {name: %[1]s}
spec:
  selector: {app: %[1]s}
  ports: [{name: http, port: 80, targetPort: 8080}, {name: greeting, port: 90, targetPort: 9090}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: %[1]s}
spec:
  replicas: %[3]d
  selector: {matchLabels: {app: %[1]s}}
  template:
    metadata: {labels: {app: %[1]s, %[4]s}}
    spec:
      serviceAccountName: %[1]s
      automountServiceAccountToken: false
      nodeSelector: {kubernetes.io/hostname: %[2]s}
      securityContext: {runAsNonRoot: true, seccompProfile: {type: RuntimeDefault}}
      initContainers: [%[5]s]
      containers:
        - name: app
          image: ` + release.ProbeImage + `
          args: [app, "8080,9090"]
          ports: [{name: web, containerPort: 8080}]
          readinessProbe: {httpGet: {port: web}, periodSeconds: 1, timeoutSeconds: 5}
          lifecycle: {%[6]s}
          resources: {requests: {cpu: %[7]dm}}
          ` + Restricted + `
`

// Manifest returns the application's objects as YAML.
func (a App) Manifest() string {
	first, hook := "", ""
	if a.FetchFirst != "" {
		first = fmt.Sprintf("{name: first, image: %s, args: [get, %q], %s}", release.ProbeImage, a.FetchFirst, Restricted)
	}
	if a.StopDelay > 0 {
		hook = fmt.Sprintf("preStop: {sleep: {seconds: %d}}", a.StopDelay)
	}
	return fmt.Sprintf(appManifest, a.Name, a.Node, max(a.Replicas, 1), a.Labels, first, hook, cmp.Or(a.MilliCPU, 20))
}

// Deploy creates the applications and waits until their pods are ready.
func (r *Rig) Deploy(apps ...App) {
	r.Helper()
	for _, a := range apps {
		r.Apply(a.Manifest())
	}
	for _, a := range apps {
		r.Kubectl("rollout", "status", "deployment/"+a.Name, "--timeout="+Timeout.String())
	}
}

// PodField returns a field of an application's first pod, by JSONPath.
func (r *Rig) PodField(app, path string) string {
	r.Helper()
	return r.Kubectl("get", "pods", "--selector=app="+app, "--output=jsonpath={.items[0]"+path+"}")
}

// ServiceAddress returns the cluster address of a Service port.
func (r *Rig) ServiceAddress(name, port string) string {
	r.Helper()
	return net.JoinHostPort(r.Kubectl("get", "service", name, "--output=jsonpath={.spec.clusterIP}"), port)
}
