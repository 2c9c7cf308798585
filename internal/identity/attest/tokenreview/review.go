// Package tokenreview authenticates Kubernetes ServiceAccount tokens with the TokenReview API and
// checks the pod that each token is bound to. It does not perform authorization.
package tokenreview

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/singleflight"
	authenticationv1 "k8s.io/api/authentication/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	authenticationclient "k8s.io/client-go/kubernetes/typed/authentication/v1"
	coreclient "k8s.io/client-go/kubernetes/typed/core/v1"
	"k8s.io/client-go/rest"

	"aether.io/aether/internal/identity/svid"
)

// Audience is the audience that tokens must be issued for.
const Audience = svid.Audience

const (
	callTimeout = 5 * time.Second
	cacheTTL    = 30 * time.Second // how long a result is cached
	maxCached   = 4096             // maximum cached results; the oldest are evicted first
)

// TokenReview user fields for a pod-bound ServiceAccount token.
const (
	usernamePrefix = "system:serviceaccount:"
	extraPodName   = "authentication.kubernetes.io/pod-name"
	extraPodUID    = "authentication.kubernetes.io/pod-uid"
)

// Config configures a Reviewer.
type Config struct {
	Client *rest.Config     // required; needs RBAC permissions to create tokenreviews and get pods
	Now    func() time.Time // default time.Now
}

// Reviewer authenticates tokens with the TokenReview API. It is safe for concurrent use.
type Reviewer struct {
	reviews authenticationclient.TokenReviewInterface
	pods    coreclient.PodsGetter
	now     func() time.Time
	running singleflight.Group // deduplicates concurrent reviews by token hash

	mu     sync.Mutex // guards the fields below
	cache  map[[sha256.Size]byte]result
	oldest [][sha256.Size]byte // cache keys in insertion order
}

// result is a cached acceptance or rejection of a token. Transient errors are not cached.
type result struct {
	workload svid.Workload
	err      error // a *svid.TokenError, or nil
	until    time.Time
}

// New validates c and returns a Reviewer. It does not contact the API server.
func New(c Config) (*Reviewer, error) {
	if c.Client == nil {
		return nil, errors.New("token reviewer: a Kubernetes client configuration is required")
	}
	if c.Now == nil {
		c.Now = time.Now
	}
	one := rest.CopyConfig(c.Client)
	one.Timeout = callTimeout
	one.QPS = -1 // the bootstrap server limits the rate and the concurrency of reviews
	reviews, err := authenticationclient.NewForConfig(one)
	if err != nil {
		return nil, fmt.Errorf("create TokenReview client: %w", err)
	}
	pods, err := coreclient.NewForConfig(one)
	if err != nil {
		return nil, fmt.Errorf("create Pod client: %w", err)
	}
	return &Reviewer{reviews: reviews.TokenReviews(), pods: pods, now: c.Now, cache: map[[sha256.Size]byte]result{}}, nil
}

// Attest returns the token's workload. The token must be bound to a pod that exists, uses the token's
// ServiceAccount and has not terminated; otherwise Attest returns a [*svid.TokenError]. Any other
// error means that the token could not be checked. Results are cached for up to 30 seconds.
func (r *Reviewer) Attest(ctx context.Context, token svid.Token) (svid.Workload, error) {
	if token.IsZero() { // the API server would treat this as a bad request, not as an invalid token
		return svid.Workload{}, &svid.TokenError{Cause: svid.ErrMalformedToken, Detail: "the token is empty"}
	}
	hash := token.Hash()
	if a, known := r.cached(hash); known {
		return a.workload, a.err
	}
	// The review is shared between callers, so one caller's cancellation must not abort it.
	call := r.running.DoChan(string(hash[:]), func() (any, error) {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 2*callTimeout)
		defer cancel()
		workload, err := r.review(ctx, token)
		if err == nil || errors.Is(err, svid.ErrUnauthenticated) {
			r.store(hash, result{workload: workload, err: err, until: r.now().Add(cacheTTL)})
		}
		return workload, err
	})
	select {
	case <-ctx.Done():
		return svid.Workload{}, ctx.Err()
	case done := <-call:
		workload, _ := done.Val.(svid.Workload)
		return workload, done.Err
	}
}

