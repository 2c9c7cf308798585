package testbed

import (
	"fmt"
	"os"
	"path/filepath"
	"syscall"

	"aether.io/aether/internal/proxy/envoyadmin"
	"aether.io/aether/internal/proxy/linger"
	"aether.io/aether/test/framework/instance"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/programs"
	"aether.io/aether/test/framework/wait"
)

const routesFile = "routes.yaml"

const ingressClass = `{apiVersion: networking.k8s.io/v1, kind: IngressClass, metadata: {name: aether}, spec: {controller: config.aether.io/ingress-controller,
  parameters: {apiGroup: config.aether.io, kind: IngressParameters, scope: Namespace, namespace: ` + namespace + `, name: web}}}`

// standalone is the Gateway for backends outside the mesh.
type standalone struct {
	gateway
	manifestDir string
	instance    *instance.Instance
}

func (s *standalone) start() {
	s.manifestDir = s.t.TempDir()
	fixed := documents(s.startPolicyServices(), ingressClass, object(configAPI, "IngressParameters", "web", "spec: {gatewayRef: {name: web}}"))
	must.NoError(s.t, os.WriteFile(filepath.Join(s.manifestDir, "fixed.yaml"), []byte(fixed), 0o600))
	must.NoError(s.t, os.WriteFile(filepath.Join(s.manifestDir, routesFile), []byte(s.manifests()), 0o600))
	s.run()
	s.t.Cleanup(func() {
		if s.t.Failed() {
			s.t.Log(s.instance.Dump())
		}
		s.kill()
	})
}

func (s *standalone) run() {
	c := instance.Config{
		Aetherctl: filepath.Join(s.c.Programs, "aetherctl"), Envoy: programs.Envoy(s.t), Dir: s.manifestDir, StateDir: filepath.Join(s.dir, "state"),
		Args: []string{
			"--bind=" + s.proxy.IP.String(), fmt.Sprint("--envoy-memory-limit=", s.c.MemoryLimit), "--drain=" + envoyDrainSeconds + "s",
			"--controller-flag=--access-log=" + s.accessLogPath(s.name),
		},
	}
	var started *instance.Instance
	must.NoError(s.t, s.proxy.Do(func() (err error) {
		started, err = instance.Start(s.t.Context(), c)
		return err
	}))
	s.instance = started
}

// kill does not wait for open connections. The children of aetherctl exit with it.
func (s *standalone) kill() {
	_ = s.instance.Kill()
	for _, name := range []string{"envoy", "proxy", "controller"} {
		wait.Until(s.t, name+" to exit", func() bool {
			pid, err := s.instance.PID(name)
			return err != nil || !instance.Alive(pid)
		})
	}
}

func (s *standalone) configure() {
	must.Get(s.instance.Apply(s.t.Context(), routesFile, s.manifests()))(s.t)
}

func (s *standalone) drain(exit bool) {
	if exit {
		must.NoError(s.t, syscall.Kill(s.instance.Supervisor(), syscall.SIGTERM))
		return
	}
	// A standalone proxy has no drain socket. These are its steps in the phase Waning.
	_ = linger.ExpectDrain(s.t.Context(), s.instance.State.AdminSocket()) // 0.4.0 lacks it
	admin := envoyadmin.New(s.instance.State.AdminSocket())
	defer admin.Close()
	must.NoError(s.t, admin.StartDraining(s.t.Context()))
}

func (s *standalone) restore() {
	s.kill()
	s.run()
}
