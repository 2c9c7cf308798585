package enrollment

import (
	"time"

	"golang.org/x/time/rate"
	"google.golang.org/genproto/googleapis/rpc/errdetails"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/durationpb"
	corev1 "k8s.io/api/core/v1"

	discoveryv1 "aether.io/aether/api/discovery/v1"
	"aether.io/aether/internal/identity/deny"
	"aether.io/aether/internal/identity/svid"
	"aether.io/aether/internal/model/fleet"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/workload"
)

// The rate limit of one caller. A new pod needs three requests, so the burst covers a node with 333
// pods.
const (
	requestRate  = 100 // per second
	requestBurst = 1000
	maxBuckets   = 16384
	limitedRetry = time.Second
)

// bucketKey identifies a caller. It includes the identity, so that a proxy cannot use up the limit of
// the agent on its node.
type bucketKey struct{ identity, node string }

// limit returns RESOURCE_EXHAUSTED if the caller has exceeded its rate limit.
func (s *Service) limit(caller fleet.Peer) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	key := bucketKey{caller.Identity, caller.Node}
	bucket, known := s.buckets.Get(key)
	if !known {
		bucket = rate.NewLimiter(requestRate, requestBurst)
		s.buckets.Add(key, bucket)
	}
	if bucket.(*rate.Limiter).Allow() {
		return nil
	}
	st := status.Newf(codes.ResourceExhausted, "more than %d workload requests per second", requestRate)
	if with, err := st.WithDetails(&errdetails.RetryInfo{RetryDelay: durationpb.New(limitedRetry)}); err == nil {
		st = with
	}
	return st.Err()
}

var errNotAgent = status.Error(codes.PermissionDenied, "only agents may call this method")

func (s *Service) isAgent(caller fleet.Peer) bool {
	return caller.Identity == s.agentID && caller.Node != ""
}

// isRemoving reports whether the whole mesh is being removed.
func (s *Service) isRemoving() bool {
	return s.c.Objects.Object(workload.RemovalKey(s.c.Policy.ReleaseNamespace)) != nil
}

// authorize returns the referenced pod if the caller is the agent on its node.
func (s *Service) authorize(caller fleet.Peer, ref *discoveryv1.PodRef) (*corev1.Pod, error) {
	switch {
	case !s.isAgent(caller):
		return nil, errNotAgent
	case ref.GetNamespace() == "" || ref.GetName() == "" || ref.GetUid() == "":
		return nil, status.Error(codes.InvalidArgument, "pod.namespace, pod.name and pod.uid are required")
	case !s.c.Objects.Synced():
		return nil, status.Error(codes.Unavailable, "the controller has not listed the pods yet")
	}
	pod, exists := s.c.Objects.Object(object.Key{Kind: object.Pod, Namespace: ref.GetNamespace(), Name: ref.GetName()}).(*corev1.Pod)
	switch {
	case !exists || string(pod.UID) != ref.GetUid():
		return nil, status.Error(codes.NotFound, "this controller replica knows no running pod with that name and UID")
	case pod.Spec.NodeName != caller.Node:
		return nil, status.Errorf(codes.PermissionDenied, "pod %s/%s is not on node %s", pod.Namespace, pod.Name, caller.Node)
	}
	return pod, nil
}

// checkBelongs returns FAILED_PRECONDITION unless a pod belongs in the mesh. The release namespace is
// never managed, so this also protects the ServiceAccounts of Aether's own components.
func (s *Service) checkBelongs(pod *corev1.Pod) error {
	var labels map[string]string
	if namespace := s.c.Objects.Object(object.Key{Kind: object.Namespace, Name: pod.Namespace}); namespace != nil {
		labels = namespace.GetLabels()
	}
	policy := s.c.Policy
	policy.Removing = s.isRemoving()
	if why := policy.ExcludePod(pod, labels); why != "" {
		return status.Errorf(codes.FailedPrecondition, "pod %s/%s does not belong in the mesh: %s", pod.Namespace, pod.Name, why)
	}
	return nil
}

// identityOf returns a pod's mesh identity, or an error if the pod may not have one.
func (s *Service) identityOf(pod *corev1.Pod) (svid.ID, error) {
	if err := s.checkBelongs(pod); err != nil {
		return svid.ID{}, err
	}
	account := mesh.ServiceAccount(pod)
	if s.c.Gateways.HasAccount(pod.Namespace, account) {
		return svid.ID{}, status.Errorf(codes.PermissionDenied,
			"pod %s/%s uses ServiceAccount %s, which belongs to a dedicated Gateway; give the pod another ServiceAccount", pod.Namespace, pod.Name, account)
	}
	id, err := svid.ForServiceAccount(s.c.TrustDomain, pod.Namespace, account)
	if err != nil { // not expected: the API server validates both names
		return svid.ID{}, status.Error(codes.Internal, err.Error())
	}
	if target, denied := s.c.Denials().Match(deny.Client{Identity: id.String(), PodUID: string(pod.UID)}); denied && !s.c.SPIRE {
		return svid.ID{}, status.Errorf(codes.PermissionDenied,
			`pod %s/%s may not have an SVID: %s is on the denial list; see "aetherctl identity list"`, pod.Namespace, pod.Name, target)
	}
	return id, nil
}
