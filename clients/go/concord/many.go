package concord

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"concordkv.invalid/concordkv.git/clients/go/internal/storepb"
)

// maxConcurrentPuts limits the open requests of one PutMany.
const maxConcurrentPuts = 32

// GetMany reads keys as of one point in time, also across shards. The result has one element for each key, in
// the same order: nil if the key does not exist. In an unsharded keyspace, a server accepts 128 different keys by default.
func (c *Client) GetMany(ctx context.Context, keys ...string) ([]*KeyValue, error) {
	op := fmt.Sprintf("get %d keys", len(keys))
	if slices.Contains(keys, "") {
		return nil, localError(op, rpctypes.ErrEmptyKey)
	}
	found, err := c.readKeys(ctx, op, slices.Compact(slices.Sorted(slices.Values(keys))))
	if err != nil {
		return nil, err
	}
	byKey := map[string]KeyValue{}
	for _, kv := range found {
		byKey[kv.Key] = kv
	}
	results := make([]*KeyValue, len(keys))
	for i, key := range keys {
		if kv, exists := byKey[key]; exists {
			results[i] = &kv
		}
	}
	return results, nil
}

// readKeys returns those of the keys that exist.
func (c *Client) readKeys(ctx context.Context, op string, keys []string) (found []KeyValue, _ error) {
	if len(keys) == 0 {
		return nil, nil
	}
	r := request{op: op, repeatable: true}
	if !c.sharded.Load() {
		var txn Txn
		for _, key := range keys {
			txn.Then = append(txn.Then, OpGet(key))
		}
		result, err := c.commit(ctx, r, txn)
		for _, each := range result.Results {
			found = append(found, each.KeyValues...)
		}
		if !isNamed(err, "KEYSPACE_IS_SHARDED") {
			return found, err
		}
	}
	read := &storepb.ReadRequest{}
	for _, key := range keys {
		read.Ranges = append(read.Ranges, &storepb.KeyRange{Key: []byte(key)})
	}
	ctx, cancel := c.withDeadline(ctx)
	defer cancel()
	err := c.untilCommitted(ctx, op, nil, func() (bool, error) {
		answer, err := callStore[storepb.ReadResponse](ctx, c, r, "Read", read)
		if err != nil {
			return false, rerunAfterConflict(err)
		}
		for _, each := range answer.Results {
			found = append(found, allFromWire(each.Pairs)...)
		}
		return true, nil
	})
	return found, err
}

// Pair is a key with a new value.
type Pair struct {
	Key   string
	Value []byte
}

// PutResult is the outcome of one put of [Client.PutMany].
type PutResult struct {
	// Revision is the revision of the change in the shard of its key, or 0 after an error.
	Revision int64

	// Err is the error as of [Client.Put]. Unless it matches [ErrOutcomeUnknown], the put has changed nothing.
	Err error
}

// PutMany sets keys with independent puts, up to 32 at a time, and returns one result for each pair, in the same
// order. It is not atomic, and a failed put does not stop the others. Each put takes at most [Config.RequestTimeout].
// The options apply to all puts; [Previous] and [WithIdempotencyKey] are not possible.
//
// If any put fails, it returns all results and an error. That error wraps the first unknown outcome, or else the
// first failure.
//
// Puts of the same key apply in their order. So after an unknown outcome, the later puts of that key fail with
// [ErrSkipped]. For the same reason, [Repeatable] applies only to the last put of a key.
func (c *Client) PutMany(ctx context.Context, pairs []Pair, options ...PutOption) ([]PutResult, error) {
	byKey := map[string][]int{}
	keys := make(chan string, len(pairs))
	for i, pair := range pairs {
		if byKey[pair.Key] == nil {
			keys <- pair.Key
		}
		byKey[pair.Key] = append(byKey[pair.Key], i)
	}
	close(keys)
	results := make([]PutResult, len(pairs))
	var workers sync.WaitGroup
	for range min(len(byKey), maxConcurrentPuts) {
		workers.Go(func() {
			for key := range keys {
				c.putInOrder(ctx, pairs, byKey[key], options, results)
			}
		})
	}
	workers.Wait()
	return results, failureOf(results)
}

// failureOf returns nil if all puts have succeeded.
func failureOf(results []PutResult) error {
	failures := slices.DeleteFunc(slices.Clone(results), func(r PutResult) bool { return r.Err == nil })
	if len(failures) == 0 {
		return nil
	}
	unknown := slices.IndexFunc(failures, func(r PutResult) bool { return errors.Is(r.Err, ErrOutcomeUnknown) })
	return fmt.Errorf("concord: %d of %d puts have failed: %w", len(failures), len(results), failures[max(unknown, 0)].Err)
}

// putInOrder sends the puts of one key, and stores their results at their indexes.
func (c *Client) putInOrder(ctx context.Context, pairs []Pair, indexes []int, options []PutOption, results []PutResult) {
	op := describe("put", pairs[indexes[0]].Key)
	var unsent error
	if s := settingsOf(options); s.key != nil {
		unsent = localError(op, errMisplacedKey)
	} else if s.previous != nil {
		unsent = &Error{Op: op, Err: errors.New("PutMany returns no previous state"), Next: "use Previous with Put"}
	}
	// After a successful repetition, an earlier attempt could still arrive and overwrite the next put.
	once := append(slices.Clip(options), putOption(func(s *putSettings) { s.repeatable = false }))
	for n, i := range indexes {
		if results[i].Err = unsent; unsent != nil {
			continue
		}
		applied := once
		if n == len(indexes)-1 {
			applied = options
		}
		// A shard that is down must not use up the time of the other puts.
		limited, cancel := context.WithTimeout(ctx, c.cfg.RequestTimeout)
		results[i].Revision, results[i].Err = c.Put(limited, pairs[i].Key, pairs[i].Value, applied...)
		cancel()
		if errors.Is(results[i].Err, ErrOutcomeUnknown) {
			unsent = &Error{Op: op, Err: ErrSkipped, Next: "retry with a condition"}
		}
	}
}
