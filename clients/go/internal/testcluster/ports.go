//go:build unix

package testcluster

import (
	"fmt"
	"net"
	"os"
	"strconv"
	"sync"
)

// PortVariable has the first of the 1,000 ports that tests use, 24000 by default. The system gives ports
// from 32768 on to outgoing connections, so these are below.
const PortVariable = "CONCORD_TEST_PORT"

const (
	defaultPort = 24000
	blockSize   = 50
	blocks      = 20
)

// ports has the ports of this process: a block that no other test process uses. Each port is given out once,
// so a member that is down keeps its own.
var ports struct {
	sync.Mutex
	guard net.Listener // on the first port of the block, until this process ends
	next  int
	end   int
}

// FreeAddresses returns addresses at which nothing listens.
func FreeAddresses(n int) ([]string, error) {
	free, err := freePorts(n)
	var addresses []string
	for _, port := range free {
		addresses = append(addresses, address(port))
	}
	return addresses, err
}

func address(port int) string { return net.JoinHostPort("127.0.0.1", strconv.Itoa(port)) }

// freePorts returns ports that nothing else in these tests has used or will use.
func freePorts(n int) ([]int, error) {
	ports.Lock()
	defer ports.Unlock()
	if err := claimBlock(); err != nil {
		return nil, err
	}
	var free []int
	for ; len(free) < n && ports.next < ports.end; ports.next++ {
		// A server of an earlier run may be left.
		if listener, err := net.Listen("tcp", address(ports.next)); err == nil {
			_ = listener.Close()
			free = append(free, ports.next)
		}
	}
	if len(free) < n {
		return nil, fmt.Errorf("the tests need more than the %d ports before %d", blockSize, ports.end)
	}
	return free, nil
}

// claimBlock chooses the ports of this process at its first call.
func claimBlock() error {
	if ports.guard != nil {
		return nil
	}
	first := defaultPort
	if text := os.Getenv(PortVariable); text != "" {
		var err error
		if first, err = strconv.Atoi(text); err != nil || first < 1 || first > 65536-blocks*blockSize {
			return fmt.Errorf("%s=%s is no port with %d others after it", PortVariable, text, blocks*blockSize-1)
		}
	}
	for block := range blocks {
		port := first + block*blockSize
		if guard, err := net.Listen("tcp", address(port)); err == nil {
			ports.guard, ports.next, ports.end = guard, port+1, port+blockSize
			return nil
		}
	}
	return fmt.Errorf("all ports from %d to %d are in use: end other test runs, or set %s",
		first, first+blocks*blockSize-1, PortVariable)
}
