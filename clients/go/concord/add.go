package concord

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strconv"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"concordkv.invalid/concordkv.git/clients/go/internal/storepb"
)

// maxAddCommits limits the commits of an add, each of which follows a failed one whose response was lost.
const maxAddCommits = 10

var integer = regexp.MustCompile(`^-?[0-9]{1,19}$`)

// Bound limits the sum of a [Client.Add] or a [Tx.Add].
type Bound interface{ applyAdd(*addition) }

// AddOption changes an add: [Min], [Max], [WithTTL], [WithLease] or [WithIdempotencyKey].
type AddOption = Bound

type bound func(*addition)

func (b bound) applyAdd(a *addition) { b(a) }

// Min rejects an add whose sum would be less than n.
func Min(n int64) Bound { return bound(func(a *addition) { a.min = n }) }

// Max rejects an add whose sum would be greater than n.
func Max(n int64) Bound { return bound(func(a *addition) { a.max = n }) }

type addition struct {
	key             string
	delta, min, max int64

	// expiry has the TTL or the lease of a key that the add creates, and the idempotency key.
	expiry putSettings
}

func newAddition(key string, delta int64, options []AddOption) (addition, error) {
	a := addition{key: key, delta: delta, min: math.MinInt64, max: math.MaxInt64}
	for _, each := range options {
		each.applyAdd(&a)
	}
	switch s := a.expiry; {
	case key == "":
		return a, localError("add", rpctypes.ErrEmptyKey)
	case s.previous != nil || s.keepLease:
		return a, &Error{Op: a.op(), Err: errors.New("an add takes neither Previous nor KeepLease"), Next: "leave it out"}
	case s.ttl != nil && s.lease != 0:
		return a, localError(a.op(), errTwoLeases)
	case s.ttl != nil:
		return a, checkTTL(a.op(), *s.ttl)
	}
	return a, nil
}

// checkedSum returns a+b, and whether it fits into 64 bits.
func checkedSum(a, b int64) (int64, bool) { return a + b, (a+b < a) == (b < 0) }

// followedBy returns the one add that succeeds exactly if a and then next do, or false if there is none.
// clients/contract/adds.tsv has the rules.
func (a addition) followedBy(next addition) (addition, bool) {
	delta, possible := checkedSum(a.delta, next.delta)
	// After a delta of the opposite sign, only a bound can reveal that the first sum overflows.
	if a.min != math.MinInt64 || a.delta < 0 && next.delta > 0 {
		shifted, fits := checkedSum(a.min, next.delta)
		next.min, possible = max(next.min, shifted), possible && fits
	}
	if a.max != math.MaxInt64 || a.delta > 0 && next.delta < 0 {
		shifted, fits := checkedSum(a.max, next.delta)
		next.max, possible = min(next.max, shifted), possible && fits
	}
	next.delta, next.expiry = delta, a.expiry
	return next, possible && next.min <= next.max
}

func (a addition) op() string { return describe("add to", a.key) }

func (a addition) toWire(keyspace string) *storepb.Write {
	add := &storepb.Add{Key: []byte(a.key), Delta: a.delta, Lease: int64(a.expiry.lease)}
	if a.min != math.MinInt64 {
		add.Min = &a.min
	}
	if a.max != math.MaxInt64 {
		add.Max = &a.max
	}
	if a.expiry.ttl != nil {
		add.TTL = wholeSeconds(*a.expiry.ttl)
	}
	if add.TTL != 0 || add.Lease != 0 {
		return &storepb.Write{Keyspace: keyspace, ExpiringAdd: add}
	}
	return &storepb.Write{Keyspace: keyspace, Add: add}
}

// sum computes the new value as a member does, with the same errors.
func (a addition) sum(value []byte) (int64, error) {
	old, err := strconv.ParseInt(string(value), 10, 64)
	if err != nil || !integer.Match(value) {
		return 0, a.refusal("NOT_AN_INTEGER", "cannot add to a value that is not a decimal 64-bit integer", "")
	}
	sum, fits := checkedSum(old, a.delta)
	if !fits {
		return 0, a.refusal("INTEGER_OVERFLOW", "the sum does not fit into 64 bits", "")
	}
	if sum < a.min || sum > a.max {
		details := fmt.Sprint(", delta ", a.delta)
		if a.min != math.MinInt64 {
			details += fmt.Sprint(", min ", a.min)
		}
		if a.max != math.MaxInt64 {
			details += fmt.Sprint(", max ", a.max)
		}
		return 0, a.refusal("OUT_OF_BOUNDS", "the sum would be out of bounds", details)
	}
	return sum, nil
}

func (a addition) refusal(name, text, details string) error {
	const namedBytes = 100
	key := a.key[:min(len(a.key), namedBytes)]
	if !strconv.CanBackquote(key) {
		key = fmt.Sprintf("%#x", key)
	}
	if len(a.key) > namedBytes {
		key += "..."
	}
	cause := status.Errorf(codes.FailedPrecondition, "concordkv: %s: key %s%s. Nothing was written", text, key, details)
	e := &Error{Op: a.op(), Name: name, Err: cause}
	if name == "OUT_OF_BOUNDS" {
		e.Key = a.key
	}
	return e
}

