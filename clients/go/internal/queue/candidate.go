// Package queue orders the candidates for a lock or an election. It uses the keys of etcd's package
// concurrency, so programs with either library exclude each other.
package queue

import (
	"context"
	"errors"
	"fmt"
	"time"

	"concordkv.invalid/concordkv.git/clients/go/concord"
	"concordkv.invalid/concordkv.git/clients/go/internal/backoff"
)

const (
	// DefaultTTL is the time after which a candidate without contact to the cluster is removed.
	DefaultTTL = 10 * time.Second

	leaveTimeout = 5 * time.Second
)

var (
	// ErrRemoved says that the key of a candidate was deleted by another client.
	ErrRemoved = fmt.Errorf("%w: the key of this candidate was removed", concord.ErrLeaseLost)

	// ErrHeld ends a try.
	ErrHeld = errors.New("concord: another client has the lock")
)

// candidate is a place in the queue. It ends with its lease.
type candidate struct {
	client *concord.Client
	lease  *concord.Lease
	queue  concord.KeyRange

	// key marks the place.
	key string

	// created is the revision that created the key. It grows with each candidate.
	created int64
}

// Acquire joins the end of the queue, and waits until the candidate is the first one.
func Acquire(ctx context.Context, client *concord.Client, name string, value []byte, ttl time.Duration) (*Holder, error) {
	return compete(ctx, client, name, ttl, func(ctx context.Context, c *candidate) (int64, error) {
		// If the key exists, an earlier attempt of the same request has succeeded.
		won, err := despiteOverload(ctx, func() (int64, error) { return c.join(ctx, value, concord.Missing(c.key)) })
		for won == 0 && err == nil {
			won, err = despiteOverload(ctx, func() (int64, error) { return c.advance(ctx) })
		}
		return won, err
	})
}

// despiteOverload repeats a step that members reject for overload, so that a candidate keeps its place.
func despiteOverload(ctx context.Context, step func() (int64, error)) (int64, error) {
	for retries := 0; ; retries++ {
		won, err := step()
		if e := (*concord.Error)(nil); !errors.As(err, &e) || e.Name != "TOO_MANY_REQUESTS" {
			return won, err
		}
		if !backoff.Wait(ctx, retries) {
			return 0, fmt.Errorf("%w: %w", ctx.Err(), err)
		}
	}
}

// Try joins the queue only if it is empty, so a failed try delays nobody.
func Try(ctx context.Context, client *concord.Client, name string, ttl time.Duration) (*Holder, error) {
	return compete(ctx, client, name, ttl, func(ctx context.Context, c *candidate) (int64, error) {
		// Each existing key has a change after revision 0.
		won, err := c.join(ctx, nil, concord.NoneChangedAfter(c.queue, 0))
		if won == 0 && err == nil {
			err = ErrHeld
		}
		return won, err
	})
}

// compete runs win with a new lease, which ends unless the caller gets the holder. win returns a revision
// at which the candidate was the first one.
func compete(
	ctx context.Context, client *concord.Client, name string, ttl time.Duration,
	win func(context.Context, *candidate) (int64, error),
) (*Holder, error) {
	if name == "" {
		return nil, errors.New("concord: the name of a lock or an election must not be empty")
	}
	if err := client.CheckLockName(ctx, name); err != nil {
		return nil, err
	}
	lease, err := client.Grant(ctx, ttl)
	if err != nil {
		return nil, err
	}
	c := &candidate{client: client, lease: lease, queue: concord.Prefix(name + "/"), key: fmt.Sprintf("%s/%x", name, lease.ID())}
	waiting, cancel := lease.Context(ctx)
	defer cancel()
	won, err := win(waiting, c)
	switch {
	case ctx.Err() != nil && err == nil:
		err = ctx.Err()
	case ctx.Err() == nil && lease.Err() != nil:
		err = lease.Err()
	case err == nil:
		return hold(c, won), nil
	}
	_ = c.leave(ctx)
	return nil, err
}

// join writes the key if the condition holds. It returns 0 unless the candidate is the first one.
func (c *candidate) join(ctx context.Context, value []byte, condition concord.Condition) (int64, error) {
	reads := []concord.Op{concord.OpGet(c.key), concord.OpScan(c.queue, concord.ByCreation(), concord.Limit(1), concord.KeysOnly())}
	result, err := c.client.Txn(ctx, concord.Txn{
		If:         []concord.Condition{condition},
		Then:       append([]concord.Op{concord.OpPut(c.key, value, concord.WithLease(c.lease.ID()))}, reads...),
		Else:       reads,
		Repeatable: true,
	})
	if err != nil {
		return 0, err
	}
	found := result.Results[len(result.Results)-len(reads):]
	own, first := found[0].KeyValues, found[1].KeyValues
	if len(own) == 0 {
		return 0, nil
	}
	if c.created = own[0].CreateRevision; first[0].Key != c.key {
		return 0, nil
	}
	return result.Revision, nil
}

// advance returns the present revision if the candidate is the first one. Otherwise it waits for the end of
// the candidate before it, and returns 0.
func (c *candidate) advance(ctx context.Context) (int64, error) {
	result, err := c.client.Batch(ctx, concord.OpScan(c.queue,
		concord.ByCreation(), concord.Descending(), concord.CreatedUpTo(c.created), concord.Limit(2), concord.KeysOnly()))
	if err != nil {
		return 0, err
	}
	last := result.Results[0].KeyValues
	switch {
	case len(last) == 0 || last[0].Key != c.key:
		return 0, ErrRemoved
	case len(last) == 1:
		return result.Revision, nil
	}
	if err := c.awaitRemoval(ctx, last[1].Key, result.Revision); !errors.Is(err, concord.ErrCompacted) {
		return 0, err
	}
	return 0, nil
}

// awaitRemoval returns nil when a key is deleted after a revision.
func (c *candidate) awaitRemoval(ctx context.Context, key string, after int64) error {
	watcher, err := c.client.Watch(ctx, concord.Key(key), concord.FromRevision(after+1), concord.WithoutPuts())
	if err != nil {
		return err
	}
	defer watcher.Close()
	_, err = watcher.Next(ctx)
	return err
}

// leave removes the candidate, also after the end of ctx. It takes 5 s at most.
func (c *candidate) leave(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), leaveTimeout)
	defer cancel()
	return c.lease.Revoke(ctx)
}
