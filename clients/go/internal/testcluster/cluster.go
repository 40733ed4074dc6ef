//go:build unix

// Package testcluster runs clusters for tests: of ConcordKV, or of any other program with etcd's flags.
package testcluster

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"go.uber.org/zap"

	clientv3 "go.etcd.io/etcd/client/v3"
)

// ServerVariable names the program to test. Without it, the tests run bin/etcd of this checkout, which
// starts ConcordKV.
const ServerVariable = "CONCORD_TEST_SERVER"

const (
	startTimeout = 90 * time.Second
	poll         = 25 * time.Millisecond
)

// Cluster is a running cluster with its data in a temporary directory.
type Cluster struct {
	Nodes []*Node
	dir   string
}

// Node is a member of a cluster in a process of its own.
type Node struct {
	Endpoint string
	program  string
	flags    []string
	log      string
	process  *exec.Cmd
	ended    chan struct{}
}

// Start runs a cluster and waits until each member knows a leader. The flags are added to those of
// each member. With the scheme https, they must name the certificates.
func Start(size int, scheme string, flags ...string) (*Cluster, error) {
	program, err := server()
	if err != nil {
		return nil, err
	}
	dir, err := os.MkdirTemp("", "concord-go-")
	if err != nil {
		return nil, err
	}
	c := &Cluster{dir: dir}
	ports, err := freePorts(2 * size)
	if err != nil {
		return nil, err
	}
	var members []string
	for i := range size {
		members = append(members, fmt.Sprintf("n%d=http://127.0.0.1:%d", i+1, ports[2*i+1]))
	}
	for i := range size {
		client := fmt.Sprintf("%s://127.0.0.1:%d", scheme, ports[2*i])
		peer := fmt.Sprintf("http://127.0.0.1:%d", ports[2*i+1])
		name := fmt.Sprintf("n%d", i+1)
		c.Nodes = append(c.Nodes, &Node{
			Endpoint: client,
			program:  program,
			log:      filepath.Join(dir, name+".log"),
			flags: append([]string{
				"--name=" + name, "--data-dir=" + filepath.Join(dir, name),
				"--listen-client-urls=" + client, "--advertise-client-urls=" + client,
				"--listen-peer-urls=" + peer, "--initial-advertise-peer-urls=" + peer,
				"--initial-cluster=" + strings.Join(members, ","), "--initial-cluster-token=" + filepath.Base(dir),
			}, flags...),
		})
	}
	for _, node := range c.Nodes {
		if err := node.Start(); err != nil {
			c.Stop()
			return nil, err
		}
	}
	if scheme == "http" {
		err = c.AwaitLeader()
	}
	if err != nil {
		c.Stop()
		return nil, err
	}
	return c, nil
}

// server returns the program that the tests run.
func server() (string, error) {
	if program := os.Getenv(ServerVariable); program != "" {
		return exec.LookPath(program)
	}
	dir, err := os.Getwd()
	for ; err == nil && dir != "/"; dir = filepath.Dir(dir) {
		if program := filepath.Join(dir, "bin", "etcd"); isFile(program) {
			return program, nil
		}
	}
	return "", errors.New("no server to test: run the tests in a built checkout of ConcordKV, or set " +
		ServerVariable + " to a program with etcd's flags")
}

func isFile(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.Mode().IsRegular()
}

// Endpoints returns the client addresses of all members.
func (c *Cluster) Endpoints() []string {
	var endpoints []string
	for _, node := range c.Nodes {
		endpoints = append(endpoints, node.Endpoint)
	}
	return endpoints
}

// AwaitLeader waits until all running members know a leader.
func (c *Cluster) AwaitLeader() error {
	for _, node := range c.Nodes {
		if !node.Running() {
			continue
		}
		if _, err := node.status(func(s *clientv3.StatusResponse) bool { return s.Leader != 0 }); err != nil {
			return err
		}
	}
	return nil
}

// Leader waits until each running member knows a leader, and returns the one that leads.
func (c *Cluster) Leader() (*Node, error) {
	for deadline := time.Now().Add(startTimeout); time.Now().Before(deadline); time.Sleep(poll) {
		var leader *Node
		for _, node := range c.Nodes {
			if !node.Running() {
				continue
			}
			s, err := node.status(func(s *clientv3.StatusResponse) bool { return s.Leader != 0 })
			if err == nil && s.Leader == s.Header.MemberId {
				leader = node
			}
		}
		if leader != nil {
			return leader, nil
		}
	}
	return nil, errors.New("no member leads")
}

// status asks a member for its status until it is accepted.
func (n *Node) status(accept func(*clientv3.StatusResponse) bool) (*clientv3.StatusResponse, error) {
	etcd, err := clientv3.New(clientv3.Config{Endpoints: []string{n.Endpoint}, Logger: zap.NewNop()})
	if err != nil {
		return nil, err
	}
	defer func() { _ = etcd.Close() }()
	for deadline := time.Now().Add(startTimeout); time.Now().Before(deadline); time.Sleep(poll) {
		ctx, cancel := context.WithTimeout(context.Background(), time.Second)
		s, err := etcd.Status(ctx, n.Endpoint)
		cancel()
		if err == nil && accept(s) {
			return s, nil
		}
		if !n.Running() {
			break
		}
	}
	return nil, fmt.Errorf("%s does not serve:\n%s", n.Endpoint, n.tail())
}

// Start runs the member, with its former data if there are any.
func (n *Node) Start() error {
	log, err := os.OpenFile(n.log, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	defer func() { _ = log.Close() }()
	n.process = exec.Command(n.program, n.flags...)
	n.process.Stdout, n.process.Stderr = log, log
	if err := n.process.Start(); err != nil {
		return err
	}
	process, ended := n.process, make(chan struct{})
	n.ended = ended
	go func() {
		_ = process.Wait()
		close(ended)
	}()
	return nil
}

// Running tells whether the process exists.
func (n *Node) Running() bool {
	if n.ended == nil {
		return false
	}
	select {
	case <-n.ended:
		return false
	default:
		return true
	}
}

// Kill ends the process at once, as kill -9 does.
func (n *Node) Kill() { n.signal(syscall.SIGKILL); <-n.ended }

// Freeze stops the process without closing its connections.
func (n *Node) Freeze() { n.signal(syscall.SIGSTOP) }

// Thaw continues a frozen process.
func (n *Node) Thaw() { n.signal(syscall.SIGCONT) }

func (n *Node) signal(s syscall.Signal) { _ = n.process.Process.Signal(s) }

// tail returns the end of the log.
func (n *Node) tail() string {
	content, _ := os.ReadFile(n.log)
	return string(content[max(0, len(content)-4000):])
}

// Stop kills all members and removes their data.
func (c *Cluster) Stop() {
	for _, node := range c.Nodes {
		if node.Running() {
			node.Kill()
		}
	}
	_ = os.RemoveAll(c.dir)
}
