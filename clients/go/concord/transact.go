package concord

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"google.golang.org/grpc/codes"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"concordkv.invalid/concordkv.git/clients/go/internal/backoff"
	"concordkv.invalid/concordkv.git/clients/go/internal/hotkeys"
	"concordkv.invalid/concordkv.git/clients/go/internal/storepb"
)

const (
	minConflictPause = 2 * time.Millisecond
	maxConflictPause = 200 * time.Millisecond

	// maxBatchedReads is the default of --max-txn-ops.
	maxBatchedReads = 128

	maxResultBytes = 1024

	// storePause is the time for which transactions avoid Store after a server has rejected it.
	storePause = time.Minute
)

// errSharded ends the run of a transaction that has found a sharded keyspace in place of an unsharded one.
var errSharded = errors.New("the keyspace is sharded, so the transaction runs again")

// rerun is a conflict that a member has reported. The transaction runs again.
type rerun struct{ error }

// rerunAfterConflict marks the error of a member if another run can succeed.
func rerunAfterConflict(err error) error {
	if conflict(err) {
		return rerun{err}
	}
	return err
}

// Holder is a lock or a leadership, as the packages lock and election return it.
type Holder interface {
	// Key returns the key that exists during the hold.
	Key() string

	// Token returns the revision that created the key.
	Token() int64
}

// Tx reads and changes keys inside [Client.Transact]. It is not safe for concurrent use.
type Tx struct {
	run      *Keyspaces
	keyspace string

	// revision is the state that all reads see. The first read selects it.
	revision int64
	reads    map[string]KeyValue // a missing key has ModRevision 0
	scans    []KeyRange
	writes   map[string]write

	// adds has the adds to keys that are neither read nor written. The members compute their sums.
	adds map[string]addition
}

type write struct {
	putSettings
	value   []byte
	deleted bool
}

// Transact runs f and applies its changes at once, if the keys that f read are unchanged.
// Otherwise it runs f again, until ctx ends or, if ctx has no deadline, [Config.RequestTimeout] is
// over: the error then is [ErrConflict].
//
// All reads of f see the same state of the store, and the own changes on top. The changes become
// visible to others when Transact returns nil. If f returns an error, Transact returns it and changes
// nothing. So it does if a method of [Tx] has failed and f has ignored the error; [ErrKeyNotFound] is no such
// failure. f must have no side effects, since it may run several times.
//
// The deadline of ctx covers all waits, runs and requests. After it, no request is sent and no run starts. The error
// then matches [context.DeadlineExceeded], and nothing is written unless it also matches [ErrOutcomeUnknown].
//
// After a conflict, the transactions of this client take turns at the contended keys.
//
// A commit without a response is resent, and applies once. If its outcome stays unclear, as with etcd, the error is
// [ErrOutcomeUnknown], and f does not run again.
//
//	err := client.Transact(ctx, func(tx *concord.Tx) error {
//		stock, err := tx.Get("stock")
//		if err != nil {
//			return err
//		}
//		return tx.Put("stock", decrement(stock.Value))
//	})
func (c *Client) Transact(ctx context.Context, f func(tx *Tx) error) error {
	return c.TransactWith(ctx, f)
}

// TransactWith is [Client.Transact] with options. The key of [WithIdempotencyKey] must not start with "concord.". If a
// transaction with this key has written within 24 hours, the error has the name "ALREADY_COMMITTED", whatever f returns.
// That error has the result of [Tx.SetResult]. If the client cannot look the key up, as after the end of ctx, the error
// matches [ErrOutcomeUnknown] and that of f.
func (c *Client) TransactWith(ctx context.Context, f func(tx *Tx) error, options ...TxnOption) error {
	inOne := func(all *Keyspaces) error { return f(all.In("")) }
	if key := chosenKeyOf(options); key != nil {
		return c.transactKeyed(ctx, *key, inOne)
	}
	return c.transact(ctx, false, nil, inOne)
}

