package pressure

import (
	"syscall"
	"testing"

	"aether.io/aether/test/framework/must"
)

func TestTheKernelCountsMemoryThatWasFreedAgain(t *testing.T) {
	const size = 16 * mib
	n := newNode()
	defer n.close()
	before := n.allocated()
	memory := must.Get(syscall.Mmap(-1, 0, size, syscall.PROT_WRITE, syscall.MAP_PRIVATE|syscall.MAP_ANON|syscall.MAP_POPULATE))(t)
	must.NoError(t, syscall.Munmap(memory))
	if growth := n.allocated() - before; growth < size {
		t.Errorf("the counter grew by %d bytes, want at least %d", growth, size)
	}
}
