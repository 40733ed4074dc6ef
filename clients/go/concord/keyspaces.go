package concord

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	"concordkv.invalid/concordkv.git/clients/go/internal/hotkeys"
	"concordkv.invalid/concordkv.git/clients/go/internal/storepb"
)

const maxScannedKeys = 10_000

// Keyspaces is one run of the function of [Client.TransactAcross]. It is not safe for concurrent use.
type Keyspaces struct {
	ctx    context.Context
	client *Client
	turn   *hotkeys.Turn
	parts  map[string]*Tx

	// across tells whether the run reads with Store. Otherwise it has one part, in an unsharded keyspace, and reads at
	// one revision, so that a function that only reads never runs again.
	across bool

	// usesStore tells whether the run commits with Store, and not with the Txn of etcd.
	usesStore bool

	fallback *fallback

	// key is the idempotency key from the application, or nil. It needs across.
	key *string

	// result is that of [Tx.SetResult].
	result []byte

	// wrote tells whether the commit of this run has applied writes.
	wrote bool

	// rank keeps the place of the transaction in the queues for locks.
	rank []byte

	// versions has the reads so far. Each further read has the cluster check them.
	versions []*storepb.ReadVersion
	shards   map[shardID]bool

	// failure is the first error of an operation. It prevents the commit.
	failure error

	// outdated is the conflict that has ended the run, or nil.
	outdated error
}

// fallback has what the rejected commits of a transaction change for its later runs.
type fallback struct {
	// sums says that the client computes all sums, so that a validator can check them.
	sums bool

	// txn is the reason to commit with the Txn of etcd, or nil: the server lacks Store, release 1.2 asks for the
	// setting "transactions", or the commit exceeds its limits, which a raised --max-txn-ops can permit.
	txn error
}

type shardID struct {
	keyspace string
	shard    uint64
}

// TransactAcross is [Client.Transact] over all keyspaces that permit transactions. It needs ConcordKV.
func (c *Client) TransactAcross(ctx context.Context, f func(tx *Keyspaces) error) error {
	return c.TransactAcrossWith(ctx, f)
}

// TransactAcrossWith is [Client.TransactAcross] with the options of [Client.TransactWith].
func (c *Client) TransactAcrossWith(ctx context.Context, f func(tx *Keyspaces) error, options ...TxnOption) error {
	if key := chosenKeyOf(options); key != nil {
		return c.transactKeyed(ctx, *key, f)
	}
	return c.transact(ctx, true, nil, f)
}

// In returns the part of the transaction in a keyspace. The empty name is the keyspace of the client.
func (k *Keyspaces) In(keyspace string) *Tx {
	keyspace = cmp.Or(keyspace, k.client.cfg.Keyspace)
	if k.parts[keyspace] == nil {
		k.parts[keyspace] = &Tx{
			run: k, keyspace: keyspace, reads: map[string]KeyValue{}, writes: map[string]write{}, adds: map[string]addition{},
		}
	}
	return k.parts[keyspace]
}

// outdate lets the function run again after a conflict, unless it has already failed.
func (k *Keyspaces) outdate(conflict error) {
	if k.failure == nil {
		k.outdated = conflict
	}
}

// read returns the pairs of ranges, with one request.
func (k *Keyspaces) read(op, keyspace string, ranges []KeyRange) (found []KeyValue, _ error) {
	read := &storepb.ReadRequest{Limit: maxScannedKeys, Validate: k.versions}
	for _, keys := range ranges {
		read.Ranges = append(read.Ranges, &storepb.KeyRange{Keyspace: keyspace, Key: []byte(keys.from), RangeEnd: []byte(keys.to)})
	}
	r := request{op: op, repeatable: true, transactional: true}
	answer, err := callStore[storepb.ReadResponse](k.ctx, k.client, r, "Read", read)
	if err != nil && !conflict(err) {
		return nil, err
	}
	if err != nil || len(k.versions) > 0 && !answer.Unchanged {
		changed := &Error{Op: op, Err: ErrConflict}
		k.outdate(cmp.Or[error](err, changed))
		return nil, changed
	}
	for i, result := range answer.Results {
		if result.Count > maxScannedKeys {
			cause := fmt.Errorf("a transaction scans at most %d keys at once, not %d", maxScannedKeys, result.Count)
			return nil, &Error{Op: op, Err: cause, Next: "scan smaller ranges"}
		}
		k.note(read.Ranges[i], result)
		found = append(found, allFromWire(result.Pairs)...)
	}
	return found, nil
}