// transactKeyed runs a transaction with a chosen key. A repeated function sees its own earlier writes, so it may fail or
// write nothing. A lookup of the key then tells whether it was committed before.
func (c *Client) transactKeyed(ctx context.Context, key string, f func(*Keyspaces) error) error {
	const op = "transaction"
	if err := checkKey(op, &key); err != nil {
		return err
	} else if strings.HasPrefix(key, generatedPrefix) {
		return &Error{Op: op, Err: fmt.Errorf("its idempotency key cannot start with %q", generatedPrefix), Next: "choose another key"}
	}
	var (
		last *Keyspaces
		own  error // it may come from another call, whose outcome says nothing about this key
	)
	err := c.transact(ctx, true, &key, func(all *Keyspaces) error {
		last, own = all, f(all)
		return own
	})
	// These errors answer the lookup, or fail each call of this client. An upgrade may reject only the result of a commit.
	settles := func(err error) bool {
		return isNamed(err, "ALREADY_COMMITTED", "IDEMPOTENCY_KEY_REUSED",
			"LOGIN_FAILED", "LOGIN_WITHOUT_PASSWORD", "USER_EMPTY", "INVALID_AUTH_TOKEN", "KEYSPACE_NOT_FOUND", "KEYSPACE_CLOSING")
	}
	if err == nil && last.wrote || own == nil && (settles(err) || errors.Is(err, ErrOutcomeUnknown)) {
		return withKey(err, key)
	}
	_, _, found := c.commitOnce(ctx, op, &key, &storepb.CommitRequest{OfBlock: true})
	if found == nil {
		return err
	} else if settles(found) || isNamed(found, "UPGRADE_NOT_FINALIZED") || codeOf(found) == codes.Unimplemented {
		return withKey(found, key)
	}
	cause := fmt.Errorf("the lookup of an earlier commit has failed: %w", found)
	if err != nil {
		cause = fmt.Errorf("%w; %w", err, cause)
	}
	next := "repeat it with this key"
	if codeOf(found) == codes.PermissionDenied {
		next = "grant the user access to the keyspace, and " + next
	}
	return &Error{Op: op, Name: nameOf(found), MayHaveApplied: true, IdempotencyKey: key, Err: cause, Next: next}
}

// transact runs f until it commits. It reads with the calls of etcd, unless across is set or the keyspace is sharded.
func (c *Client) transact(caller context.Context, across bool, key *string, f func(*Keyspaces) error) error {
	if err := caller.Err(); err != nil {
		return localError("transaction", err)
	}
	ctx, cancel := c.withDeadline(caller)
	defer cancel()
	deadline, _ := ctx.Deadline()
	turn := c.hotKeys.NewTurn(time.Until(deadline))
	defer turn.Release()
	k := &Keyspaces{fallback: &fallback{}}
	awaitTurn := func() bool { return turn.AfterConflict(ctx, k.contended(), k.outdated == nil) }
	return c.untilCommitted(ctx, "transaction", awaitTurn, func() (bool, error) {
		k = &Keyspaces{
			ctx: ctx, client: c, turn: turn, across: across || c.sharded.Load(), rank: k.rank, key: key,
			parts: map[string]*Tx{}, shards: map[shardID]bool{}, fallback: k.fallback,
		}
		k.usesStore = k.across || c.takesCommits() && k.fallback.txn == nil
		err := f(k)
		if !k.across && c.sharded.Load() {
			k.outdated = errSharded
		}
		if k.outdated != nil {
			return false, rerun{k.outdated}
		} else if err = cmp.Or(err, k.failure); err != nil {
			return false, err
		} else if caller.Err() != nil {
			return false, localError("transaction", caller.Err())
		}
		done, err := k.commit()
		if !k.across && isNamed(err, "KEYSPACE_IS_SHARDED") && !errors.Is(err, ErrOutcomeUnknown) {
			across, k.outdated = true, errSharded
			return false, nil
		}
		return done, err
	})
}

// takesCommits tells whether transactions in an unsharded keyspace commit with Store.
func (c *Client) takesCommits() bool {
	rejected := c.storeRejected.Load()
	return c.concordKV.Load() && (rejected == nil || time.Since(*rejected) > storePause)
}

