package removal

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/util/intstr"
)

const (
	agentContainer = "aether-agent"
	healthPort     = 8082
	// spireVolume gives access to the SVIDs of all pods, and is missing on a node without SPIRE.
	spireVolume = "spire-admin"
	netnsVolume = "netns"
	netnsFlag   = "--netns-dir"
	// The paths at which aether-agent expects the node's CNI directories.
	cniBinMount  = "/host/opt/cni/bin"
	cniConfMount = "/host/etc/cni/net.d"
	// hostProcMount holds the node's /proc.
	hostProcMount = "/host/proc"
)

// isHostFlag reports whether an argument of the agent also applies to "aether-agent cleanup". The
// image may be that of 0.2.0, which rejects --host-netns, so the cleanup finds hostProcMount by itself.
func isHostFlag(arg string) bool {
	name, _, _ := strings.Cut(arg, "=")
	return slices.Contains([]string{"--mounted-registry-dir", "--cni-socket", "--cni-bin-dir", "--cni-conf-dir", netnsFlag, "--debug"}, name)
}

func cleanupDaemonSet(pod corev1.PodSpec) *appsv1.DaemonSet {
	own := labelsOf(cleanupComponent)
	return &appsv1.DaemonSet{
		ObjectMeta: metav1.ObjectMeta{Name: CleanupDaemonSet, Labels: own},
		Spec: appsv1.DaemonSetSpec{
			Selector: &metav1.LabelSelector{MatchLabels: own},
			UpdateStrategy: appsv1.DaemonSetUpdateStrategy{
				RollingUpdate: &appsv1.RollingUpdateDaemonSet{MaxUnavailable: new(intstr.FromString("100%"))},
			},
			Template: corev1.PodTemplateSpec{ObjectMeta: metav1.ObjectMeta{Labels: own}, Spec: pod},
		},
	}
}

// basePod returns the parts of a cleanup pod that depend only on the release namespace.
func basePod(namespace string) corev1.PodSpec {
	return corev1.PodSpec{
		AutomountServiceAccountToken:  new(false),
		EnableServiceLinks:            new(false),
		TerminationGracePeriodSeconds: new(int64(5)),
		// A node that the agents no longer select may still have the plugin and the rules.
		NodeSelector: map[string]string{corev1.LabelOSStable: string(corev1.Linux)},
		// An agent may have started before its node was tainted.
		Tolerations: []corev1.Toleration{{Operator: corev1.TolerationOpExists}},
		// A running agent would install the plugin again.
		Affinity: &corev1.Affinity{NodeAffinity: realNodes(), PodAntiAffinity: &corev1.PodAntiAffinity{
			RequiredDuringSchedulingIgnoredDuringExecution: []corev1.PodAffinityTerm{{
				LabelSelector: &metav1.LabelSelector{MatchLabels: labelsOf(agentComponent)}, TopologyKey: corev1.LabelHostname,
			}},
		}},
		Containers: []corev1.Container{{
			Name: "cleanup",
			Args: []string{"cleanup", "--release-namespace=" + namespace, fmt.Sprintf("--health-probe-bind-address=:%d", healthPort)},
			ReadinessProbe: &corev1.Probe{
				ProbeHandler:  corev1.ProbeHandler{HTTPGet: &corev1.HTTPGetAction{Path: "/readyz", Port: intstr.FromInt32(healthPort)}},
				PeriodSeconds: 1,
			},
			Resources: corev1.ResourceRequirements{
				Requests: corev1.ResourceList{corev1.ResourceCPU: resource.MustParse("10m"), corev1.ResourceMemory: resource.MustParse("32Mi")},
			},
			TerminationMessagePolicy: corev1.TerminationMessageFallbackToLogsOnError,
		}},
	}
}

// podLike returns a cleanup pod with the image, privileges and host directories of the agents.
func podLike(agent *appsv1.DaemonSet) (corev1.PodSpec, error) {
	from := agent.Spec.Template.Spec
	containers := slices.Concat(from.InitContainers, from.Containers)
	at := slices.IndexFunc(containers, func(c corev1.Container) bool { return c.Name == agentContainer })
	if at < 0 {
		return corev1.PodSpec{}, fmt.Errorf("DaemonSet %s/%s has no container %s: check --release-namespace", agent.Namespace, agent.Name, agentContainer)
	}
	source, pod := containers[at], basePod(agent.Namespace)
	pod.ServiceAccountName, pod.ImagePullSecrets = from.ServiceAccountName, from.ImagePullSecrets
	pod.SecurityContext, pod.PriorityClassName = from.SecurityContext, from.PriorityClassName
	c := &pod.Containers[0]
	c.Image, c.ImagePullPolicy, c.SecurityContext, c.Resources = source.Image, source.ImagePullPolicy, source.SecurityContext, source.Resources
	for _, arg := range source.Args {
		if isHostFlag(arg) {
			c.Args = append(c.Args, arg)
		}
	}
	for _, v := range from.Volumes {
		mounts := slices.DeleteFunc(slices.Clone(source.VolumeMounts), func(m corev1.VolumeMount) bool { return m.Name != v.Name })
		if v.HostPath != nil && len(mounts) > 0 && v.Name != spireVolume {
			pod.Volumes, c.VolumeMounts = append(pod.Volumes, v), append(c.VolumeMounts, mounts...)
		}
	}
	return pod, nil
}

