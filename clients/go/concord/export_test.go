package concord

import (
	"context"
	"slices"

	"google.golang.org/grpc"
)

// Prefer lets the next request start at an endpoint.
func (c *Client) Prefer(endpoint string) {
	c.preferred.Store(int32(slices.Index(c.cfg.Endpoints, endpoint)))
	c.members[c.preferred.Load()].hasAnswered()
}

// Connection returns a connection to an endpoint.
func (c *Client) Connection(endpoint string) *grpc.ClientConn {
	return c.members[slices.Index(c.cfg.Endpoints, endpoint)].connection().ActiveConnection()
}

// ExpireToken replaces the token by one that no server knows.
func (c *Client) ExpireToken() { c.login.session.Store(&session{token: "expired.1"}) }

// RenewNow renews the lease once, and returns its remaining seconds.
func (l *Lease) RenewNow(ctx context.Context) (int64, error) { return l.renewal(ctx) }