// untilCommitted repeats the run of a transaction while it returns false, and nil or a rerun. It pauses after a
// conflict, unless awaitTurn is set and returns true. ctx must come from withDeadline.
func (c *Client) untilCommitted(ctx context.Context, op string, awaitTurn func() bool, once func() (bool, error)) error {
	var down error // the last error, if it names an unavailable shard
	for run, pause := 1, minConflictPause; ; run, pause = run+1, min(2*pause, maxConflictPause) {
		done, err := once()
		late := run > 1 && ctx.Err() != nil && errors.Is(err, ctx.Err()) && !errors.Is(err, ErrOutcomeUnknown)
		reported, again := err.(rerun)
		switch {
		case done:
			return nil
		case again && namesShard(reported.error):
			down = reported.error
		case again, err == nil:
			down = nil
		case late && !namesShard(err):
		default:
			return err
		}
		if down != nil || awaitTurn == nil || !awaitTurn() {
			backoff.Sleep(ctx, rand.N(pause))
		}
		if ctx.Err() != nil && c.ctx.Err() == nil && down != nil {
			cause := down.(*Error)
			cause.Err = fmt.Errorf("%w: %w", plainError{cause.Err}, ctx.Err())
			return cause
		} else if err := c.endOfWait(ctx, op); err != nil {
			return err
		}
	}
}

// endOfWait returns the error of a transaction that has waited for others, or nil if it can continue.
func (c *Client) endOfWait(ctx context.Context, op string) error {
	if c.ctx.Err() != nil {
		return localError(op, ErrClosed)
	} else if ctx.Err() != nil {
		return &Error{Op: op, Err: fmt.Errorf("%w: %w", ErrConflict, ctx.Err()), Next: nextStep(ErrConflict)}
	}
	return nil
}

// fail returns err, and remembers it for the commit unless it is nil.
func (tx *Tx) fail(err error) error {
	tx.run.failure = cmp.Or(tx.run.failure, err)
	return err
}

func (tx *Tx) hasRead(key string) bool {
	_, read := tx.reads[key]
	return read || slices.ContainsFunc(tx.scans, func(keys KeyRange) bool { return keys.Contains(key) })
}

// Get returns a key, or [ErrKeyNotFound].
func (tx *Tx) Get(key string) (KeyValue, error) {
	op := describe("get", key)
	if err := tx.resolve(op, key); err != nil {
		return KeyValue{}, err
	}
	if kv, exists := tx.current(key); exists {
		return kv, nil
	}
	return KeyValue{}, &Error{Op: op, Err: ErrKeyNotFound}
}

// GetMany is [Client.GetMany] with the changes of this transaction. It reads the keys that the transaction has neither
// read nor written, in few requests. Each of them counts as a condition of the commit.
func (tx *Tx) GetMany(keys ...string) ([]*KeyValue, error) {
	op := fmt.Sprintf("get %d keys", len(keys))
	if slices.Contains(keys, "") {
		return nil, tx.fail(localError(op, rpctypes.ErrEmptyKey))
	} else if err := tx.resolve(op, keys...); err != nil {
		return nil, err
	}
	results := make([]*KeyValue, len(keys))
	for i, key := range keys {
		if kv, exists := tx.current(key); exists {
			results[i] = &kv
		}
	}
	return results, nil
}

// resolve reads the keys that are not written, and computes their adds.
func (tx *Tx) resolve(op string, keys ...string) error {
	err := tx.load(op, slices.DeleteFunc(slices.Clone(keys), tx.uses)...)
	for i := 0; i < len(keys) && err == nil; i++ {
		err = tx.resolveAdd(keys[i])
	}
	return err
}

// current returns a key that is read or written, with the changes of this transaction.
func (tx *Tx) current(key string) (_ KeyValue, exists bool) {
	kv := tx.reads[key]
	if w, written := tx.writes[key]; written {
		kv.Key, kv.Value = key, w.value
		return kv, !w.deleted
	}
	return kv, kv.ModRevision != 0
}

// load reads those of the keys that the transaction has not read.
func (tx *Tx) load(op string, keys ...string) error {
	var unread []KeyRange
	for _, key := range slices.Compact(slices.Sorted(slices.Values(keys))) {
		if !tx.hasRead(key) {
			unread = append(unread, Key(key))
		}
	}
	if len(unread) == 0 {
		return nil
	}
	return tx.read(op, unread...)
}