// pod returns a cleanup pod with the privileges and host directories that the chart gives the agents.
func (f Fallback) pod(namespace string) corev1.PodSpec {
	pod := basePod(namespace)
	pod.SecurityContext = &corev1.PodSecurityContext{
		RunAsUser:       new(int64(0)),
		RunAsGroup:      new(int64(0)),
		SeccompProfile:  &corev1.SeccompProfile{Type: corev1.SeccompProfileTypeRuntimeDefault},
		AppArmorProfile: &corev1.AppArmorProfile{Type: corev1.AppArmorProfileTypeUnconfined},
		SELinuxOptions:  &corev1.SELinuxOptions{Type: "spc_t"},
	}
	c := &pod.Containers[0]
	c.SecurityContext = &corev1.SecurityContext{
		AllowPrivilegeEscalation: new(false),
		ReadOnlyRootFilesystem:   new(true),
		Capabilities:             &corev1.Capabilities{Drop: []corev1.Capability{"ALL"}, Add: []corev1.Capability{"SYS_ADMIN", "NET_ADMIN", "DAC_OVERRIDE", "SYS_PTRACE"}},
	}
	pod.Volumes = []corev1.Volume{{Name: "host-proc", VolumeSource: corev1.VolumeSource{HostPath: &corev1.HostPathVolumeSource{Path: "/proc"}}}}
	c.VolumeMounts = []corev1.VolumeMount{{Name: "host-proc", MountPath: hostProcMount, ReadOnly: true}}
	for _, d := range []struct {
		name, host, mount string
		kind              *corev1.HostPathType
		propagation       *corev1.MountPropagationMode
	}{
		{netnsVolume, DefaultNetNSDir, "", new(corev1.HostPathDirectoryOrCreate), new(corev1.MountPropagationHostToContainer)},
		{"cni-socket", "/var/run/aether", "", new(corev1.HostPathDirectoryOrCreate), nil},
		{"registry", "/var/lib/aether/registry", "", new(corev1.HostPathDirectoryOrCreate), nil},
		{"cni-bin", DefaultCNIBinDir, cniBinMount, nil, nil}, // the kubelet of Talos cannot see this directory
		// A wrong directory must fail, instead of appearing clean.
		{"cni-conf", DefaultCNIConfDir, cniConfMount, new(corev1.HostPathDirectory), nil},
	} {
		source := &corev1.HostPathVolumeSource{Path: d.host, Type: d.kind}
		pod.Volumes = append(pod.Volumes, corev1.Volume{Name: d.name, VolumeSource: corev1.VolumeSource{HostPath: source}})
		c.VolumeMounts = append(c.VolumeMounts, corev1.VolumeMount{Name: d.name, MountPath: cmp.Or(d.mount, d.host), MountPropagation: d.propagation, ReadOnly: d.propagation != nil})
	}
	f.override(&pod)
	return pod
}

// override writes the fields that are set to a cleanup pod. A repeated run can correct them this way.
func (f Fallback) override(pod *corev1.PodSpec) {
	c := &pod.Containers[0]
	c.Image, c.ImagePullPolicy = cmp.Or(f.Image, c.Image), cmp.Or(f.PullPolicy, c.ImagePullPolicy)
	for _, name := range f.PullSecrets {
		if secret := (corev1.LocalObjectReference{Name: name}); !slices.Contains(pod.ImagePullSecrets, secret) {
			pod.ImagePullSecrets = append(pod.ImagePullSecrets, secret)
		}
	}
	pod.NodeSelector = labels.Merge(pod.NodeSelector, f.NodeSelector)
	for mount, dir := range map[string]string{cniBinMount: f.CNIBinDir, cniConfMount: f.CNIConfDir} {
		if source := hostPathAt(*pod, mount); source != nil && dir != "" {
			source.Path = dir
		}
	}
	if m := netnsMount(*pod); m != nil && f.NetNSDir != "" && f.NetNSDir != m.MountPath {
		source := hostPathAt(*pod, m.MountPath)
		source.Path, m.MountPath = f.NetNSDir, f.NetNSDir
		c.Args = append(slices.DeleteFunc(c.Args, func(arg string) bool { return strings.HasPrefix(arg, netnsFlag+"=") }), netnsFlag+"="+f.NetNSDir)
	}
}

// netnsMount returns a cleanup pod's mount of the pods' network namespaces, or nil. Its path is the host's.
func netnsMount(pod corev1.PodSpec) *corev1.VolumeMount {
	mounts := pod.Containers[0].VolumeMounts
	if at := slices.IndexFunc(mounts, func(m corev1.VolumeMount) bool { return m.Name == netnsVolume }); at >= 0 {
		return &mounts[at]
	}
	return nil
}

// hostPathAt returns the host directory that a cleanup pod mounts at a path, or nil.
func hostPathAt(pod corev1.PodSpec, path string) *corev1.HostPathVolumeSource {
	for _, m := range pod.Containers[0].VolumeMounts {
		for _, v := range pod.Volumes {
			if m.MountPath == path && v.Name == m.Name {
				return v.HostPath
			}
		}
	}
	return nil
}

// flagsOf returns the flags of "aetherctl mesh remove" that describe a cleanup pod.
func flagsOf(pod corev1.PodSpec) string {
	flags := []string{"--image=" + pod.Containers[0].Image}
	for _, secret := range pod.ImagePullSecrets {
		flags = append(flags, "--image-pull-secrets="+secret.Name)
	}
	if len(pod.NodeSelector) > 0 {
		flags = append(flags, "--node-selector="+labels.Set(pod.NodeSelector).String())
	}
	if source := hostPathAt(pod, cniBinMount); source != nil {
		flags = append(flags, "--cni-bin-dir="+source.Path)
	}
	if source := hostPathAt(pod, cniConfMount); source != nil {
		flags = append(flags, "--cni-conf-dir="+source.Path)
	}
	if m := netnsMount(pod); m != nil && m.MountPath != DefaultNetNSDir {
		flags = append(flags, netnsFlag+"="+m.MountPath)
	}
	return strings.Join(flags, " ")
}
