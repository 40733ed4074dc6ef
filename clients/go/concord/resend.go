package concord

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"

	"concordkv.invalid/concordkv.git/clients/go/internal/backoff"
)

// This file has the rule for writes without a response, as in docs/formats/idempotency-keys.md and
// clients/contract/resends.tsv.

const (
	generatedPrefix = "concord."
	maxKeyBytes     = 255
	maxFreeSlots    = 1024

	// resendLimit ends the resends of a write. Members accept them for 15 minutes.
	resendLimit = 10 * time.Minute

	// writePatience is the time without a response after which the member of a write is checked.
	writePatience = 500 * time.Millisecond
)

// keyedMethods has the methods that etcd rejects, for those in which it would ignore a key.
var keyedMethods = map[string]string{
	"/etcdserverpb.KV/Put":         "/concordkv.v1.KeyedKV/Put",
	"/etcdserverpb.KV/DeleteRange": "/concordkv.v1.KeyedKV/DeleteRange",
	"/etcdserverpb.KV/Txn":         "/concordkv.v1.KeyedKV/Txn",
	"/concordkv.v1.Store/Commit":   "/concordkv.v1.Store/KeyedCommit",
}

// slot is a series of generated keys. A shard stores only the result of the latest one.
type slot struct {
	id       [16]byte
	sequence int64
}

func newSlot() slot {
	var s slot
	_, _ = rand.Read(s.id[:])
	return s.next()
}

// next raises the sequence number to the time in microseconds, by which a member knows whether a result may have expired.
func (s slot) next() slot { return slot{s.id, max(s.sequence+1, time.Now().UnixMicro())} }

func (s slot) key() string { return fmt.Sprintf("%s%x.%d", generatedPrefix, s.id, s.sequence) }

// freeSlots has the slots whose last writes have a known outcome, last in, first out.
type freeSlots struct {
	mu    sync.Mutex
	slots []slot
}

func (f *freeSlots) acquire() slot {
	f.mu.Lock()
	defer f.mu.Unlock()
	if len(f.slots) == 0 {
		return newSlot()
	}
	s := f.slots[len(f.slots)-1]
	f.slots = f.slots[:len(f.slots)-1]
	return s.next()
}

func (f *freeSlots) release(s slot) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if len(f.slots) < maxFreeSlots {
		f.slots = append(f.slots, s)
	}
}

// keyedWrite is the state of a write at one of its requests.
type keyedWrite struct {
	// key is empty for a commit that has its only key in its message.
	key string

	// chosen says that the key comes from the application, and resent that an earlier request may have been executed.
	chosen, resent bool

	firstSent time.Time
}

// needsKeys tells whether only a member that knows idempotency keys may get the request.
func (w *keyedWrite) needsKeys() bool { return w != nil && w.key != "" && (w.chosen || w.resent) }

func (w *keyedWrite) ageMillis() int64 { return time.Since(w.firstSent).Milliseconds() + 1 }

// withoutForeignKeys removes the headers for idempotency keys from the caller's metadata. A service that forwards the
// metadata of its own request would otherwise give one key to several writes.
func withoutForeignKeys(ctx context.Context) context.Context {
	headers, found := metadata.FromOutgoingContext(ctx)
	if !found {
		return ctx
	}
	for _, name := range []string{"idempotency-key", "idempotency-key-bin", "concord-resent-after"} {
		headers.Delete(name)
	}
	return metadata.NewOutgoingContext(ctx, headers)
}

// attachKey adds the headers of a write, and selects its method.
func attachKey(
	ctx context.Context, method string, request, answer any, connection *grpc.ClientConn, invoke grpc.UnaryInvoker,
	options ...grpc.CallOption,
) error {
	ctx = withoutForeignKeys(ctx)
	if t, _ := ctx.Value(traceKey{}).(*trace); t != nil && t.write != nil && t.write.key != "" {
		ctx = metadata.AppendToOutgoingContext(ctx, "idempotency-key-bin", t.write.key)
		// The key of an error is older than this call, and a member takes the age from that key.
		if t.write.resent && !(t.write.chosen && asksAgain(&t.write.key)) {
			ctx = metadata.AppendToOutgoingContext(ctx, "concord-resent-after", strconv.FormatInt(t.write.ageMillis(), 10))
		}
		if t.write.needsKeys() {
			method = keyedMethods[method]
		}
	}
	return invoke(ctx, method, request, answer, connection, options...)
}

func checkKey(op string, chosen *string) error {
	if chosen != nil && (*chosen == "" || len(*chosen) > maxKeyBytes) {
		return &Error{Op: op, Err: fmt.Errorf("the idempotency key has %d bytes", len(*chosen)), Next: "use a key of 1 to 255 bytes"}
	}
	return nil
}

// withKey sets the key of an unknown outcome. Other errors stay as they are.
func withKey(err error, key string) error {
	if e, ok := err.(*Error); ok && e.MayHaveApplied {
		e.IdempotencyKey = key
	}
	return err
}

// asksAgain tells whether the application has passed the key of an error, which proves an earlier request.
func asksAgain(chosen *string) bool {
	return chosen != nil && strings.HasPrefix(*chosen, generatedPrefix)
}

