package cluster

import (
	"errors"
	"io/fs"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestOnlyMissingPackagesAreInstalled(t *testing.T) {
	nothing := func(string) (fs.FileInfo, error) { return nil, fs.ErrNotExist }
	all, err := missing(Default, nothing)
	if err != nil || len(all) != len(packages) || !slices.IsSorted(all) {
		t.Errorf("on an empty machine %v, %v", all, err)
	}
	without := func(file string) (fs.FileInfo, error) {
		if packages[file] == "runc" || packages[file] == "containerd" {
			return nil, fs.ErrNotExist
		}
		return nil, nil
	}
	names, err := missing(Default, without)
	if diff := cmp.Diff([]string{"containerd", "runc"}, names); diff != "" || err != nil {
		t.Errorf("%v\n%s", err, diff)
	}
	want := [][]string{
		{"-o", "DPkg::Lock::Timeout=300", "-qq", "update"},
		{"-o", "DPkg::Lock::Timeout=300", "-qq", "install", "-y", "--no-install-recommends", "containerd", "runc"},
	}
	if diff := cmp.Diff(want, aptGet(names)); diff != "" {
		t.Error(diff)
	}
	broken := errors.New("disk failure")
	if _, err := missing(Default, func(string) (fs.FileInfo, error) { return nil, broken }); !errors.Is(err, broken) {
		t.Errorf("a disk that can't be read gives %v", err)
	}
}
