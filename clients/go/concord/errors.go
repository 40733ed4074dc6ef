package concord

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"google.golang.org/grpc/status"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
)

// Errors to test for with [errors.Is]. The errors of package rpctypes of etcd's client match, too:
// errors.Is(err, rpctypes.ErrPermissionDenied).
var (
	// ErrKeyNotFound says that a key does not exist.
	ErrKeyNotFound = errors.New("the key does not exist")

	// ErrOutcomeUnknown says that a change was sent, but no clear answer came: it may have been
	// applied, and may still be. To get its result, repeat the call with [Error.IdempotencyKey]. With etcd, retry
	// only an idempotent or conditional change.
	ErrOutcomeUnknown = errors.New("the change may have been applied")

	// ErrUnavailable says that no member could serve the request.
	ErrUnavailable = errors.New("no member can serve the request")

	// ErrCompacted says that a read or a watch asks for a revision whose history no longer exists.
	// Of a watch, [CompactedError] has the details.
	ErrCompacted = errors.New("the history of this revision has been removed")

	// ErrConflict says that a transaction lost against concurrent changes until its time ended.
	ErrConflict = errors.New("other changes of the same keys always came first")

	// ErrLeaseLost says that a lease has ended or may end before it can be renewed, or that the key of a
	// lock or a leadership is gone.
	ErrLeaseLost = errors.New("the lease is lost")

	// ErrLeaseRevoked says that this program has revoked a lease.
	ErrLeaseRevoked = errors.New("the lease was revoked")

	// ErrSkipped says that [Client.PutMany] has not sent a put.
	ErrSkipped = errors.New("the put was not sent, since an earlier put of this key could still overwrite it")

	// ErrClosed says that the client, the watcher or the local copy was closed.
	ErrClosed = errors.New("the client or the watcher is closed")
)

// errEmptyPrefix keeps an unset variable from deleting all keys.
var errEmptyPrefix = errors.New("the prefix is empty")

var errTwoLeases = errors.New("the key would have two leases")

var errMisplacedKey = errors.New("an idempotency key names one whole write")

var errTTLInTxn = errors.New("WithTTL works only in Client.Put and in adds")

// The advice for an outcome that no member can tell, a watch that cannot continue, and a call that cannot span shards.
const (
	readTheData  = "read the data to learn the outcome"
	startOver    = "take a Snapshot, scan it, and watch after it; with etcd, scan and watch at one Revision"
	acrossShards = "across shards, use Snapshot to scan and watch, GetMany to read keys, and Transact to change them"
)

// localError returns the error for a cause in this process, with its usual advice.
func localError(op string, cause error) error {
	return &Error{Op: op, Err: cause, Next: nextStep(cause)}
}

// withoutRevision refuses a call that would use the revision of one shard in another.
func withoutRevision(op, next string) error {
	cause := errors.New("the keys are in several shards, and each shard has its own revisions")
	return &Error{Op: op, Name: "KEYSPACE_IS_SHARDED", Err: cause, Next: next}
}

// Error describes a failed request.
type Error struct {
	// Op is the kind of request, such as "put", with its key.
	Op string

	// Endpoint is the member that failed last. It is empty if no member got the request.
	Endpoint string

	// MayHaveApplied tells whether the request may have changed the store. If so, the error also is
	// [ErrOutcomeUnknown]. If not, nothing was changed.
	MayHaveApplied bool

	// Err is the cause.
	Err error

	// Next says what to do about it. It may be empty.
	Next string

	// Name is the name that the member gave its error, such as "NO_SPACE", or empty. Compare it instead of
	// the message.
	Name string

	// Limit describes the limit of the member that has caused "too many requests", or is empty.
	Limit string

	// Key is the key of the add if the name is "OUT_OF_BOUNDS". It is empty for other errors.
	Key string

	// TTL is the time until Key expires, or 0 if the member has reported none.
	TTL time.Duration

	// IdempotencyKey is the key of a write with an unknown outcome, for [WithIdempotencyKey]. It is empty for other
	// errors, and for a transaction without a chosen key.
	IdempotencyKey string

	// earlierResult is a string, so that errors stay comparable.
	earlierResult string
}

// Temporary tells whether the cause can end by itself, as an election or an overload does.
func (e *Error) Temporary() bool { return temporary(e) }

// EarlierResult returns what the committed run has passed to [Tx.SetResult], if the name is "ALREADY_COMMITTED". It is
// empty if that run has set no result, and for other errors.
func (e *Error) EarlierResult() []byte { return []byte(e.earlierResult) }

func (e *Error) Error() string {
	var text strings.Builder
	text.WriteString("concord: ")
	text.WriteString(e.Op)
	if e.Endpoint != "" {
		text.WriteString(" at " + e.Endpoint)
	}
	text.WriteString(": " + plain(e.Err))
	if e.Limit != "" {
		text.WriteString(" (" + e.Limit + ")")
	}
	if e.MayHaveApplied {
		text.WriteString("; " + ErrOutcomeUnknown.Error())
	}
	if e.IdempotencyKey != "" {
		fmt.Fprintf(&text, " (idempotency key %q)", e.IdempotencyKey)
	}
	if e.Next != "" {
		text.WriteString(": " + e.Next)
	}
	return text.String()
}

// Unwrap returns the cause.
func (e *Error) Unwrap() error { return e.Err }