// Add atomically adds delta to the value of a key, and returns the sum. The value is a signed 64-bit integer as decimal
// text; a missing key counts as 0. An existing key keeps its lease; a new one gets that of [WithTTL] or [WithLease].
// It needs ConcordKV; [Tx.Add] also works with etcd.
//
// An [Error] with the name "NOT_AN_INTEGER", "INTEGER_OVERFLOW" or "OUT_OF_BOUNDS" has changed nothing.
func (c *Client) Add(ctx context.Context, key string, delta int64, options ...AddOption) (sum int64, _ error) {
	a, err := newAddition(key, delta, options)
	if err = cmp.Or(err, checkKey(a.op(), a.expiry.key)); err != nil {
		return 0, err
	}
	ctx, cancel := c.withDeadline(ctx)
	defer cancel()
	op, failures, failed := a.op(), 0, false
	err = c.untilCommitted(ctx, op, nil, func() (bool, error) {
		commit := &storepb.CommitRequest{Writes: []*storepb.Write{a.toWire("")}}
		answer, key, err := c.commitOnce(ctx, op, a.expiry.key, commit)
		switch {
		case err != nil:
			return false, rerunAfterConflict(withKey(err, key))
		case !answer.Committed && asksAgain(a.expiry.key):
			failed = true
			cause := errors.New("the add was not applied, and never will be with this key")
			return false, &Error{Op: op, Err: cause, Next: "repeat it without the key"}
		case !answer.Committed:
			if failures++; failures == maxAddCommits {
				return false, &Error{Op: op, Err: fmt.Errorf("%w: %d commits have failed", ErrUnavailable, failures), Next: "retry"}
			}
			return false, nil
		case answer.Sum == nil:
			cause := errors.New("the add was applied, but its result is no longer known")
			return false, &Error{Op: op, MayHaveApplied: true, Err: cause, Next: "read the key, and do not repeat the add", IdempotencyKey: key}
		}
		sum = *answer.Sum
		return true, nil
	})
	if failed {
		return 0, err
	}
	return sum, keepUnknown(err, a.expiry.key)
}

// explainUnsupportedAdd rewrites etcd's refusal of a commit with an add.
func explainUnsupportedAdd(commit *storepb.CommitRequest, err error) error {
	isAdd := func(w *storepb.Write) bool { return w.Add != nil || w.ExpiringAdd != nil }
	if e, ok := err.(*Error); ok && codeOf(e) == codes.Unimplemented && slices.ContainsFunc(commit.Writes, isAdd) {
		e.Err = fmt.Errorf("an atomic add needs ConcordKV: %w", plainError{e.Err})
		e.Next = "with etcd, use Tx.Add in Transact"
	}
	return err
}

// Add is [Client.Add] as a part of the transaction. Except with etcd, an add to a key that
// the transaction does not otherwise use needs no read, and causes no rerun. Several such adds to one key
// become one, with the TTL or the lease of the first, if their bounds allow that. Otherwise the client reads the key
// and puts the sum.
//
// A failed add ends the transaction without a change and without another run, even if its function ignores the error.
// The error comes from Add, from a later use of the key, or from the commit.
func (tx *Tx) Add(key string, delta int64, options ...AddOption) error {
	a, err := newAddition(key, delta, options)
	if a.expiry.key != nil {
		err = localError(a.op(), errMisplacedKey)
	}
	if first, found := tx.adds[key]; found && err == nil {
		if both, possible := first.followedBy(a); possible {
			tx.adds[key] = both
			return nil
		}
		err = tx.resolveAdd(key)
	}
	if err == nil && tx.run.usesStore && !tx.run.fallback.sums && !tx.uses(key) {
		tx.adds[key] = a
	} else if err == nil {
		err = tx.putSum(a)
	}
	return tx.fail(err)
}

func (tx *Tx) uses(key string) bool {
	_, written := tx.writes[key]
	return written || tx.hasRead(key)
}

// resolveAdd replaces the unread add to a key, if there is one, by a read and a put.
func (tx *Tx) resolveAdd(key string) error {
	a, found := tx.adds[key]
	if !found {
		return nil
	}
	delete(tx.adds, key)
	return tx.fail(tx.putSum(a))
}

func (tx *Tx) putSum(a addition) error {
	w, written := tx.writes[a.key]
	if !written {
		if err := tx.load(a.op(), a.key); err != nil {
			return err
		}
		w.keepLease = tx.reads[a.key].Lease != 0
	}
	old, exists := tx.current(a.key)
	if !exists {
		old.Value, w.putSettings = []byte("0"), a.expiry
	}
	sum, err := a.sum(old.Value)
	if err != nil {
		return err
	}
	return tx.buffer("add", a.key, write{putSettings: w.putSettings, value: strconv.AppendInt(nil, sum, 10)})
}
