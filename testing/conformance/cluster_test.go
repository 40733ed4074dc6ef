package conformance

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc/grpclog"
)

// patience limits each wait for a cluster. It is far above the usual times, so that a busy machine fails no test.
const patience = 5 * time.Minute

func init() {
	// gRPC would log each connection to a killed member.
	grpclog.SetLoggerV2(grpclog.NewLoggerV2(io.Discard, io.Discard, io.Discard))
}

// cluster is a running cluster of ConcordKV, or of another program with etcd's flags.
type cluster struct {
	members []*member
	client  *clientv3.Client
}

// member is a server process. The other members reach it only through a relay, which can partition the cluster.
type member struct {
	name     string
	endpoint string
	command  []string
	log      string
	process  *exec.Cmd
	pid      atomic.Int64
	isolated atomic.Bool
}

// startCluster starts an empty cluster that ends with the test, and waits for its leader.
func startCluster(t *testing.T, size int, flags ...string) *cluster {
	t.Helper()
	program := cmp.Or(os.Getenv("CONCORD_TEST_SERVER"), "../../bin/etcd")
	dir := t.TempDir()
	c := &cluster{}
	var founders []string
	for i := range size {
		c.members = append(c.members, &member{name: fmt.Sprintf("n%d", i+1)})
	}
	for _, m := range c.members {
		m.endpoint = "http://" + freeAddress(t)
		m.log = filepath.Join(dir, m.name+".log")
		peer := freeAddress(t)
		relay := "http://" + c.startRelay(t, m, peer)
		founders = append(founders, m.name+"="+relay)
		m.command = append([]string{
			program, "--name=" + m.name, "--data-dir=" + filepath.Join(dir, m.name),
			"--listen-client-urls=" + m.endpoint, "--advertise-client-urls=" + m.endpoint,
			"--listen-peer-urls=http://" + peer, "--initial-advertise-peer-urls=" + relay,
		}, flags...)
	}
	t.Cleanup(func() { c.stop(t) })
	for _, m := range c.members {
		m.command = append(m.command, "--initial-cluster="+strings.Join(founders, ","))
		m.start(t)
	}
	c.client = connect(t, c.endpoints()...)
	c.leader(t)
	return c
}

func connect(t *testing.T, endpoints ...string) *clientv3.Client {
	t.Helper()
	client, err := clientv3.New(clientv3.Config{Endpoints: endpoints, Logger: zap.NewNop()})
	must(t, err)
	t.Cleanup(func() { _ = client.Close() })
	return client
}

func (c *cluster) endpoints() (endpoints []string) {
	for _, m := range c.members {
		endpoints = append(endpoints, m.endpoint)
	}
	return endpoints
}

func (c *cluster) status(m *member) (*clientv3.StatusResponse, error) {
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	return c.client.Status(ctx, m.endpoint)
}

// leader waits until all members name the same leader, and returns it.
func (c *cluster) leader(t *testing.T) (leader *member) {
	t.Helper()
	await(t, "a leader that all members know", func() bool {
		leader = nil
		named := map[uint64]bool{}
		for _, m := range c.members {
			status, err := c.status(m)
			if err != nil {
				return false
			}
			named[status.Leader] = true
			if status.Leader == status.Header.MemberId {
				leader = m
			}
		}
		return leader != nil && len(named) == 1
	})
	return leader
}

func (c *cluster) stop(t *testing.T) {
	for _, m := range c.members {
		m.kill()
		if t.Failed() {
			log, _ := os.ReadFile(m.log)
			t.Logf("end of the log of %s:\n%s", m.name, log[max(0, len(log)-3000):])
		}
	}
}

// start runs the member, with its former data if there are any.
func (m *member) start(t *testing.T) {
	t.Helper()
	log, err := os.OpenFile(m.log, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	must(t, err)
	defer log.Close()
	process := exec.Command(m.command[0], m.command[1:]...)
	process.Stdout, process.Stderr = log, log
	// A panic or a timeout of the tests runs no cleanup.
	process.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	must(t, process.Start())
	m.process = process
	m.pid.Store(int64(process.Process.Pid))
}

func (m *member) kill() {
	if m.process != nil {
		_ = m.process.Process.Kill()
		_ = m.process.Wait()
		m.process = nil
	}
}

var portsTried int

// freeAddress returns a loopback address with one of the 1,000 ports from CONCORD_TEST_PORT on.
func freeAddress(t *testing.T) string {
	t.Helper()
	const ports = 1000
	first, err := strconv.Atoi(cmp.Or(os.Getenv("CONCORD_TEST_PORT"), "24000"))
	must(t, err)
	for range ports {
		address := fmt.Sprintf("127.0.0.1:%d", first+portsTried%ports)
		portsTried++
		if listener, err := net.Listen("tcp", address); err == nil {
			must(t, listener.Close())
			return address
		}
	}
	t.Fatalf("the %d ports from %d on are in use: set CONCORD_TEST_PORT to another port", ports, first)
	return ""
}

func await(t *testing.T, what string, done func() bool) {
	t.Helper()
	for deadline := time.Now().Add(patience); !done(); time.Sleep(50 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatalf("waited %v for %s", patience, what)
		}
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
