package netns

import (
	"net/netip"
	"os"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"aether.io/aether/test/framework/must"
)

// Distant returns an IPv4 address at which the test process reaches its own listeners with a round-trip time, until
// the test ends. It works on kernels without netem: a TUN device returns each packet with its addresses swapped.
func Distant(t testing.TB, roundTrip time.Duration) netip.Addr {
	t.Helper()
	const link, mtu, inFlight = "distant", 1500, 1 << 14
	fd, err := unix.Open("/dev/net/tun", unix.O_RDWR|unix.O_NONBLOCK|unix.O_CLOEXEC, 0)
	must.NoError(t, err)
	settings := must.OrPanic(unix.NewIfreq(link))
	settings.SetUint16(unix.IFF_TUN | unix.IFF_NO_PI)
	must.NoError(t, unix.IoctlIfreq(fd, unix.TUNSETIFF, settings))
	device := os.NewFile(uintptr(fd), link)
	t.Cleanup(func() { _ = device.Close() })
	must.NoError(t, setQueueLength(link, inFlight))
	local := netip.AddrFrom4([4]byte{198, 19, 0, 1})
	must.NoError(t, addAddress(link, local))
	must.NoError(t, setUpLink(link, ""))

	type packet struct {
		data []byte
		due  time.Time
	}
	wire := make(chan packet, inFlight)
	go func() { // ends when the device is closed
		defer close(wire)
		for {
			data := make([]byte, mtu)
			n, err := device.Read(data)
			if err != nil {
				return
			}
			wire <- packet{data[:n], time.Now().Add(roundTrip / 2)}
		}
	}()
	go func() {
		for p := range wire {
			<-time.After(time.Until(p.due))
			source, destination := (*[4]byte)(p.data[12:]), (*[4]byte)(p.data[16:])
			*source, *destination = *destination, *source // the checksums stay valid
			_, _ = device.Write(p.data)
		}
	}()
	return local.Next()
}

func setQueueLength(link string, packets uint32) error {
	fd, err := unix.Socket(unix.AF_INET, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return err
	}
	defer func() { _ = unix.Close(fd) }()
	settings := must.OrPanic(unix.NewIfreq(link))
	settings.SetUint32(packets)
	return unix.IoctlIfreq(fd, unix.SIOCSIFTXQLEN, settings)
}
