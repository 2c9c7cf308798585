//go:build cluster

package mesh_test

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"testing"
	"time"

	admissionv1 "k8s.io/api/admission/v1"

	"aether.io/aether/test/cluster/image"
	"aether.io/aether/test/framework/keypair"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/outside"
)

// callResults counts the calls of a client from its first success.
type callResults struct {
	succeeded int
	failures  []string
}

func (c *callResults) add(ok bool, detail string) {
	if ok {
		c.succeeded++
	} else if c.succeeded > 0 {
		c.failures = append(c.failures, detail)
	}
}

// expectProgress waits for further calls of a client, and ends the test if any call has failed.
func (r rig) expectProgress(name string, read func() callResults) {
	r.Helper()
	now := read()
	goal := now.succeeded + 5
	r.Eventually(func(context.Context) string {
		now = read()
		if now.succeeded < goal && len(now.failures) == 0 {
			return fmt.Sprintf("%s: %d calls have succeeded, want %d", name, now.succeeded, goal)
		}
		return ""
	})
	if len(now.failures) > 0 {
		r.Fatalf("%s: calls have failed:\n%s", name, strings.Join(now.failures, "\n"))
	}
}

// serveOnce closes each connection after one request. A pooled connection would hide that new ones are refused.
func (r rig) serveOnce(l net.Listener, handler http.HandlerFunc) {
	server := &http.Server{Handler: handler}
	server.SetKeepAlivesEnabled(false)
	r.Cleanup(func() { _ = server.Close() })
	go server.Serve(l)
}

const runPrometheus = `echo '{scrape_configs: [{job_name: app, scrape_interval: 3s, static_configs: [{targets: ["%s"]}]}]}' >/tmp/config.yaml &&
exec prometheus --config.file=/tmp/config.yaml --storage.tsdb.path=/tmp/data`

// outsideScraper is a Prometheus outside the mesh.
type outsideScraper struct {
	r       rig
	client  *http.Client
	address string
}

// startScraper scrapes port 8081 of an application. The namespace monitoring needs the application "legacy".
func startScraper(r, monitoring rig, target string) outsideScraper {
	r.Helper()
	r.serveOnce(r.ListenIn(r.pod(target), ":8081"), func(w http.ResponseWriter, _ *http.Request) { fmt.Fprintln(w, "orders_total 1") })
	script := fmt.Sprintf(runPrometheus, net.JoinHostPort(r.podIP(target), "8081"))
	img := r.importDebian(image.Prometheus())
	monitoring.startDatabases(database{name: "prometheus", node: clientNode, image: img, port: "9090", command: []string{"/bin/sh", "-c", script}})
	client := &http.Client{Timeout: requestTimeout, Transport: &http.Transport{DialContext: monitoring.from("legacy"), DisableKeepAlives: true}}
	return outsideScraper{r: r, client: client, address: net.JoinHostPort(monitoring.podIP("prometheus"), "9090")}
}

func (s outsideScraper) results() (c callResults) {
	resp := must.Get(s.client.Get("http://" + s.address + "/api/v1/query?query=" + url.QueryEscape("up[1h]")))(s.r)
	defer resp.Body.Close()
	var answer struct {
		Data struct {
			Result []struct{ Values [][2]json.Number }
		}
	}
	must.NoError(s.r, json.NewDecoder(resp.Body).Decode(&answer))
	for _, series := range answer.Data.Result {
		for _, sample := range series.Values {
			c.add(sample[1] == "1", "the scrape at "+sample[0].String())
		}
	}
	return c
}

const admissionManifest = `
apiVersion: v1
kind: Service
metadata: {name: admission}
spec: {selector: {app: %[2]s}, ports: [{name: https, port: 443, targetPort: 9443}]}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata: {name: %[1]s}
webhooks:
  - name: lockdown.aether.test
    admissionReviewVersions: [v1]
    sideEffects: None
    failurePolicy: Fail
    namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: %[1]s}}
    rules: [{apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [resourcequotas]}]
    clientConfig: {service: {namespace: %[1]s, name: admission}, caBundle: %[3]s}
`

// admissionAnswer is the reason with which the webhook rejects every object. It shows that the webhook was reached.
const admissionAnswer = "reviewed in the pod"

func reviewAdmission(w http.ResponseWriter, req *http.Request) {
	var review admissionv1.AdmissionReview
	err := json.NewDecoder(req.Body).Decode(&review)
	if err != nil || review.Request == nil {
		http.Error(w, "want an AdmissionReview", http.StatusBadRequest)
		return
	}
	w.Header().Set("Content-Type", "application/json")
	fmt.Fprintf(w, `{"apiVersion":"admission.k8s.io/v1","kind":"AdmissionReview","response":{"uid":%q,"allowed":false,"status":{"message":%q}}}`,
		review.Request.UID, admissionAnswer)
}

// admissionCalls makes the API server call a webhook every second.
type admissionCalls struct {
	mu    sync.Mutex
	calls callResults
}

