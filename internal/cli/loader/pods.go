package loader

import (
	"cmp"
	"encoding/json"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"aether.io/aether/internal/diagnose/analyze"
	"aether.io/aether/internal/model/object"
)

// podOwner has the fields in which Pods, CronJobs and the other workload kinds describe their pods.
type podOwner struct {
	Kind     object.Kind       `json:"kind"`
	Metadata metav1.ObjectMeta `json:"metadata"`
	Status   json.RawMessage   `json:"status"`
	Spec     struct {
		corev1.PodSpec
		Template    corev1.PodTemplateSpec `json:"template"`
		JobTemplate struct {
			Spec struct {
				Template corev1.PodTemplateSpec `json:"template"`
			} `json:"spec"`
		} `json:"jobTemplate"`
	} `json:"spec"`
}

// readPods returns the pods that an object of an unsupported kind describes, and their reserved ports. Either may be nil.
func readPods(raw []byte) (*analyze.Workload, *analyze.Pods) {
	var o podOwner
	if json.Unmarshal(raw, &o) != nil { // other kinds may use the same field names
		return nil, nil
	}
	path, template := "spec.template.spec", o.Spec.Template
	if o.Kind == object.Pod {
		path, template = "spec", corev1.PodTemplateSpec{ObjectMeta: o.Metadata, Spec: o.Spec.PodSpec}
	} else if job := o.Spec.JobTemplate.Spec.Template; len(job.Spec.Containers) > 0 {
		path, template = "spec.jobTemplate.spec.template.spec", job
	}
	owner := object.Key{Kind: o.Kind, Namespace: cmp.Or(o.Metadata.Namespace, metav1.NamespaceDefault), Name: o.Metadata.Name}
	pod := &corev1.Pod{ObjectMeta: template.ObjectMeta, Spec: template.Spec}
	if len(pod.Spec.Containers)+len(pod.Spec.InitContainers) == 0 {
		return nil, nil
	}
	pod.Namespace, pod.Name = owner.Namespace, owner.Name
	if o.Kind == object.Pod {
		_ = json.Unmarshal(o.Status, &pod.Status) // only the output of kubectl has a status
	}
	return &analyze.Workload{Owner: owner, Pod: pod}, analyze.ReadPods(owner, path, pod)
}
