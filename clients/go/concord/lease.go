package concord

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	"concordkv.invalid/concordkv.git/clients/go/internal/backoff"
)

// LeaseID identifies a lease.
type LeaseID int64

// maxTTL is the longest time of a lease that servers accept.
const maxTTL = 9_000_000_000 * time.Second

// Lease is a promise of the cluster to delete the keys of the lease after a time without renewal. The
// client renews it until [Lease.Revoke] or [Client.Close].
type Lease struct {
	client *Client
	id     LeaseID
	ttl    time.Duration
	stop   context.CancelFunc
	ctx    context.Context // ends with the lease; its cause says why
	end    context.CancelCauseFunc

	repetition sync.Once // of a failed revocation
}

// Grant creates a lease and renews it in the background. The context limits only Grant. The ttl is
// rounded up to seconds; a server may raise it to its minimum, which is 2 s by default.
func (c *Client) Grant(ctx context.Context, ttl time.Duration) (*Lease, error) {
	begun := time.Now()
	granted, err := c.grant(ctx, ttl)
	if err != nil {
		return nil, err
	}
	l := &Lease{client: c, id: LeaseID(granted.ID), ttl: time.Duration(granted.TTL) * time.Second}
	l.ctx, l.end = context.WithCancelCause(context.Background())
	renewal, stop := context.WithCancel(c.ctx)
	l.stop = stop
	if !c.enter() {
		stop()
		l.end(ErrClosed)
		return nil, localError("grant a lease", ErrClosed)
	}
	c.renewals.count(1)
	go func() {
		defer c.work.Done()
		defer c.renewals.count(-1)
		defer stop()
		l.end(l.renew(renewal, begun))
	}()
	return l, nil
}

func checkTTL(op string, ttl time.Duration) error {
	if ttl <= 0 || ttl > maxTTL {
		return &Error{Op: op, Err: fmt.Errorf("the time of %v is not possible", ttl), Next: "use a positive time of at most 9,000,000,000 s"}
	}
	return nil
}

func wholeSeconds(ttl time.Duration) int64 { return int64((ttl + time.Second - 1) / time.Second) }

// grant creates a lease without renewal.
func (c *Client) grant(ctx context.Context, ttl time.Duration) (*pb.LeaseGrantResponse, error) {
	r := request{op: "grant a lease", repeatable: true, brief: true}
	if err := checkTTL(r.op, ttl); err != nil {
		return nil, err
	}
	seconds := wholeSeconds(ttl)
	// With an id of its own, a repeated request cannot create a second lease.
	id := rand.Int64N(1<<63-1) + 1
	if c.sharded.Load() || selectedKeyspace(ctx, c.cfg.Keyspace) != c.cfg.Keyspace {
		id = 0 // a sharded keyspace chooses it; an unused lease just expires
	}
	return call(ctx, c, r, func(ctx context.Context, etcd *clientv3.Client) (*pb.LeaseGrantResponse, error) {
		answer, err := pb.NewLeaseClient(etcd.ActiveConnection()).LeaseGrant(ctx, &pb.LeaseGrantRequest{ID: id, TTL: seconds})
		if isNamed(named(ctx, err), "LEASE_EXISTS") {
			return &pb.LeaseGrantResponse{ID: id, TTL: seconds}, nil // an earlier attempt succeeded
		}
		return answer, err
	})
}

// ID returns the id for [WithLease].
func (l *Lease) ID() LeaseID { return l.id }

// TTL returns the time that the server granted.
func (l *Lease) TTL() time.Duration { return l.ttl }

// Done returns a channel that is closed when the lease is lost, revoked, or the client closed. A lost
// lease is reported before the server can end it: when a tenth of its time is left and no renewal
// has succeeded.
func (l *Lease) Done() <-chan struct{} { return l.ctx.Done() }

// Err returns nil while the lease is held, and then the reason of its end: [ErrLeaseLost],
// [ErrLeaseRevoked] or [ErrClosed].
func (l *Lease) Err() error { return context.Cause(l.ctx) }

// Context returns a context for work that needs the lease. It ends when the lease does; then its cause is
// that of the lease.
func (l *Lease) Context(parent context.Context) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancelCause(parent)
	stop := context.AfterFunc(l.ctx, func() { cancel(l.Err()) })
	return ctx, func() {
		stop()
		cancel(context.Canceled)
	}
}

