//go:build unix

package testcluster

import (
	"io"
	"net"
	"strings"
	"sync"
)

// Proxy forwards connections to a member and can interrupt them.
type Proxy struct {
	Endpoint string
	target   string
	listener net.Listener

	mu          sync.Mutex
	interrupted bool
	connections []net.Conn
}

// NewProxy starts a proxy for an endpoint.
func NewProxy(endpoint string) (*Proxy, error) {
	ports, err := freePorts(1)
	if err != nil {
		return nil, err
	}
	listener, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: ports[0]})
	if err != nil {
		return nil, err
	}
	p := &Proxy{
		Endpoint: "http://" + listener.Addr().String(),
		target:   strings.TrimPrefix(endpoint, "http://"),
		listener: listener,
	}
	go p.accept()
	return p, nil
}

func (p *Proxy) accept() {
	for {
		client, err := p.listener.Accept()
		if err != nil {
			return
		}
		server, err := net.Dial("tcp", p.target)
		if err != nil {
			_ = client.Close()
			continue
		}
		p.mu.Lock()
		if p.interrupted {
			_ = client.Close()
			_ = server.Close()
		} else {
			p.connections = append(p.connections, client, server)
			go forward(client, server)
			go forward(server, client)
		}
		p.mu.Unlock()
	}
}

func forward(to, from net.Conn) {
	_, _ = io.Copy(to, from)
	_ = to.Close()
	_ = from.Close()
}

// Interrupt closes all connections, and each new one.
func (p *Proxy) Interrupt() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.interrupted = true
	for _, connection := range p.connections {
		_ = connection.Close()
	}
	p.connections = nil
}

// Close ends the proxy.
func (p *Proxy) Close() {
	_ = p.listener.Close()
	p.Interrupt()
}