// Guard lets the transaction commit only while a lock or a leadership of this keyspace is held. The other keys of
// the transaction can be in any shard. If the hold has ended, the error matches [ErrLeaseLost]. The transaction then
// fails without a change and without another run, even if its function ignores the error.
func (tx *Tx) Guard(holder Holder) error {
	op := describe("guard with", holder.Key())
	err := tx.load(op, holder.Key())
	if kv := tx.reads[holder.Key()]; err == nil && (kv.CreateRevision == 0 || kv.CreateRevision != holder.Token()) {
		cause := fmt.Errorf("%w: the key of the holder is gone", ErrLeaseLost)
		err = &Error{Op: op, Err: cause, Next: "stop the work that needs the lock, then acquire it again"}
	}
	return tx.fail(err)
}

// Scan returns the keys of a range in order, at most 10,000. With etcd, each key counts as one of the 128 conditions
// that it accepts by default.
func (tx *Tx) Scan(keys KeyRange) (found []KeyValue, _ error) {
	if err := tx.read("scan "+keys.String(), keys); err != nil {
		return nil, err
	}
	known := slices.Concat(keysIn(keys, tx.reads), keysIn(keys, tx.writes), keysIn(keys, tx.adds))
	slices.Sort(known)
	for _, key := range slices.Compact(known) {
		if err := tx.resolveAdd(key); err != nil {
			return nil, err
		} else if kv, exists := tx.current(key); exists {
			found = append(found, kv)
		}
	}
	return found, nil
}

func keysIn[V any](keys KeyRange, all map[string]V) []string {
	return slices.DeleteFunc(slices.Collect(maps.Keys(all)), func(key string) bool { return !keys.Contains(key) })
}

// Put sets a key when the transaction is applied.
func (tx *Tx) Put(key string, value []byte, options ...PutOption) error {
	s := settingsOf(options)
	if err := s.checkInTxn(); err != nil {
		return tx.fail(localError(describe("put", key), err))
	}
	return tx.buffer("put", key, write{putSettings: s, value: value})
}

// Delete removes a key when the transaction is applied.
func (tx *Tx) Delete(key string) error { return tx.buffer("delete", key, write{deleted: true}) }

// SetResult attaches at most 1,024 bytes, such as a generated ID, to the commit of a transaction with an idempotency key.
// If this run writes, a repetition of the transaction gets them from [Error.EarlierResult]. Each run starts without a
// result, and the last call in any keyspace counts.
func (tx *Tx) SetResult(result []byte) error {
	const op = "set the result"
	if tx.run.key == nil {
		cause := errors.New("only a transaction with an idempotency key stores a result")
		return tx.fail(&Error{Op: op, Err: cause, Next: "pass WithIdempotencyKey to TransactWith"})
	} else if len(result) > maxResultBytes {
		cause := fmt.Errorf("the result has %d bytes, and at most %d are allowed", len(result), maxResultBytes)
		return tx.fail(&Error{Op: op, Err: cause, Next: "put larger data into a key"})
	}
	tx.run.result = slices.Clone(result)
	return nil
}

// buffer keeps a write for the commit. An add that the write replaces must still be valid.
func (tx *Tx) buffer(op, key string, w write) error {
	if key == "" {
		return tx.fail(localError(op, rpctypes.ErrEmptyKey))
	} else if err := tx.resolveAdd(key); err != nil {
		return err
	}
	tx.writes[key] = w
	tx.run.turn.Wrote(hotkeys.Key{Keyspace: tx.keyspace, Name: key})
	return nil
}

