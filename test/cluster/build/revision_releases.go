package build

// Release is a released version. This tree must keep its public names and open its stored state.
type Release struct{ Version, Commit string }

// Releases returns all releases, oldest first. After adding one, run "make compat-test RECORD=1".
func Releases() []Release {
	return []Release{
		{"0.1.0", "22fb0a7140f7c104fabc56fa144ad983b4342b4a"},
		{"0.2.0", "5b0885e8570c2b068bb75113e4229c29c8ea784d"},
		{"0.3.0", "13235f9120fa6f35eb5fa107cf85cac1f49b7285"},
		{"0.4.0", "112c92db35d190216a9bea11daa1874c36f4f986"},
	}
}

// FirstRelease returns the oldest release. It has no mesh and no policies.
func FirstRelease() Release { return Releases()[0] }

// FirstMeshRelease returns 0.2.0. It has the mesh and policies, but no auth service, mesh quota, Ingresses or EgressPolicies.
func FirstMeshRelease() Release { return Releases()[1] }

// FirstIngressRelease returns 0.3.0. It has Ingresses, logins and EgressPolicies, but no firewall, API keys or shared rate limits.
func FirstIngressRelease() Release { return Releases()[2] }

// EarlierReleases returns all releases but the newest. Only long tests may need their binaries.
func EarlierReleases() []Release {
	all := Releases()
	return all[:len(all)-1]
}

// LatestRelease returns the newest release.
func LatestRelease() Release {
	all := Releases()
	return all[len(all)-1]
}