// note keeps the version and the shards of a read.
func (k *Keyspaces) note(span *storepb.KeyRange, result *storepb.RangeResult) {
	version := &storepb.ReadVersion{Range: span, Count: result.Count}
	if len(span.RangeEnd) > 0 {
		version.Revision, version.Shards = result.Revision, result.Shards
	} else if len(result.Pairs) > 0 {
		version.Revision = result.Pairs[0].ModRevision
	}
	k.versions = append(k.versions, version)
	if len(result.Shards) == 0 {
		k.shards[shardID{span.Keyspace, 0}] = true
	}
	for _, each := range result.Shards {
		k.shards[shardID{span.Keyspace, each.Shard}] = true
	}
}

// doubtful tells whether a key may have appeared and vanished between the checks of two shards. Only
// the locks of a commit exclude this.
func (k *Keyspaces) doubtful() bool {
	return len(k.shards) > 1 && slices.ContainsFunc(k.versions, func(v *storepb.ReadVersion) bool {
		return v.Count == 0 || len(v.Range.RangeEnd) > 0
	})
}

// contended returns the keys that the run has both read and written, in order.
func (k *Keyspaces) contended() (keys []hotkeys.Key) {
	for _, keyspace := range slices.Sorted(maps.Keys(k.parts)) {
		for _, key := range slices.Sorted(maps.Keys(k.parts[keyspace].writes)) {
			if k.parts[keyspace].hasRead(key) {
				keys = append(keys, hotkeys.Key{Keyspace: keyspace, Name: key})
			}
		}
	}
	return keys
}

// commit applies the changes. It returns false if a key that was read has changed.
func (k *Keyspaces) commit() (done bool, err error) {
	var revocations []func()
	defer func() {
		if !done && !errors.Is(err, ErrOutcomeUnknown) && !errors.Is(err, ErrUnavailable) {
			for _, revoke := range revocations {
				revoke()
			}
		}
	}()
	// A key that an add creates with a TTL gets its lease only now, so that a replaced write costs none.
	for keyspace, tx := range k.parts {
		for key, w := range tx.writes {
			if w.ttl == nil {
				continue
			}
			ctx := k.client.in(k.ctx, keyspace)
			granted, err := k.client.grant(ctx, *w.ttl)
			if err != nil {
				return false, err
			}
			w.lease = LeaseID(granted.ID)
			tx.writes[key] = w
			revocations = append(revocations, func() { _ = k.client.revoke(ctx, w.lease, false) }) // otherwise it expires
		}
	}
	return k.send()
}

func (k *Keyspaces) send() (bool, error) {
	if !k.usesStore {
		done, err := k.In("").commit()
		if isNamed(err, "TOO_MANY_OPERATIONS", "REQUEST_TOO_LARGE") && exceedsCommit(k.fallback.txn) {
			err = k.fallback.txn
		} else if e, ok := errors.AsType[*Error](err); ok && e.Name == "TOO_MANY_OPERATIONS" {
			e.Next = "each key that the transaction reads or scans is a condition, " +
				"and --max-txn-ops allows 128 conditions and 128 writes by default"
		}
		return done, err
	}
	commit := &storepb.CommitRequest{Validate: k.versions, Writes: k.writes(), Rank: k.rank, OfBlock: k.key != nil, Result: k.result}
	if len(commit.Writes) == 0 && !k.doubtful() {
		return true, nil
	}
	answer, _, err := k.client.commitOnce(k.ctx, "transaction", k.key, commit)
	if err != nil && k.fallBack(err) {
		return false, nil
	} else if err != nil {
		return false, rerunAfterConflict(err)
	}
	k.rank, k.wrote = answer.Rank, answer.Committed && len(commit.Writes) > 0
	return answer.Committed, nil
}

func exceedsCommit(err error) bool {
	return isNamed(err, "TRANSACTION_LIMIT", "TRANSACTION_TOO_LARGE", "TRANSACTION_RANGE_TOO_LARGE")
}