// keepUnknown turns the failure of a call that asks again into an unknown outcome, unless it holds for all requests with
// the key.
func keepUnknown(err error, chosen *string) error {
	e, ok := err.(*Error)
	if !ok || !asksAgain(chosen) ||
		!e.MayHaveApplied && isNamed(e, "INVALID_IDEMPOTENCY_KEY", "IDEMPOTENCY_KEY_REUSED", "NOT_AN_INTEGER", "INTEGER_OVERFLOW", "OUT_OF_BOUNDS") {
		return err
	}
	if codeOf(e) == codes.Unimplemented || e.Name == "UPGRADE_NOT_FINALIZED" {
		e.Next = readTheData
	}
	e.MayHaveApplied = true
	return withKey(e, *chosen)
}

// writeOnce delivers a write of KV with the chosen key, or else with a generated one.
func writeOnce[T any](
	ctx context.Context, c *Client, r request, send func(context.Context, request) (T, error),
) (value T, err error) {
	if err := checkKey(r.op, r.chosenKey); err != nil {
		return value, err
	}
	if r.chosenKey != nil {
		r.repeatable = false
		value, err = deliver(ctx, c, r, *r.chosenKey, send)
		return value, withKey(keepUnknown(err, r.chosenKey), *r.chosenKey)
	}
	s := c.slots.acquire()
	key := s.key()
	if value, err = deliver(ctx, c, r, key, send); !errors.Is(err, ErrOutcomeUnknown) {
		c.slots.release(s)
	}
	return value, withKey(err, key)
}

// deliver calls send until the outcome of a write is known, or cannot become known before the deadline.
func deliver[T any](
	ctx context.Context, c *Client, r request, key string, send func(context.Context, request) (T, error),
) (T, error) {
	ctx, cancel := c.withDeadline(ctx)
	defer cancel()
	first := keyedWrite{key: key, chosen: r.chosenKey != nil, firstSent: time.Now()}
	r.write = &first
	value, err := send(ctx, r)
	unknown, _ := err.(*Error)
	if unknown != nil && !unknown.MayHaveApplied && first.chosen && codeOf(err) == codes.Unimplemented {
		unknown.Err = fmt.Errorf("an idempotency key needs ConcordKV 1.2 or later: %w", plainError{unknown.Err})
		unknown.Next = "upgrade the members, or omit the key"
	}
	if unknown == nil || !unknown.MayHaveApplied || final(err) {
		return value, err
	}
	resent := first
	resent.resent = true
	r.write, r.repeatable = &resent, false
	ctx, stop := context.WithDeadline(ctx, first.firstSent.Add(resendLimit))
	defer stop()
	for retries := 0; ctx.Err() == nil; retries++ {
		limited, cancel := context.WithTimeout(ctx, c.cfg.RequestTimeout)
		value, err = send(limited, r)
		cancel()
		if err == nil || final(err) || isNamed(err, "IDEMPOTENCY_KEY_REUSED", "ALREADY_COMMITTED") {
			return value, err
		}
		// Any other rejection says nothing about the earlier requests.
		if e, ok := err.(*Error); ok && namesShard(e) {
			unknown.Endpoint, unknown.Name, unknown.Err = e.Endpoint, e.Name, e.Err
		} else if ok && r.endsResends(e) && ctx.Err() == nil {
			unknown.Err = fmt.Errorf("%w; it cannot be resent: %s", plainError{unknown.Err}, plain(e.Err))
			if codeOf(e) == codes.Unimplemented {
				unknown.Next = "retry with a condition"
			}
			return value, unknown
		}
		backoff.Wait(ctx, retries)
	}
	if c.ctx.Err() != nil {
		unknown.Err = ErrClosed
	} else if !errors.Is(unknown.Err, ctx.Err()) {
		unknown.Err = fmt.Errorf("%w: %w", ctx.Err(), plainError{unknown.Err})
	}
	return value, unknown
}

// endsResends tells whether an error of a resent request is a rejection that would repeat itself.
func (r request) endsResends(e *Error) bool {
	if r.storeCommit { // members store its failure, and report that to the next request
		return isNamed(e, "KEYSPACE_NOT_FOUND", "KEYSPACE_CLOSING") || codeOf(e) == codes.Unimplemented
	}
	return !e.MayHaveApplied && !e.Temporary()
}

// final tells whether an unknown outcome would stay the same after a further request.
func final(err error) bool {
	return errors.Is(err, ErrOutcomeUnknown) && isNamed(err, "ANSWER_LEFT_OUT", "RESPONSE_LOST", "OUTCOME_FORGOTTEN", "NO_SPACE")
}

// abandonIfSilent ends the request of a write when its member misses a check, so that another member gets it. With
// etcd, which would refuse that, the write keeps waiting. Call the returned function after the request.
func (c *Client) abandonIfSilent(ctx context.Context, m *member, abandon func()) (end func() (abandoned bool)) {
	if !c.concordKV.Load() || len(c.members()) == 1 {
		return func() bool { return false }
	}
	var silent atomic.Bool
	timer := time.AfterFunc(writePatience, func() {
		c.background(func() {
			for ok := ctx.Err() == nil; ok; ok = backoff.Sleep(ctx, writePatience) {
				if m.silence() < writePatience {
					continue
				}
				p := m.check(c)
				if <-p.done; p.health == unreachable {
					silent.Store(true)
					abandon()
				}
			}
		})
	})
	return func() bool {
		timer.Stop()
		return silent.Load()
	}
}
