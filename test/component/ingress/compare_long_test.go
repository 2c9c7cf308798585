//go:build component && long

package ingress_test

import "testing"

func TestLongSameAsNginx(t *testing.T) { compareWithNginx(t, 120) }