// awaitTurn waits for the other transactions of the client if a range has a contended key.
func (tx *Tx) awaitTurn(op string, ranges []KeyRange) error {
	if tx.run.ctx.Err() != nil {
		return nil // the read fails, and no other transaction is the cause
	}
	acquired := slices.ContainsFunc(ranges, func(keys KeyRange) bool {
		if keys.to == "" {
			return tx.run.turn.BeforeRead(tx.run.ctx, hotkeys.Key{Keyspace: tx.keyspace, Name: keys.from})
		}
		return tx.run.turn.BeforeScan(tx.run.ctx, tx.keyspace, keys.Contains)
	})
	if acquired && tx.revision != 0 {
		// The revision is older than the commits of the earlier holders. It can advance if the reads so far are still
		// true. The get makes that check linearizable. After a failure, the old revision stays valid.
		check := Txn{If: tx.conditions(), Then: []Op{OpGet(ranges[0].from)}}
		if result, err := tx.run.client.commit(tx.run.ctx, request{op: op, repeatable: true}, check); err == nil && result.Succeeded {
			tx.revision = result.Revision
		}
	}
	return tx.run.client.endOfWait(tx.run.ctx, op)
}

// read adds ranges to the reads, from the state that this transaction sees.
func (tx *Tx) read(op string, ranges ...KeyRange) error {
	var found []KeyValue
	err := tx.awaitTurn(op, ranges)
	if err == nil && tx.run.across {
		found, err = tx.run.read(op, tx.keyspace, ranges)
	} else if err == nil {
		for batch := range slices.Chunk(ranges, maxBatchedReads) {
			var pairs []KeyValue
			if pairs, err = tx.readRevision(op, batch); err != nil {
				break
			}
			found = append(found, pairs...)
		}
	}
	if err != nil {
		return tx.fail(err)
	}
	for _, keys := range ranges {
		if keys.to == "" {
			tx.reads[keys.from] = KeyValue{}
		} else {
			tx.scans = append(tx.scans, keys)
		}
	}
	for _, kv := range found {
		tx.reads[kv.Key] = kv
	}
	return nil
}

// readRevision reads in an unsharded keyspace.
func (tx *Tx) readRevision(op string, ranges []KeyRange) (found []KeyValue, _ error) {
	var reads []clientv3.Op
	for _, keys := range ranges {
		reads = append(reads, (&readSettings{revision: tx.revision}).op(keys))
	}
	c, read := tx.run.client, reads[0]
	if len(reads) > 1 {
		read = clientv3.OpTxn(nil, reads, nil)
	}
	answer, err := c.do(tx.run.ctx, request{op: op, repeatable: true, transactional: true}, read)
	if errors.Is(err, ErrCompacted) && tx.revision != 0 {
		tx.run.outdate(err) // another client has compacted the state that the function still reads
	}
	if err != nil {
		return nil, err
	} else if c.sharded.Load() {
		return nil, &Error{Op: op, Err: errSharded}
	}
	tx.revision = cmp.Or(tx.revision, headerOf(answer).Revision)
	for i, keys := range ranges {
		result := &storepb.RangeResult{Revision: tx.revision}
		if len(reads) == 1 {
			result.Pairs = answer.Get().Kvs
		} else {
			result.Pairs = answer.Txn().Responses[i].GetResponseRange().GetKvs()
		}
		result.Count = int64(len(result.Pairs))
		tx.run.note(&storepb.KeyRange{Keyspace: tx.keyspace, Key: []byte(keys.from), RangeEnd: []byte(keys.to)}, result)
		found = append(found, allFromWire(result.Pairs)...)
	}
	return found, nil
}

// conditions hold while all reads are still true.
func (tx *Tx) conditions() (all []Condition) {
	for key, kv := range tx.reads {
		all = append(all, ModRevisionIs(key, kv.ModRevision))
	}
	for _, keys := range tx.scans {
		all = append(all, NoneChangedAfter(keys, tx.revision))
	}
	return all
}

// commit applies the changes with the Txn of etcd. It returns false if a key that was read has changed.
func (tx *Tx) commit() (bool, error) {
	if len(tx.writes) == 0 {
		return true, nil // all reads saw one state
	}
	txn := Txn{If: tx.conditions()}
	for key, w := range tx.writes {
		if w.deleted {
			txn.Then = append(txn.Then, OpDelete(Key(key)))
		} else {
			txn.Then = append(txn.Then, Op{etcd: w.op(key, w.value)})
		}
	}
	result, err := tx.run.client.commit(tx.run.ctx, request{op: "transaction", change: true, transactional: true}, txn)
	// The generated key names only the commit of this run, so a repeated transaction could not use it.
	err = withKey(err, "")
	return result.Succeeded, err
}
