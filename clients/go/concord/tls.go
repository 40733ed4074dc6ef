package concord

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net"
	"os"
	"runtime"
	"sync"
	"weak"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
)

// LoadTLS returns settings for [Config.TLS] from PEM files: the authorities that sign the certificates of
// the members, and the certificate of this client with its key. An empty authorities selects those that
// the machine trusts. Leave certificate and key empty if the cluster asks for none.
//
// The client reads the files again for each connection, so renewed ones need no restart. While they are
// unusable, it keeps the previous ones. A changed file of authorities replaces all of RootCAs.
func LoadTLS(authorities, certificate, key string) (*tls.Config, error) {
	cfg := &tls.Config{MinVersion: tls.VersionTLS12}
	if authorities != "" {
		pools, err := follow(func() (*x509.CertPool, error) { return readAuthorities(authorities) })
		if err != nil {
			return nil, err
		}
		cfg.RootCAs = pools.last.Clone()
		origin := weak.Make(cfg.RootCAs)
		authorityFiles.Store(origin, authorityFile{first: pools.last, pools: pools})
		runtime.AddCleanup(cfg.RootCAs, authorityFiles.Delete, any(origin))
	}
	if (certificate == "") != (key == "") {
		return nil, fmt.Errorf("concord: a client needs both a certificate and its key: got %q and %q", certificate, key)
	}
	if certificate != "" {
		pairs, err := follow(func() (*tls.Certificate, error) {
			pair, err := tls.LoadX509KeyPair(certificate, key)
			return &pair, err
		})
		if err != nil {
			return nil, fmt.Errorf("concord: cannot use the certificate of this client: %w", err)
		}
		cfg.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return pairs.current(), nil }
	}
	return cfg, nil
}

func readAuthorities(path string) (*x509.CertPool, error) {
	pem, err := os.ReadFile(path)
	if err != nil {
		return nil, fmt.Errorf("concord: cannot read the authorities: %w", err)
	}
	pool := x509.NewCertPool()
	if !pool.AppendCertsFromPEM(pem) {
		return nil, fmt.Errorf("concord: %s has no certificate in PEM format", path)
	}
	return pool, nil
}

// renewable is the content of files that an issuer replaces. It is safe for concurrent use.
type renewable[T any] struct {
	read func() (T, error)

	mu   sync.Mutex
	last T // the result of the last successful read
}

func follow[T any](read func() (T, error)) (*renewable[T], error) {
	first, err := read()
	return &renewable[T]{read: read, last: first}, err
}

// current reads the files again. If they are unusable, it returns their previous content.
func (r *renewable[T]) current() T {
	r.mu.Lock()
	defer r.mu.Unlock()
	if content, err := r.read(); err == nil {
		r.last = content
	}
	return r.last
}

// authorityFiles maps a weak pointer to each RootCAs from LoadTLS to its authorityFile. A tls.Config has no
// callback with which a client could replace its authorities and keep the standard verification.
var authorityFiles sync.Map

// authorityFile is the source of a RootCAs.
type authorityFile struct {
	first *x509.CertPool
	pools *renewable[*x509.CertPool]
}

// renewedAuthorities returns the options with which new connections follow the authorities from LoadTLS.
func renewedAuthorities(cfg *tls.Config) []grpc.DialOption {
	if cfg == nil {
		return nil
	}
	file, found := authorityFiles.Load(weak.Make(cfg.RootCAs))
	if !found {
		return nil
	}
	renewing := renewingCredentials{credentials.NewTLS(cfg), cfg.Clone(), file.(authorityFile)}
	return []grpc.DialOption{grpc.WithTransportCredentials(renewing)}
}

// renewingCredentials verifies each new connection with the current authorities.
type renewingCredentials struct {
	credentials.TransportCredentials
	cfg  *tls.Config
	file authorityFile
}

func (c renewingCredentials) ClientHandshake(ctx context.Context, authority string, plain net.Conn) (net.Conn, credentials.AuthInfo, error) {
	cfg := c.cfg.Clone()
	if pool := c.file.pools.current(); !pool.Equal(c.file.first) { // the application may have added to RootCAs
		cfg.RootCAs = pool
	}
	return credentials.NewTLS(cfg).ClientHandshake(ctx, authority, plain)
}

func (c renewingCredentials) Clone() credentials.TransportCredentials { return c }
