package concord

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
)

const (
	minConflictPause = 2 * time.Millisecond
	maxConflictPause = 200 * time.Millisecond
)

// Tx reads and changes keys inside [Client.Transact]. It is not safe for concurrent use.
type Tx struct {
	ctx    context.Context
	client *Client

	// across is set if this is the part of a transaction in one of its keyspaces.
	across   *Keyspaces
	keyspace string

	// revision is the state that all reads see. The first read selects it.
	revision int64
	reads    map[string]KeyValue // a missing key has ModRevision 0
	scans    []KeyRange
	writes   map[string]write
}

type write struct {
	value   []byte
	options []PutOption
	deleted bool
}

// Transact runs f and applies its changes at once, if the keys that f read are unchanged.
// Otherwise it runs f again, until ctx ends or, if ctx has no deadline, [Config.RequestTimeout] is
// over: the error then is [ErrConflict].
//
// All reads of f see the same state of the store, and the own changes on top. The changes become
// visible to others when Transact returns nil. If f returns an error, Transact returns it and changes
// nothing. f must have no side effects, since it may run several times.
//
// If the answer to the changes gets lost, the client sends them again if f has read a key that it changes:
// they cannot be applied twice then. If it stays unclear whether they were applied, the error is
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
	if c.sharded.Load() {
		return c.TransactAcross(ctx, func(all *Keyspaces) error { return f(all.In("")) })
	}
	return c.untilCommitted(ctx, func(ctx context.Context) (bool, error) {
		tx := c.newTx(ctx)
		err := f(tx)
		switch {
		case err == nil:
			return tx.commit()
		case errors.Is(err, ErrCompacted) && tx.revision != 0:
			return false, nil // another client has compacted the state that f still reads
		}
		return false, err
	})
}

func (c *Client) newTx(ctx context.Context) *Tx {
	return &Tx{ctx: ctx, client: c, reads: map[string]KeyValue{}, writes: map[string]write{}}
}

// untilCommitted repeats the run of a transaction while it returns neither true nor an error.
func (c *Client) untilCommitted(ctx context.Context, once func(context.Context) (bool, error)) error {
	ctx, cancel := c.withDeadline(ctx)
	defer cancel()
	for run, pause := 1, minConflictPause; ; run, pause = run+1, min(2*pause, maxConflictPause) {
		done, err := once(ctx)
		late := run > 1 && ctx.Err() != nil && errors.Is(err, ctx.Err()) && !errors.Is(err, ErrOutcomeUnknown)
		switch {
		case done:
			return nil
		case err == nil, late:
		default:
			return err
		}
		if sleep(ctx, rand.N(pause)); c.ctx.Err() != nil {
			return &Error{Op: "transaction", Err: ErrClosed, Next: nextStep(ErrClosed)}
		}
		if ctx.Err() != nil {
			return &Error{Op: "transaction", Err: fmt.Errorf("%w: %w", ErrConflict, ctx.Err()), Next: nextStep(ErrConflict)}
		}
	}
}

// Get returns a key, or [ErrKeyNotFound].
func (tx *Tx) Get(key string) (KeyValue, error) {
	kv, known := tx.reads[key]
	if w, written := tx.writes[key]; written {
		if w.deleted {
			return KeyValue{}, &Error{Op: describe("get", key), Err: ErrKeyNotFound}
		}
		kv.Key, kv.Value = key, w.value
		return kv, nil
	}
	if !known {
		op := describe("get", key)
		result, err := tx.read(op, Key(key))
		if err != nil {
			return KeyValue{}, err
		}
		if len(result) > 0 {
			kv = result[0]
		}
		tx.reads[key] = kv
	}
	if kv.ModRevision == 0 {
		return KeyValue{}, &Error{Op: describe("get", key), Err: ErrKeyNotFound}
	}
	return kv, nil
}

// Scan returns the keys of a range in order. Each key counts as one of the 128 conditions that a server
// accepts by default, so use it for small ranges.
func (tx *Tx) Scan(keys KeyRange) ([]KeyValue, error) {
	found, err := tx.read("scan "+keys.String(), keys)
	if err != nil {
		return nil, err
	}
	tx.scans = append(tx.scans, keys)
	var result []KeyValue
	for _, kv := range found {
		tx.reads[kv.Key] = kv
		if _, written := tx.writes[kv.Key]; !written {
			result = append(result, kv)
		}
	}
	for key, w := range tx.writes {
		if !w.deleted && keys.Contains(key) {
			kv := tx.reads[key]
			kv.Key, kv.Value = key, w.value
			result = append(result, kv)
		}
	}
	slices.SortFunc(result, func(a, b KeyValue) int { return strings.Compare(a.Key, b.Key) })
	return result, nil
}

// Put sets a key when the transaction is applied.
func (tx *Tx) Put(key string, value []byte, options ...PutOption) error {
	if key == "" {
		return &Error{Op: "put", Err: rpctypes.ErrEmptyKey}
	}
	if settingsOf(options).ttl != nil {
		return &Error{Op: describe("put", key), Err: errTTLInTxn, Next: nextStep(errTTLInTxn)}
	}
	tx.writes[key] = write{value: value, options: options}
	return nil
}

// Delete removes a key when the transaction is applied.
func (tx *Tx) Delete(key string) error {
	if key == "" {
		return &Error{Op: "delete", Err: rpctypes.ErrEmptyKey}
	}
	tx.writes[key] = write{deleted: true}
	return nil
}

// read returns the keys of a range from the state that this transaction sees.
func (tx *Tx) read(op string, keys KeyRange) ([]KeyValue, error) {
	if tx.across != nil {
		return tx.across.read(op, tx.keyspace, keys)
	}
	s := readSettings{revision: tx.revision}
	answer, err := tx.client.do(tx.ctx, request{op: op, repeatable: true}, getOp(keys, &s))
	if err != nil {
		return nil, err
	}
	if tx.revision == 0 {
		tx.revision = answer.Get().Header.Revision
	}
	return allFromWire(answer.Get().Kvs), nil
}

// commit applies the changes. It returns false if a key that was read has changed.
func (tx *Tx) commit() (bool, error) {
	if len(tx.writes) == 0 {
		return true, nil // all reads saw one state
	}
	var (
		txn     Txn
		guarded bool
		doubt   bool
	)
	for key, kv := range tx.reads {
		txn.If = append(txn.If, ModRevisionIs(key, kv.ModRevision))
	}
	for _, keys := range tx.scans {
		txn.If = append(txn.If, NoneChangedAfter(keys, tx.revision))
	}
	for key, w := range tx.writes {
		if kv, read := tx.reads[key]; read && (kv.ModRevision != 0 || !w.deleted) {
			guarded = true
		}
		if w.deleted {
			txn.Then = append(txn.Then, OpDelete(Key(key)))
		} else {
			txn.Then = append(txn.Then, OpPut(key, w.value, w.options...))
		}
	}
	// If the changes make a condition false, they are applied once, however often they are sent.
	r := request{op: "transaction", change: true, repeatable: guarded, patient: true, doubt: &doubt}
	result, err := tx.client.commit(tx.ctx, r, txn)
	if err == nil && !result.Succeeded && doubt {
		// Either an earlier copy has changed the keys, or another client.
		cause := errors.New("the connection was lost before the response, and the keys have changed since")
		err = &Error{Op: r.op, MayHaveApplied: true, Err: cause, Next: "retry with a condition"}
	}
	return result.Succeeded, err
}
