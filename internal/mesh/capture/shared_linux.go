package capture

import (
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/cilium/ebpf"
	"github.com/cilium/ebpf/asm"
	"github.com/google/nftables"
	"github.com/google/nftables/expr"
	"github.com/google/nftables/xt"
	"golang.org/x/sys/unix"

	"aether.io/aether/internal/mesh/netns"
)

// A key of the map is a prefix length, which is always the maximum, the set's ID and the element. The map is a
// trie, because a hash table would allocate its buckets for the largest possible size.
const (
	setOffset     = 4
	elementOffset = 8
	mapKeySize    = elementOffset + len(key{})
	mapKeyBits    = 8 * (mapKeySize - setOffset)
	maxShared     = 1 << 24

	maxExtensionHeaders = 6 // as many as a socket can add
)

// lookup describes the elements of a shared set.
type lookup struct{ ipv6, address, port bool }

func lookups() map[setID]lookup {
	service4, service6 := lookup{address: true, port: true}, lookup{ipv6: true, address: true, port: true}
	return map[setID]lookup{
		setRefused4: service4, setHTTP4: service4, setObserved4: service4, setTCP4: service4, setBalancers4: service4,
		setRefused6: service6, setHTTP6: service6, setObserved6: service6, setTCP6: service6, setBalancers6: service6,
		setPods4: {address: true}, setNodes4: {address: true}, setNodePorts4: {port: true},
		setPods6: {ipv6: true, address: true}, setNodes6: {ipv6: true, address: true}, setNodePorts6: {ipv6: true, port: true},
		setClusterPods4: {address: true}, setClusterPods6: {ipv6: true, address: true},
		setCluster4: {address: true}, setCluster6: {ipv6: true, address: true},
	}
}

// sharedMap is the map, and for each set a program that looks up a packet's destination in it.
type sharedMap struct {
	elements *ebpf.Map
	programs map[setID]*ebpf.Program
}

func newSharedMap() (*sharedMap, error) {
	// Before Linux 5.11, the largest size of a map counts against this limit. NewMap reports if it stays too low.
	_ = unix.Setrlimit(unix.RLIMIT_MEMLOCK, &unix.Rlimit{Cur: unix.RLIM_INFINITY, Max: unix.RLIM_INFINITY})
	elements, err := ebpf.NewMap(&ebpf.MapSpec{
		Name: "aether_capture", Type: ebpf.LPMTrie, KeySize: uint32(mapKeySize), ValueSize: 1, MaxEntries: maxShared, Flags: unix.BPF_F_NO_PREALLOC,
	})
	if err != nil {
		return nil, err
	}
	m := &sharedMap{elements: elements, programs: map[setID]*ebpf.Program{}}
	for id, l := range lookups() {
		program, err := ebpf.NewProgram(&ebpf.ProgramSpec{
			Name: "aether_capture", Type: ebpf.SocketFilter, License: "Apache-2.0", Instructions: l.instructions(id, elements.FD()),
		})
		if err != nil {
			return nil, errors.Join(err, m.close())
		}
		m.programs[id] = program
	}
	if err := netns.WithScratch(m.loadMatch); err != nil {
		return nil, errors.Join(fmt.Errorf("load the kernel modules nft_compat and xt_bpf: %w", err), m.close())
	}
	return m, nil
}

// loadMatch makes the kernel load xt_bpf, by using the match in an ip table. A rule in an inet table cannot do that:
// the kernel requests the module by an alias with the family's prefix, as in ipt_bpf, and inet has no prefix.
func (m *sharedMap) loadMatch(scratch netns.Namespace) error {
	c, err := dial(scratch)
	if err != nil {
		return err
	}
	t := c.nft.AddTable(&nftables.Table{Family: nftables.TableFamilyIPv4, Name: "aether"})
	ch := c.nft.AddChain(&nftables.Chain{Table: t, Name: "load"})
	c.nft.AddRule(&nftables.Rule{Table: t, Chain: ch, Exprs: m.match(setPods4)})
	err = c.withDeadline((*conn).commit)
	return errors.Join(err, c.close())
}

func (m *sharedMap) set(e element, present bool) error {
	k := append(append(native32(uint32(mapKeyBits)), native32(uint32(e.set))...), e.key[:]...)
	if present {
		return m.elements.Put(k, []byte{1})
	}
	if err := m.elements.Delete(k); !errors.Is(err, ebpf.ErrKeyNotExist) {
		return err
	}
	return nil
}