// fallBack tells whether the next run can avoid the failure of a commit, and prepares that.
func (k *Keyspaces) fallBack(err error) bool {
	switch {
	case errors.Is(err, ErrOutcomeUnknown):
		return false
	case isNamed(err, "ADD_TO_VALIDATED_KEY") && !k.fallback.sums:
		k.fallback.sums = true
	case k.across:
		return false
	case exceedsCommit(err):
		k.fallback.txn = err
	case codeOf(err) == codes.Unimplemented || isNamed(err, "KEYSPACE_WITHOUT_TRANSACTIONS"):
		k.fallback.txn = err
		k.client.storeRejected.Store(new(time.Now()))
	default:
		return false
	}
	return true
}

func (k *Keyspaces) writes() []*storepb.Write {
	var all []*storepb.Write
	for keyspace, tx := range k.parts {
		for key, w := range tx.writes {
			change := &storepb.Write{Keyspace: keyspace}
			if w.deleted {
				change.DeleteRange = &pb.DeleteRangeRequest{Key: []byte(key)}
			} else {
				change.Put = &pb.PutRequest{Key: []byte(key), Value: w.value, Lease: int64(w.lease), IgnoreLease: w.keepLease}
			}
			all = append(all, change)
		}
		for _, a := range tx.adds {
			all = append(all, a.toWire(keyspace))
		}
	}
	return all
}

// commitOnce delivers a commit with a new key of its own. It also returns the key with which an add asks for its result.
func (c *Client) commitOnce(
	ctx context.Context, op string, chosen *string, commit *storepb.CommitRequest,
) (*storepb.CommitResponse, string, error) {
	commit.WantsEarlierResult = commit.OfBlock
	own, header := newSlot(), ""
	if commit.IdempotencyKey = own.id[:]; chosen != nil {
		header = *chosen
	}
	r := request{op: op, change: true, transactional: true, chosenKey: chosen, storeCommit: true}
	answer, err := deliver(ctx, c, r, header, func(ctx context.Context, r request) (*storepb.CommitResponse, error) {
		ctx, cancel := context.WithTimeout(ctx, c.cfg.RequestTimeout) // the only member may be frozen
		defer cancel()
		return callStore[storepb.CommitResponse](ctx, c, r, "Commit", commit)
	})
	if chosen == nil && !errors.Is(err, ErrOutcomeUnknown) {
		err = explainUnsupportedAdd(commit, err)
	}
	return answer, cmp.Or(header, own.key()), err
}

// callStore calls a method of Store with the tokens of all keyspaces, and renews a refused one.
func callStore[A any](ctx context.Context, c *Client, r request, method string, message any) (*A, error) {
	r.first = c.routes.findForStore(ctx, message)
	for logins := 0; ; logins++ {
		var headers []string
		for _, l := range c.others {
			s, err := call(ctx, c, request{op: "log in to " + l.keyspace, repeatable: true},
				func(ctx context.Context, etcd *clientv3.Client) (*session, error) { return l.ensure(ctx, etcd, nil) })
			if err != nil {
				return nil, err
			}
			if s != nil && s.token != "" {
				headers = append(headers, "concord-token-"+l.keyspace, s.token)
			}
		}
		answer, err := call(ctx, c, r, func(ctx context.Context, etcd *clientv3.Client) (*A, error) {
			if commit, ok := message.(*storepb.CommitRequest); ok && r.write.resent {
				commit.Resent, commit.AgeMillis = true, uint64(r.write.ageMillis())
			}
			answer := new(A)
			err := etcd.ActiveConnection().Invoke(metadata.AppendToOutgoingContext(ctx, headers...),
				"/concordkv.v1.Store/"+method, message, answer, grpc.MaxCallRecvMsgSize(math.MaxInt32))
			if response, ok := any(answer).(*storepb.CommitResponse); ok && err == nil && len(response.EarlierResult) > 0 {
				return nil, alreadyCommitted(response.EarlierResult)
			}
			return answer, err
		})
		var e *Error
		if !errors.As(err, &e) || e.MayHaveApplied || !asksForLogin(e) || logins > len(c.others) {
			return answer, err
		}
		refused := c.login
		for _, l := range c.others {
			if keyspaceOf(e.Err) == l.keyspace {
				refused = l
			}
		}
		refused.session.Store(nil)
	}
}

// conflict tells whether a member has refused a request because of other transactions.
func conflict(err error) bool {
	return err != nil && !errors.Is(err, ErrOutcomeUnknown) && codeOf(err) == codes.Aborted
}
