//go:build component && long

package xds

import (
	"fmt"
	"testing"
	"time"
)

func TestLongLatencyWithThreeThousandScopes(t *testing.T) {
	r := newFixture(t)
	r.listener("l", r.port)
	for i := range 50 {
		r.service(i, r.back)
	}
	for i := range 3000 {
		r.scope(fmt.Sprintf("s%d.test", i), fmt.Sprintf("ns/svc%d/80", i%50))
	}
	start := time.Now()
	r.clean(r.apply(true))
	t.Logf("3,050 scopes: %v", time.Since(start))
	var sum, most, live, liveMost time.Duration
	const n = 40
	for i := range n {
		h := fmt.Sprintf("n%d.test", i)
		r.scope(h, "ns/svc1/80")
		var firstOK time.Time
		polled := make(chan error, 1)
		go func() {
			err := r.awaitRoute(h)
			firstOK = time.Now()
			polled <- err
		}()
		d, start := r.timed()
		if err := <-polled; err != nil {
			t.Fatal(err)
		}
		v := firstOK.Sub(start)
		sum, most, live, liveMost = sum+d, max(most, d), live+v, max(liveMost, v)
	}
	t.Logf("one more scope: answered after mean %v, max %v; first 200 after mean %v, max %v", sum/n, most, live/n, liveMost)
	sum, most = 0, 0
	for i := range n {
		r.service(5000+i, r.back)
		d, _ := r.timed()
		sum, most = sum+d, max(most, d)
	}
	t.Logf("one more cluster with endpoints and scope: answered after mean %v, max %v", sum/n, most)
}
