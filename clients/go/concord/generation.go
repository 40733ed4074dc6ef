package concord

import (
	"context"
	"errors"
	"strconv"

	"google.golang.org/grpc"
	"google.golang.org/grpc/health/grpc_health_v1"
	"google.golang.org/grpc/metadata"
)

var errOutdated = errors.New("another cluster has become the primary")

// checkGeneration asks for the ID of a member and the generation of its cluster. It fails if the member is
// outdated or silent, or would ignore the keyspace of the client.
func (c *Client) checkGeneration(ctx context.Context, m *member) error {
	var headers metadata.MD
	t := &trace{}
	ctx = context.WithValue(traced(ctx, t), anonymousKey{}, "")
	service := grpc_health_v1.NewHealthClient(m.connection().ActiveConnection())
	_, err := service.Check(ctx, &grpc_health_v1.HealthCheckRequest{}, grpc.Header(&headers))
	if err != nil && !t.answered.Load() {
		return err
	}
	// etcd sends none of these headers. A cluster has no history in its first moments.
	own := headers["concord-history"] != nil || headers["concord-member"] != nil || headers["concord-leader"] != nil
	if c.cfg.needsKeyspaces() && !own && t.name.Load() == nil {
		return errNoKeyspaces
	}
	var generation int64
	if values := headers.Get("concord-generation"); len(values) > 0 {
		generation, _ = strconv.ParseInt(values[0], 10, 64)
	} else if err == nil {
		generation = -1
	}
	m.generation.Store(generation)
	id, _ := idIn(headers, "concord-member")
	m.routeID.Store(id)
	for newest := c.generation.Load(); newest < generation; newest = c.generation.Load() {
		c.generation.CompareAndSwap(newest, generation)
	}
	if c.isOutdated(m) {
		return errOutdated
	}
	return nil
}

// isOutdated tells whether m belongs to a primary that has missed a failover, or was rebuilt. It would lose changes.
func (c *Client) isOutdated(m *member) bool {
	generation := m.generation.Load()
	newest := c.generation.Load()
	return newest > 0 && generation != 0 && generation < newest
}
