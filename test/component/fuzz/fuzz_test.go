package fuzz_test

import (
	"encoding/binary"
	"flag"
	"slices"
	"testing"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/test/framework/admit"
)

var (
	firstSeed = flag.Uint64("seed", 1, "seed of the first set of objects")
	sets      = flag.Int("sets", 30, "number of object sets to generate, with consecutive seeds")
)

func seeded(seed uint64) []byte { return binary.BigEndian.AppendUint64(nil, seed) }

// FuzzObjects checks that admitted objects compile to valid Envoy resources and status conditions,
// regardless of their order.
func FuzzObjects(f *testing.F) {
	server, err := admit.New()
	if err != nil {
		f.Fatal(err)
	}
	all := loadSchemas(f)
	for seed := range uint64(2) {
		f.Add(seeded(seed))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		objects := newGenerator(t, server, all).set(data)
		if err := check(all, objects); err != nil {
			t.Errorf("%v\n%s", err, describe(reduce(objects, func(o []object.Object) bool { return check(all, o) != nil })))
		}
	})
}

// This runs the checks of FuzzObjects on fixed seeds in every test run.
func TestAdmittedObjectsCompile(t *testing.T) {
	server, err := admit.New()
	if err != nil {
		t.Fatal(err)
	}
	all := loadSchemas(t)
	kinds := map[object.Kind]int{}
	for i := range *sets {
		seed := *firstSeed + uint64(i)
		objects := newGenerator(t, server, all).set(seeded(seed))
		for _, o := range objects {
			kinds[admit.Key(o).Kind]++
		}
		if err := check(all, objects); err != nil {
			t.Fatalf("seed %d: %v\n%s", seed, err, describe(reduce(objects, func(o []object.Object) bool { return check(all, o) != nil })))
		}
	}
	// Guard against a generator that produces too few valid objects to find anything.
	for _, k := range []object.Kind{object.Gateway, object.HTTPRoute, "GRPCRoute", object.AuthPolicy} {
		if kinds[k] < *sets/2 {
			t.Errorf("%d sets contain only %d objects of kind %s: %v", *sets, kinds[k], k, kinds)
		}
	}
	t.Logf("%v", kinds)
}

// reduce removes the objects that are not needed to reproduce a failure.
func reduce(objects []object.Object, found func([]object.Object) bool) []object.Object {
	for i := range slices.Backward(objects) {
		less := append(append([]object.Object{}, objects[:i]...), objects[i+1:]...)
		if found(less) {
			objects = less
		}
	}
	return objects
}
