package concord

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"time"

	"google.golang.org/grpc"
)

const (
	defaultRequestTimeout = 5 * time.Second
	defaultDialTimeout    = 2 * time.Second
	maxConnections        = 64
)

// Config has the settings of a [Client]. Only Endpoints is required.
type Config struct {
	// Endpoints lists the members of the cluster, as host:port, http://host:port or https://host:port.
	// Give all of them: a request moves to another endpoint when one fails.
	Endpoints []string

	// TLS has the certificates for the connections. With it, endpoints without a scheme use TLS.
	// An https endpoint needs no TLS settings if the machine trusts the authority of its certificate.
	// [LoadTLS] reads the settings from files.
	TLS *tls.Config

	// Username and Password identify the user, if the cluster has users.
	Username string
	Password string

	// RequestTimeout limits a request, with all its attempts, if its context has no deadline.
	// The default is 5 s.
	RequestTimeout time.Duration

	// DialTimeout limits the time in which no member responds at all. Then a request fails
	// with [ErrUnavailable]. The default is 2 s.
	DialTimeout time.Duration

	// Connections is the number of connections to each endpoint, at most 64. The default is 1, which
	// serves thousands of concurrent requests. More help with large values.
	Connections int

	// DialOptions are added to those of each connection, for example to trace requests. Use the chained
	// forms of interceptors.
	DialOptions []grpc.DialOption

	// Keyspace selects the keyspace of all requests. If it is empty, the endpoints select it. Unless it is
	// empty or "default", a server without keyspaces, such as etcd, gets no request.
	Keyspace string

	// KeyspaceUsers has the user for each other keyspace of [Client.TransactAcross].
	KeyspaceUsers map[string]User

	// PasswordFunc replaces Password, and is called for each login. Use it for passwords that expire.
	PasswordFunc func(context.Context) (string, error)

	// FollowMembers is the period in which the client adds the URLs of the members to its endpoints, and
	// drops those of removed members. The given endpoints always stay. The default is never.
	FollowMembers time.Duration

	// Proxy is an HTTP proxy for all connections, as http://host:port, or "none". The default is the
	// variable CONCORD_PROXY. Without both, HTTPS_PROXY and NO_PROXY apply, except to loopback. A dialer in
	// DialOptions replaces each proxy.
	Proxy string
}

// User is a user of a keyspace, with the fields of [Config].
type User struct {
	Username     string
	Password     string
	PasswordFunc func(context.Context) (string, error)
}

var keyspaceName = regexp.MustCompile(`^[a-z0-9-]{1,63}$`)

// needsKeyspaces tells whether requests select a keyspace that an etcd would ignore.
func (cfg Config) needsKeyspaces() bool { return cmp.Or(cfg.Keyspace, "default") != "default" }

// withDefaults returns the settings with all defaults, or an error that names the unusable one.
func (cfg Config) withDefaults() (Config, error) {
	if len(cfg.Endpoints) == 0 {
		return cfg, errors.New("concord: Config.Endpoints is empty: list the members of the cluster, such as 127.0.0.1:2379")
	}
	cfg.Endpoints = slices.Clone(cfg.Endpoints)
	for i, endpoint := range cfg.Endpoints {
		endpoint = tidyEndpoint(endpoint)
		cfg.Endpoints[i] = endpoint
		if err := checkEndpoint(endpoint, cfg.TLS != nil); err != nil {
			return cfg, err
		}
		if slices.Contains(cfg.Endpoints[:i], endpoint) {
			return cfg, fmt.Errorf("concord: Config.Endpoints has %q twice: remove one", endpoint)
		}
	}
	for _, name := range append(slices.Collect(maps.Keys(cfg.KeyspaceUsers)), cmp.Or(cfg.Keyspace, "default")) {
		if !keyspaceName.MatchString(name) {
			return cfg, fmt.Errorf("concord: %q is no keyspace: a name has 1 to 63 lower-case letters, digits and hyphens", name)
		}
	}
	if (cfg.Username == "") != (cfg.Password == "" && cfg.PasswordFunc == nil) {
		return cfg, errors.New("concord: Config needs both Username and Password, or neither of them")
	}
	if cfg.RequestTimeout < 0 || cfg.DialTimeout < 0 {
		return cfg, errors.New("concord: the timeouts of Config must not be negative: 0 selects the default")
	}
	if cfg.FollowMembers < 0 {
		return cfg, errors.New("concord: Config.FollowMembers is negative: give a period, or 0 for fixed endpoints")
	}
	cfg.Proxy = cmp.Or(strings.TrimSpace(cfg.Proxy), strings.TrimSpace(os.Getenv("CONCORD_PROXY")))
	if _, err := parseProxy(cfg.Proxy); err != nil {
		return cfg, err
	}
	if cfg.Connections < 0 || cfg.Connections > maxConnections {
		return cfg, fmt.Errorf("concord: Config.Connections is %d: use 1 to %d, or 0 for the default", cfg.Connections, maxConnections)
	}
	cfg.RequestTimeout = cmp.Or(cfg.RequestTimeout, defaultRequestTimeout)
	cfg.DialTimeout = cmp.Or(cfg.DialTimeout, defaultDialTimeout)
	cfg.Connections = cmp.Or(cfg.Connections, 1)
	return cfg, nil
}
