//go:build component && long

package reference_test

import "testing"

func TestLongDifferentialAgainstEnvoy(t *testing.T) { compareWithEnvoy(t, 300) }