// startAdmission serves the webhook on port 9443 of an application.
func startAdmission(r rig, target string) *admissionCalls {
	r.Helper()
	ca := keypair.Authority(r, "admission", nil)
	certificate := keypair.New(r, &x509.Certificate{DNSNames: []string{"admission." + r.Namespace + ".svc"}}, ca).TLS()
	l := r.ListenIn(r.pod(target), ":9443")
	r.serveOnce(tls.NewListener(l, &tls.Config{Certificates: []tls.Certificate{*certificate}}), reviewAdmission)
	r.Apply(fmt.Sprintf(admissionManifest, r.Namespace, target, base64.StdEncoding.EncodeToString(ca.CertPEM())))
	a := &admissionCalls{}
	var running sync.WaitGroup
	running.Go(func() {
		for tick := time.Tick(time.Second); r.Context().Err() == nil; <-tick {
			out, err := r.Cluster.Kubectl(r.Context(), "", "create", "quota", "reviewed", "--dry-run=server", "--namespace="+r.Namespace)
			text := fmt.Sprint(out, err)
			a.mu.Lock()
			a.calls.add(strings.Contains(text, admissionAnswer), text)
			a.mu.Unlock()
		}
	})
	r.Cleanup(func() {
		running.Wait()
		_, err := r.Cluster.Kubectl(context.WithoutCancel(r.Context()), "", "delete", "validatingwebhookconfiguration", r.Namespace)
		must.NoError(r, err)
	})
	return a
}

func (a *admissionCalls) results() callResults {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.calls
}

const (
	primaryHost, standbyHost = "api.outside.test", "other.outside.test"
	databaseName, sshName    = "db.outside.test", "git.outside.test"
)

// workerLoop prints "ok" and the database's address for each round in which both programs succeed.
const workerLoop = `umask 077 && echo "$SSH_KEY" >/tmp/key
while sleep 0.5; do
  address=$(PGCONNECT_TIMEOUT=10 psql -h ` + databaseName + ` -U postgres -At -c 'select inet_server_addr()') &&
    ssh -n -i /tmp/key -o BatchMode=yes -o ConnectTimeout=10 -o StrictHostKeyChecking=no -o LogLevel=ERROR ` + sshName + ` echo ok "$address" ||
    echo failed
done 2>&1`

const workerManifest = `
apiVersion: apps/v1
kind: Deployment
metadata: {name: worker}
spec:
  selector: {matchLabels: {app: worker}}
  template:
    metadata: {labels: {app: worker}}
    spec:
      nodeName: ` + clientNode + `
      terminationGracePeriodSeconds: 1
      securityContext: {runAsNonRoot: true, seccompProfile: {type: RuntimeDefault}}
      volumes: [{name: tmp, emptyDir: {}}]
      containers:
        - name: worker
          image: %s
          command: [/bin/sh, -c, %q]
          env: [{name: SSH_KEY, value: %q}]
          volumeMounts: [{name: tmp, mountPath: /tmp}]
          ` + restricted + `
`

// outsideWorker is a pod that calls outside servers with psql and ssh.
type outsideWorker struct {
	r     rig
	hosts outside.Hosts
}

func startWorker(t *testing.T, r rig) outsideWorker {
	t.Helper()
	img := must.Get(image.PostgreSQLWithSSH().Unpack(t.Context(), t.TempDir()))(t)
	must.NoError(t, r.Cluster.ImportImage(t.Context(), img))
	key := string(keypair.Authority(t, "ssh", nil).KeyPEM(t))
	img.Env = append(img.Env, "SSH_KEY="+key)
	hosts := outside.StartHosts(t)
	outside.Run(t, hosts.Namespace(primaryHost), img)
	outside.Run(t, hosts.Namespace(standbyHost), img)
	hosts.Zone.Set(databaseName, outside.IP(primaryHost))
	hosts.Zone.Set(sshName, outside.IP(primaryHost))
	r.Apply(fmt.Sprintf(workerManifest, img.Name, workerLoop, key))
	r.Kubectl("rollout", "status", "deployment/worker", waitFlag)
	r.awaitOutput(r.pod("worker"), psql(outside.IP(standbyHost), "select upper('ready')"), "READY")
	w := outsideWorker{r: r, hosts: hosts}
	w.awaitDatabase(primaryHost)
	return w
}

func (w outsideWorker) results() (c callResults) {
	for line := range strings.Lines(w.r.Kubectl("logs", "deployment/worker")) {
		c.add(strings.HasPrefix(line, "ok "), line)
	}
	return c
}

// failOver points the database's name at the standby.
func (w outsideWorker) failOver() {
	w.r.Helper()
	w.hosts.Zone.Set(databaseName, outside.IP(standbyHost))
	w.awaitDatabase(standbyHost)
}

func (w outsideWorker) awaitDatabase(host string) {
	w.r.Helper()
	w.r.Eventually(func(context.Context) string {
		out := w.r.Kubectl("logs", "deployment/worker", "--tail=5")
		if !strings.Contains(out, "ok "+outside.IP(host)) {
			return fmt.Sprintf("the worker does not reach the database on %s:\n%s", host, out)
		}
		return ""
	})
}
