package concord

import (
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

// GetOption changes a [Client.Get].
type GetOption interface{ applyGet(*readSettings) }

// ScanOption changes a [Client.Scan] or a [Client.Count].
type ScanOption interface{ applyScan(*readSettings) }

// ReadOption is an option of all reads.
type ReadOption interface {
	GetOption
	ScanOption
}

// PutOption changes a [Client.Put]. [WithTTL] and [WithLease] also change an add.
type PutOption interface {
	AddOption
	applyPut(*putSettings)
}

// DeleteOption changes a [Client.Delete] or a [Client.DeleteRange].
type DeleteOption interface{ applyDelete(*deleteSettings) }

// WriteOption is an option of all changes.
type WriteOption interface {
	PutOption
	DeleteOption
}

// TxnOption changes a [Client.TxnWith], a [Client.TransactWith] or a [Client.TransactAcrossWith].
type TxnOption interface{ chosenKey() *string }

// KeyOption is an option of all changes and transactions.
type KeyOption interface {
	WriteOption
	TxnOption
}

type readSettings struct {
	serializable bool
	revision     int64
	keysOnly     bool
	descending   bool
	byCreation   bool
	limit        int64
	pageSize     int64
	maxCreate    int64
	snapshot     *Snapshot
}

func readSettingsOf[O ScanOption](options []O) *readSettings {
	s := &readSettings{}
	for _, option := range options {
		option.applyScan(s)
	}
	return s
}

// op returns the read of a range.
func (s *readSettings) op(keys KeyRange, options ...clientv3.OpOption) clientv3.Op {
	options = append(options, clientv3.WithRange(keys.to), clientv3.WithRev(s.revision))
	if s.serializable {
		options = append(options, clientv3.WithSerializable())
	}
	if s.keysOnly {
		options = append(options, clientv3.WithKeysOnly())
	}
	return clientv3.OpGet(keys.from, options...)
}

type readOption func(*readSettings)

func (o readOption) applyGet(s *readSettings)  { o(s) }
func (o readOption) applyScan(s *readSettings) { o(s) }

type scanOption func(*readSettings)

func (o scanOption) applyScan(s *readSettings) { o(s) }

// Serializable reads the state of one member without asking the others. It is faster and works
// without a leader, but may miss the latest changes.
func Serializable() ReadOption { return readOption(func(s *readSettings) { s.serializable = true }) }

// AtRevision reads an earlier state. The history must not have been compacted. In a sharded keyspace, the keys
// must be in one shard, and the revision must come from that shard.
func AtRevision(revision int64) ReadOption {
	return readOption(func(s *readSettings) { s.revision = revision })
}

// KeysOnly leaves out the values.
func KeysOnly() ScanOption { return scanOption(func(s *readSettings) { s.keysOnly = true }) }

// Descending begins with the greatest key.
func Descending() ScanOption { return scanOption(func(s *readSettings) { s.descending = true }) }

// ByCreation sorts by the time of creation instead of the key. All results come in one page. The
// keys must be in one shard.
func ByCreation() ScanOption { return scanOption(func(s *readSettings) { s.byCreation = true }) }

// CreatedUpTo leaves out keys that were created after a revision.
func CreatedUpTo(revision int64) ScanOption {
	return scanOption(func(s *readSettings) { s.maxCreate = revision })
}

// Limit ends a scan after n keys.
func Limit(n int64) ScanOption { return scanOption(func(s *readSettings) { s.limit = n }) }

// PageSize sets the number of keys in a request of a scan. Without it, the client aims at 1 MiB.
func PageSize(n int64) ScanOption { return scanOption(func(s *readSettings) { s.pageSize = n }) }

type putSettings struct {
	lease      LeaseID
	keepLease  bool
	previous   *KeyValue
	repeatable bool
	ttl        *time.Duration
	key        *string
}

func settingsOf(options []PutOption) putSettings {
	var s putSettings
	for _, option := range options {
		option.applyPut(&s)
	}
	return s
}

func (s *putSettings) op(key string, value []byte) clientv3.Op {
	options := []clientv3.OpOption{clientv3.WithLease(clientv3.LeaseID(s.lease))}
	if s.keepLease {
		options = append(options, clientv3.WithIgnoreLease())
	}
	if s.previous != nil {
		options = append(options, clientv3.WithPrevKV())
	}
	return clientv3.OpPut(key, string(value), options...)
}

type deleteSettings struct {
	repeatable bool
	key        *string
}

type putOption func(*putSettings)

func (o putOption) applyPut(s *putSettings) { o(s) }
func (o putOption) applyAdd(a *addition)    { o(&a.expiry) }

// WithLease ends the key together with a lease. In an add, it applies only if the add creates the key.
func WithLease(id LeaseID) PutOption { return putOption(func(s *putSettings) { s.lease = id }) }

// WithTTL lets the cluster delete the key after a time, which is rounded up to seconds. The put grants a
// lease of its own, which nobody renews. It works in [Client.Put] and in adds, and without another lease. In an add,
// it applies only if the add creates the key.
func WithTTL(ttl time.Duration) PutOption { return putOption(func(s *putSettings) { s.ttl = &ttl }) }

// KeepLease leaves the key at its present lease. Without it, a put detaches the key. The key must exist.
func KeepLease() PutOption { return putOption(func(s *putSettings) { s.keepLease = true }) }

// Previous stores the former state of the key in kv, or an empty one if there was none.
func Previous(kv *KeyValue) PutOption { return putOption(func(s *putSettings) { s.previous = kv }) }

type repeatable struct{}

func (repeatable) applyPut(s *putSettings)       { s.repeatable = true }
func (repeatable) applyAdd(*addition)            {}
func (repeatable) applyDelete(s *deleteSettings) { s.repeatable = true }

// Repeatable lets the client send the change again after an unclear failure, even to a server without idempotency keys,
// such as etcd. Use it for keys with a single writer: a repetition may overwrite a change that another client made in between.
func Repeatable() WriteOption { return repeatable{} }

type idempotencyKey string

func (k idempotencyKey) chosenKey() *string            { return (*string)(&k) }
func (k idempotencyKey) applyPut(s *putSettings)       { s.key = k.chosenKey() }
func (k idempotencyKey) applyAdd(a *addition)          { a.expiry.key = k.chosenKey() }
func (k idempotencyKey) applyDelete(s *deleteSettings) { s.key = k.chosenKey() }

// WithIdempotencyKey names a write, in 1 to 255 bytes. A repetition within 24 hours returns the first result and writes
// nothing; another write with the key fails with the name "IDEMPOTENCY_KEY_REUSED". It needs ConcordKV 1.2.
// [Client.PutMany] and the operations inside a batch or a transaction reject it.
func WithIdempotencyKey(key string) KeyOption { return idempotencyKey(key) }

func chosenKeyOf(options []TxnOption) (key *string) {
	for _, option := range options {
		key = option.chosenKey()
	}
	return key
}

// checkInTxn rejects the options that an operation of a batch or a transaction cannot have.
func (s *putSettings) checkInTxn() error {
	if s.ttl != nil {
		return errTTLInTxn
	} else if s.key != nil {
		return errMisplacedKey
	}
	return nil
}