func (m *sharedMap) close() error {
	errs := []error{m.elements.Close()}
	for _, p := range m.programs {
		errs = append(errs, p.Close())
	}
	return errors.Join(errs...)
}

// match returns the expression that runs a set's program. Without sets, the rule can be compared but not written.
func (s *Shared) match(id setID) []expr.Any {
	if s == nil {
		return nil
	}
	return s.kernel.match(id)
}

func (m *sharedMap) match(id setID) []expr.Any {
	const infoSize, modeFD = 528, 2 // the size of struct xt_bpf_info_v1, and its mode for a file descriptor
	info := make(xt.Unknown, infoSize)
	binary.NativeEndian.PutUint16(info, modeFD)
	binary.NativeEndian.PutUint32(info[4:], uint32(m.programs[id].FD()))
	return []expr.Any{&expr.Match{Name: "bpf", Rev: 1, Info: &info}}
}

// instructions returns a program that matches the TCP packets whose destination is in a set. It keeps the
// packet in R6 and an offset into the packet in R7, and builds the key on the stack.
func (l lookup) instructions(id setID, mapFD int) asm.Instructions {
	const keyAt = -32
	program := asm.Instructions{
		asm.Mov.Reg(asm.R6, asm.R1),
		asm.StoreImm(asm.RFP, keyAt, int64(mapKeyBits), asm.Word),
		asm.StoreImm(asm.RFP, keyAt+setOffset, int64(id), asm.Word),
	}
	for i := elementOffset; i < mapKeySize; i += 4 {
		program = append(program, asm.StoreImm(asm.RFP, int16(keyAt+i), 0, asm.Word))
	}
	next := int32(keyAt + elementOffset)
	appendToKey := func(length int32) {
		program = append(program,
			asm.Mov.Reg(asm.R1, asm.R6), asm.Mov.Reg(asm.R2, asm.R7), asm.Mov.Reg(asm.R3, asm.RFP), asm.Add.Imm(asm.R3, next), asm.Mov.Imm(asm.R4, length),
			asm.FnSkbLoadBytes.Call(), asm.JNE.Imm(asm.R0, 0, "miss"),
		)
		next += length
	}
	if l.address {
		offset, length := int32(16), int32(4)
		if l.ipv6 {
			offset, length = 24, 16
		}
		program = append(program, asm.Mov.Imm(asm.R7, offset))
		appendToKey(length)
	}
	if l.port {
		program = append(append(program, l.findTCP()...), asm.Add.Imm(asm.R7, 2).WithSymbol("tcp"))
		appendToKey(2)
	}
	return append(program,
		asm.LoadMapPtr(asm.R1, mapFD), asm.Mov.Reg(asm.R2, asm.RFP), asm.Add.Imm(asm.R2, keyAt),
		asm.FnMapLookupElem.Call(), asm.JEq.Imm(asm.R0, 0, "miss"),
		asm.Mov.Imm(asm.R0, 1), asm.Return(),
		asm.Mov.Imm(asm.R0, 0).WithSymbol("miss"), asm.Return(),
	)
}

// findTCP sets R7 to the offset of the TCP header.
func (l lookup) findTCP() asm.Instructions {
	if !l.ipv6 {
		return asm.Instructions{asm.LoadAbs(0, asm.Byte), asm.And.Imm(asm.R0, 0x0f), asm.LSh.Imm(asm.R0, 2), asm.Mov.Reg(asm.R7, asm.R0)}
	}
	program := asm.Instructions{asm.Mov.Imm(asm.R7, 40), asm.LoadAbs(6, asm.Byte)} // R0 is the type of the header at R7
	for range maxExtensionHeaders {
		program = append(program,
			asm.JEq.Imm(asm.R0, unix.IPPROTO_TCP, "tcp"),
			asm.LoadInd(asm.R0, asm.R7, 1, asm.Byte), asm.Add.Imm(asm.R0, 1), asm.LSh.Imm(asm.R0, 3), asm.Mov.Reg(asm.R8, asm.R0),
			asm.LoadInd(asm.R0, asm.R7, 0, asm.Byte), asm.Add.Reg(asm.R7, asm.R8),
		)
	}
	return append(program, asm.JNE.Imm(asm.R0, unix.IPPROTO_TCP, "miss"))
}
