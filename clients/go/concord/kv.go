package concord

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"go.etcd.io/etcd/api/v3/mvccpb"
	clientv3 "go.etcd.io/etcd/client/v3"
)

// KeyValue is a key with its value and history.
type KeyValue struct {
	Key   string
	Value []byte

	// CreateRevision is the revision of the store that created the key.
	CreateRevision int64

	// ModRevision is the revision of the last change.
	ModRevision int64

	// Version is the number of changes since the creation, which is 1.
	Version int64

	// Lease is the lease that the key ends with, or 0.
	Lease LeaseID
}

func fromWire(kv *mvccpb.KeyValue) KeyValue {
	return KeyValue{
		Key: string(kv.Key), Value: kv.Value, CreateRevision: kv.CreateRevision, ModRevision: kv.ModRevision,
		Version: kv.Version, Lease: LeaseID(kv.Lease),
	}
}

func allFromWire(kvs []*mvccpb.KeyValue) []KeyValue {
	pairs := make([]KeyValue, len(kvs))
	for i, kv := range kvs {
		pairs[i] = fromWire(kv)
	}
	return pairs
}

// Get returns a key. If it does not exist, the error is [ErrKeyNotFound].
func (c *Client) Get(ctx context.Context, key string, options ...GetOption) (KeyValue, error) {
	var s readSettings
	for _, option := range options {
		option.applyGet(&s)
	}
	r := request{op: describe("get", key), repeatable: true, local: s.serializable}
	answer, err := c.do(ctx, r, s.op(Key(key)))
	if err != nil {
		return KeyValue{}, err
	}
	if len(answer.Get().Kvs) == 0 {
		return KeyValue{}, &Error{Op: r.op, Err: ErrKeyNotFound}
	}
	return fromWire(answer.Get().Kvs[0]), nil
}

// Put sets a key and returns the revision of the change. In a sharded keyspace, it is valid only in the key's shard.
func (c *Client) Put(ctx context.Context, key string, value []byte, options ...PutOption) (int64, error) {
	s := settingsOf(options)
	r := request{op: describe("put", key), repeatable: s.repeatable, change: true, brief: true, chosenKey: s.key}
	if s.ttl != nil {
		if s.lease != 0 || s.keepLease {
			return 0, localError(r.op, errTwoLeases)
		} else if err := cmp.Or(checkKey(r.op, s.key), checkTTL(r.op, *s.ttl)); err != nil {
			return 0, err
		}
		granted, err := c.grant(ctx, *s.ttl)
		if err != nil {
			return 0, keepUnknown(err, s.key)
		}
		s.lease = LeaseID(granted.ID)
	}
	answer, err := c.do(ctx, r, s.op(key, value))
	if err != nil {
		if s.ttl != nil && !errors.Is(err, ErrOutcomeUnknown) && !errors.Is(err, ErrUnavailable) {
			_ = c.revoke(ctx, s.lease, false) // otherwise the lease expires
		}
		return 0, err
	}
	if s.previous != nil {
		*s.previous = KeyValue{}
		if kv := answer.Put().PrevKv; kv != nil {
			*s.previous = fromWire(kv)
		}
	}
	return answer.Put().Header.Revision, nil
}

// Delete removes a key. It returns false if the key did not exist.
func (c *Client) Delete(ctx context.Context, key string, options ...DeleteOption) (bool, error) {
	deleted, err := c.DeleteRange(ctx, Key(key), options...)
	return deleted > 0, err
}

// DeleteRange removes all keys of a range at once and returns their number.
func (c *Client) DeleteRange(ctx context.Context, keys KeyRange, options ...DeleteOption) (int64, error) {
	s := deleteSettings{}
	for _, option := range options {
		option.applyDelete(&s)
	}
	if keys.unset {
		return 0, localError("delete "+keys.String(), errEmptyPrefix)
	}
	r := request{op: "delete " + keys.String(), repeatable: s.repeatable, change: true, brief: true, chosenKey: s.key}
	answer, err := c.do(ctx, r, clientv3.OpDelete(keys.from, clientv3.WithRange(keys.to)))
	if err != nil {
		return 0, err
	}
	return answer.Del().Deleted, nil
}

// Revision returns the current revision of the store. Use it to read and to watch from one point:
// scan [AtRevision] of it, then watch [FromRevision] of the next one.
//
// Several shards have no common revision. The call then fails with the name "KEYSPACE_IS_SHARDED": use
// [Client.Snapshot], which works in every keyspace of ConcordKV.
func (c *Client) Revision(ctx context.Context) (int64, error) {
	r := request{op: "read the revision", repeatable: true}
	if !c.sharded.Load() {
		answer, err := c.do(ctx, r, clientv3.OpGet(firstKey, clientv3.WithCountOnly()))
		if err != nil {
			return 0, err
		} else if !c.sharded.Load() {
			return answer.Get().Header.Revision, nil
		}
	}
	// This range spans all shards, so its response has a revision only while there is one shard. That
	// revision stays valid in the halves of a later split.
	answer, err := c.do(ctx, r, clientv3.OpGet(firstKey, clientv3.WithRange("\x01"), clientv3.WithCountOnly()))
	switch {
	case isNamed(err, "PERMISSION_DENIED"), err == nil && answer.Get().Header.GetRevision() == 0:
		return 0, withoutRevision(r.op, "use Snapshot, and its Scan and Watch")
	case err != nil:
		return 0, err
	}
	return answer.Get().Header.Revision, nil
}

func (c *Client) do(ctx context.Context, r request, op clientv3.Op) (clientv3.OpResponse, error) {
	if !r.change {
		return c.route(ctx, r, op)
	}
	return writeOnce(ctx, c, r, func(ctx context.Context, r request) (clientv3.OpResponse, error) { return c.route(ctx, r, op) })
}

// route is call for an operation of KV, which starts at the leader of its shard.
func (c *Client) route(ctx context.Context, r request, op clientv3.Op) (clientv3.OpResponse, error) {
	c.routes.awaitFirstLoad(ctx)
	first, shard := c.routes.find(op, r.local)
	r.first = first
	return call(ctx, c, r, func(ctx context.Context, etcd *clientv3.Client) (clientv3.OpResponse, error) {
		if first != nil && slices.Contains(first.etcd, etcd) {
			return c.routes.send(ctx, etcd, first, shard, op)
		}
		return etcd.Do(ctx, op)
	})
}

// describe names a request in errors. It shortens long keys.
func describe(op, key string) string {
	const limit = 100
	if len(key) > limit {
		return fmt.Sprintf("%s %q... (%d bytes)", op, key[:limit], len(key))
	}
	return fmt.Sprintf("%s %q", op, key)
}
