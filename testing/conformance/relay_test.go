package conformance

import (
	"context"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// startRelay forwards the connections of other members to the peer address of one member, and returns its own address.
// While either end is isolated, no data passes. The data arrives afterwards, as TCP delivers it after a network partition.
func (c *cluster) startRelay(t *testing.T, to *member, peer string) string {
	t.Helper()
	listener, err := net.Listen("tcp", freeAddress(t))
	must(t, err)
	t.Cleanup(func() { _ = listener.Close() })
	ctx := t.Context()
	relay := func(in net.Conn) {
		defer in.Close()
		from := c.caller(in)
		if from == nil {
			return
		}
		out, err := net.Dial("tcp", peer)
		if err != nil {
			return
		}
		partitioned := func() bool { return from != to && (from.isolated.Load() || to.isolated.Load()) }
		go forward(ctx, in, out, partitioned)
		forward(ctx, out, in, partitioned)
	}
	go func() {
		for {
			in, err := listener.Accept()
			if err != nil {
				return
			}
			go relay(in)
		}
	}()
	return listener.Addr().String()
}

func forward(ctx context.Context, to, from net.Conn, partitioned func() bool) {
	defer to.Close()
	buffer := make([]byte, 32<<10)
	for {
		n, readErr := from.Read(buffer)
		for partitioned() && ctx.Err() == nil {
			time.Sleep(10 * time.Millisecond)
		}
		if _, err := to.Write(buffer[:n]); err != nil || readErr != nil {
			return
		}
	}
}

// caller returns the member that has opened a connection, or nil. It asks Linux, so it works with every peer protocol.
func (c *cluster) caller(in net.Conn) *member {
	const localColumn, remoteColumn, inodeColumn = 1, 2, 9
	port := func(address net.Addr) string { return fmt.Sprintf(":%04X", address.(*net.TCPAddr).Port) }
	local, remote := port(in.RemoteAddr()), port(in.LocalAddr())
	for _, table := range []string{"/proc/net/tcp6", "/proc/net/tcp"} {
		sockets, _ := os.ReadFile(table)
		for line := range strings.Lines(string(sockets)) {
			row := strings.Fields(line)
			if strings.HasSuffix(row[localColumn], local) && strings.HasSuffix(row[remoteColumn], remote) {
				if m := c.owner("socket:[" + row[inodeColumn] + "]"); m != nil {
					return m
				}
			}
		}
	}
	return nil
}

func (c *cluster) owner(socket string) *member {
	for _, m := range c.members {
		descriptors, _ := filepath.Glob(fmt.Sprintf("/proc/%d/fd/*", m.pid.Load()))
		for _, descriptor := range descriptors {
			if target, _ := os.Readlink(descriptor); target == socket {
				return m
			}
		}
	}
	return nil
}