// review creates a TokenReview and checks the bound pod.
func (r *Reviewer) review(ctx context.Context, token svid.Token) (svid.Workload, error) {
	out, err := r.reviews.Create(ctx, &authenticationv1.TokenReview{
		Spec: authenticationv1.TokenReviewSpec{Token: token.Reveal(), Audiences: []string{Audience}},
	}, metav1.CreateOptions{})
	if err != nil {
		return svid.Workload{}, fmt.Errorf("review token: %w", err)
	}
	// The audience is also absent if the authenticator ignores audiences.
	if !out.Status.Authenticated || !slices.Contains(out.Status.Audiences, Audience) {
		return svid.Workload{}, diagnose(token, out.Status.Error, r.now())
	}
	workload, err := boundWorkload(out.Status.User)
	if err != nil {
		return svid.Workload{}, err
	}
	pod, err := r.pods.Pods(workload.Namespace).Get(ctx, workload.Pod.Name, metav1.GetOptions{})
	switch {
	case apierrors.IsNotFound(err):
		return svid.Workload{}, rejected(workload, svid.ErrPodGone, "the token's pod does not exist")
	case err != nil:
		return svid.Workload{}, fmt.Errorf("get pod %s/%s: %w", workload.Namespace, workload.Pod.Name, err)
	}
	workload.Pod.Node = pod.Spec.NodeName
	return workload, checkPod(pod, workload)
}

// parseUsername returns the ServiceAccount of a Kubernetes user name, or false if the user is not a valid
// ServiceAccount.
func parseUsername(username string) (svid.Workload, bool) {
	account, is := strings.CutPrefix(username, usernamePrefix)
	namespace, name, _ := strings.Cut(account, ":")
	if !is || svid.CheckAccount(namespace, name) != nil {
		return svid.Workload{}, false
	}
	return svid.Workload{Namespace: namespace, ServiceAccount: name}, true
}

// boundWorkload returns the workload of an authenticated user. It rejects anything other than a
// pod-bound ServiceAccount token.
func boundWorkload(user authenticationv1.UserInfo) (svid.Workload, error) {
	workload, ok := parseUsername(user.Username)
	if !ok {
		return svid.Workload{}, rejected(workload, svid.ErrUnboundToken, fmt.Sprintf("user %+.*q is not a ServiceAccount", maxNameChars, user.Username))
	}
	name, uid := user.Extra[extraPodName], user.Extra[extraPodUID]
	if len(name) != 1 || len(uid) != 1 {
		return svid.Workload{}, rejected(workload, svid.ErrUnboundToken, "the token is not bound to a pod")
	}
	pod := svid.Pod{Name: name[0], UID: uid[0]}
	if err := pod.Validate(); err != nil {
		return svid.Workload{}, rejected(workload, svid.ErrUnboundToken, "the token names an invalid pod: "+err.Error())
	}
	workload.Pod = pod
	return workload, nil
}

// checkPod verifies that pod is the one the token is bound to and has not terminated.
func checkPod(pod *corev1.Pod, workload svid.Workload) error {
	switch {
	case string(pod.UID) != workload.Pod.UID:
		return rejected(workload, svid.ErrPodGone, "the token's pod was replaced by a pod with a different UID")
	case pod.Spec.ServiceAccountName != workload.ServiceAccount:
		return rejected(workload, nil, "the token's pod uses ServiceAccount "+pod.Spec.ServiceAccountName)
	case pod.Status.Phase == corev1.PodSucceeded || pod.Status.Phase == corev1.PodFailed:
		return rejected(workload, svid.ErrPodGone, "the token's pod has terminated with phase "+string(pod.Status.Phase))
	}
	if err := workload.Pod.Validate(); err != nil {
		return rejected(workload, nil, "invalid bound pod: "+err.Error())
	}
	return nil
}

// rejected returns the error for a token that the API server has authenticated.
func rejected(w svid.Workload, cause error, detail string) error {
	return &svid.TokenError{Cause: cause, Detail: detail, Workload: w, Verified: true}
}

func (r *Reviewer) cached(hash [sha256.Size]byte) (result, bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	a, known := r.cache[hash]
	return a, known && r.now().Before(a.until)
}

func (r *Reviewer) store(hash [sha256.Size]byte, a result) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if _, again := r.cache[hash]; !again {
		r.oldest = append(r.oldest, hash)
	}
	r.cache[hash] = a
	for len(r.oldest) > maxCached || len(r.oldest) > 0 && !r.now().Before(r.cache[r.oldest[0]].until) {
		delete(r.cache, r.oldest[0])
		r.oldest = r.oldest[1:]
	}
}