// Revoke ends the lease and deletes its keys. It returns nil if the lease had already ended. After a
// temporary failure, the client keeps trying in the background until the lease is gone or the client is closed.
func (l *Lease) Revoke(ctx context.Context) error {
	l.end(ErrLeaseRevoked)
	l.stop()
	err := l.client.revoke(ctx, l.id, true)
	if mayRevokeLater(err) {
		l.repetition.Do(func() { l.client.background(l.repeatRevocation) })
	}
	return err
}

func (l *Lease) repeatRevocation() {
	c := l.client
	for retries := 0; backoff.Wait(c.ctx, retries); retries++ {
		if !mayRevokeLater(c.revoke(c.ctx, l.id, true)) {
			return
		}
	}
}

func mayRevokeLater(err error) bool {
	return temporary(err) || errors.Is(err, context.Canceled) || isNamed(err, "MEMORY_LIMIT")
}

// revoke ends a lease. This is vital if it may have keys.
func (c *Client) revoke(ctx context.Context, id LeaseID, vital bool) error {
	r := request{op: "revoke a lease", repeatable: true, brief: true, vital: vital}
	_, err := call(ctx, c, r, func(ctx context.Context, etcd *clientv3.Client) (struct{}, error) {
		request := &pb.LeaseRevokeRequest{ID: int64(id)}
		_, err := pb.NewLeaseClient(etcd.ActiveConnection()).LeaseRevoke(ctx, request)
		if isNamed(named(ctx, err), "LEASE_NOT_FOUND") {
			err = nil
		}
		return struct{}{}, err
	})
	return err
}

// renew keeps the lease until ctx ends or the lease is lost, and returns the reason. The server counts
// the time from the arrival of a renewal, so counting from its start is on the safe side.
func (l *Lease) renew(ctx context.Context, begun time.Time) error {
	for {
		if !backoff.Sleep(ctx, time.Until(begun.Add(l.ttl/3))) {
			return ErrClosed
		}
		limit, cancel := context.WithDeadline(ctx, begun.Add(l.ttl-l.ttl/10))
		next := time.Now()
		left, err := l.renewal(limit)
		cancel()
		switch {
		case ctx.Err() != nil:
			return ErrClosed
		case err != nil:
			return fmt.Errorf("%w: it could not be renewed in time: %w", ErrLeaseLost, err)
		case left <= 0:
			return fmt.Errorf("%w: the server has ended it", ErrLeaseLost)
		}
		begun = next
	}
}

// renewal renews the lease, and returns as renewOnce. It alternates between the shared stream and calls of its own,
// until ctx ends.
func (l *Lease) renewal(ctx context.Context) (int64, error) {
	for retries := 0; ; retries++ {
		streamed := l.client.renewals.send(l.client, l.id)
		select {
		case left, answered := <-streamed:
			if answered {
				return left, nil
			}
		case <-time.After(min(l.ttl/10, time.Second)):
		case <-ctx.Done():
		}
		turn, cancel := context.WithTimeout(ctx, max(l.ttl/3, renewalPatience))
		left, err := l.renewByCall(turn, streamed)
		cancel()
		if err == nil || !backoff.Wait(ctx, retries) {
			return left, err
		}
	}
}

// renewByCall renews the lease at any member, unless the late response of the stream comes first.
func (l *Lease) renewByCall(ctx context.Context, streamed <-chan int64) (int64, error) {
	var left int64
	done := make(chan error, 1)
	l.client.spawn(func() {
		var err error
		r := request{op: "renew a lease", repeatable: true, brief: true, vital: true}
		left, err = call(ctx, l.client, r, func(ctx context.Context, etcd *clientv3.Client) (int64, error) {
			return renewOnce(ctx, etcd, l.id)
		})
		done <- err
	})
	for {
		select {
		case err := <-done:
			return left, err
		case late, answered := <-streamed:
			if answered {
				return late, nil
			}
			streamed = nil
		}
	}
}

// renewOnce returns the remaining time in seconds, which is 0 if the lease does not exist.
func renewOnce(ctx context.Context, etcd *clientv3.Client, id LeaseID) (int64, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	stream, err := pb.NewLeaseClient(etcd.ActiveConnection()).LeaseKeepAlive(ctx)
	if err != nil {
		return 0, err
	}
	// If sending fails, the answer has the reason.
	_ = stream.Send(&pb.LeaseKeepAliveRequest{ID: int64(id)})
	answer, err := stream.Recv()
	if err != nil {
		return 0, err
	}
	return answer.TTL, nil
}