// Is makes the error match [ErrOutcomeUnknown], [ErrCompacted] and [ErrKeyNotFound].
func (e *Error) Is(target error) bool {
	switch target {
	case ErrOutcomeUnknown:
		return e.MayHaveApplied
	case ErrCompacted:
		return e.Name == "COMPACTED" || errors.Is(e.Err, rpctypes.ErrCompacted)
	case ErrKeyNotFound:
		return e.Name == "KEY_NOT_FOUND" || errors.Is(e.Err, rpctypes.ErrKeyNotFound)
	}
	return false
}

// CompactedError ends a watch whose next revision was removed by a compaction, or whose keyspace has
// another history. Events may be missing: scan a new [Client.Snapshot], and watch after it.
type CompactedError struct {
	// Requested is the first revision that the watch still needed.
	Requested int64

	// Compacted is the oldest revision that still exists. It is 0 for another history, and for several shards.
	Compacted int64
}

func (e *CompactedError) Error() string {
	if e.Compacted == 0 {
		return "the changes that the watch needs no longer exist"
	}
	return fmt.Sprintf("revision %d has been compacted; the oldest one left is %d",
		e.Requested, e.Compacted)
}

// Is makes the error match [ErrCompacted] and its counterpart of etcd's client.
func (e *CompactedError) Is(target error) bool {
	return target == ErrCompacted || target == rpctypes.ErrCompacted
}

// noMemberError lists why each member could not serve a request.
type noMemberError struct {
	endpoints []string
	reasons   []error

	// responded tells whether a member has responded, so that its endpoint is right.
	responded bool
}

// add notes an earlier response of a member.
func (e *noMemberError) add(m *member, response error) {
	e.responded = true
	if i := slices.Index(e.endpoints, m.label); i >= 0 && e.reasons[i] == errSilent {
		e.reasons[i] = response
	}
}

func (e *noMemberError) Error() string {
	var text strings.Builder
	text.WriteString(ErrUnavailable.Error() + " (")
	for i, endpoint := range e.endpoints {
		if i > 0 {
			text.WriteString("; ")
		}
		text.WriteString(endpoint + ": " + plain(e.reasons[i]))
	}
	text.WriteString(")")
	return text.String()
}

func (e *noMemberError) Is(target error) bool { return target == ErrUnavailable }

func (e *noMemberError) Unwrap() []error { return e.reasons }

// plain returns the text of an error without the frame that gRPC puts around the cause.
func plain(err error) string {
	if _, ok := err.(interface{ GRPCStatus() *status.Status }); !ok {
		return err.Error()
	}
	text := status.Convert(err).Message()
	if _, cause, found := strings.Cut(text, `desc = "transport: `); found {
		return strings.TrimSuffix(cause, `"`)
	}
	return text
}

// plainError has the plain text of its cause.
type plainError struct{ cause error }

func (e plainError) Error() string { return plain(e.cause) }

func (e plainError) Unwrap() error { return e.cause }

// nextStep returns the advice for a cause.
func nextStep(cause error) string {
	if errors.Is(cause, ErrUnavailable) && strings.Contains(cause.Error(), "authentication handshake failed") {
		return "check the certificates in Config.TLS and the host names of the endpoints"
	}
	if errors.Is(cause, ErrUnavailable) && strings.Contains(cause.Error(), "remote error: tls: ") {
		return "check that the members accept the certificate in Config.TLS"
	}
	if namesShard(cause) {
		return "check that a majority of the members of this shard runs"
	}
	if e := (*noMemberError)(nil); errors.As(cause, &e) && e.responded {
		return "check that a majority of the members runs"
	}
	for _, each := range advice {
		if errors.Is(cause, each.cause) {
			return each.next
		}
	}
	return ""
}

var advice = []struct {
	cause error
	next  string
}{
	{rpctypes.ErrAuthFailed, "check Username and Password"},
	{rpctypes.ErrUserEmpty, "the cluster has users: set Username and Password"},
	{rpctypes.ErrPermissionDenied, "grant the user a role with this permission"},
	{rpctypes.ErrNoSpace, "free space by a compaction and a defragmentation, then disarm the alarm"},
	{rpctypes.ErrRequestTooLarge, "split the request, or raise the server's --max-request-bytes"},
	{rpctypes.ErrTooManyOps, "split the request, or raise the server's --max-txn-ops (default: 128)"},
	{rpctypes.ErrDuplicateKey, "change each key at most once in a transaction"},
	{rpctypes.ErrCompacted, "start again at a newer revision, or with a new Snapshot"},
	{rpctypes.ErrFutureRev, "read at the current revision"},
	{rpctypes.ErrEmptyKey, "name a key"},
	{rpctypes.ErrKeyNotFound, "the option KeepLease needs an existing key"},
	{rpctypes.ErrLeaseProvided, "use either WithLease or KeepLease"},
	{rpctypes.ErrCorrupt, "the data of the members differ: see the alarms of the cluster"},
	{errEmptyPrefix, "use AllKeys to delete all keys"},
	{errTwoLeases, "use WithTTL without another lease"},
	{errMisplacedKey, "pass it to Put, Delete, DeleteRange, Add, TransactWith, or a TxnWith that writes"},
	{errTTLInTxn, "grant a lease, and use WithLease"},
	{rpctypes.ErrLeaseNotFound, "the lease has ended: grant a new one"},
	{ErrClosed, "open a new one"},
	{errNoKeyspaces, "check Config.Endpoints and Config.Keyspace"},
	{ErrUnavailable, "check the endpoints and that a majority of the members runs"},
	{ErrConflict, "allow more time, or make the transaction smaller"},
	{context.DeadlineExceeded, "allow more time, or check the load of the cluster"},
}
