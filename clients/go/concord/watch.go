package concord

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"maps"
	"sync/atomic"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
)

// Event is a change of a key.
type Event struct {
	// Deleted tells whether the key was removed. Otherwise it was set.
	Deleted bool

	// KeyValue is the new state. Of a removed key, it has only Key and ModRevision.
	KeyValue KeyValue

	// Before is the former state with [WithBefore], if there was one and it is not compacted.
	Before *KeyValue
}

// WatchOption changes a [Client.Watch].
type WatchOption struct{ apply func(*pb.WatchCreateRequest) }

// FromRevision starts with the changes of a revision, which may be in the past. Without it, a watch
// returns each change that is made after Watch has returned. In a sharded keyspace, the keys must be in one
// shard, and the revision must come from that shard. The watch survives a later split.
func FromRevision(revision int64) WatchOption {
	return WatchOption{func(r *pb.WatchCreateRequest) { r.StartRevision = revision }}
}

// WithBefore adds the former state of the key to each event.
func WithBefore() WatchOption {
	return WatchOption{func(r *pb.WatchCreateRequest) { r.PrevKv = true }}
}

// WithoutPuts leaves out the events of set keys.
func WithoutPuts() WatchOption {
	return WatchOption{func(r *pb.WatchCreateRequest) { r.Filters = append(r.Filters, pb.WatchCreateRequest_NOPUT) }}
}

// WithoutDeletes leaves out the events of removed keys.
func WithoutDeletes() WatchOption {
	return WatchOption{func(r *pb.WatchCreateRequest) { r.Filters = append(r.Filters, pb.WatchCreateRequest_NODELETE) }}
}

// Watcher returns the changes of a range. A single goroutine may read it.
type Watcher struct {
	client  *Client
	op      string
	request *pb.WatchCreateRequest
	ctx     context.Context // ends with the watch; its cause says why
	end     context.CancelCauseFunc

	// started lets the opening return, once a member has accepted the watch and reported its position.
	started chan struct{}
	backlog backlog

	// interruption is the last reason for which no stream was open, or nil.
	interruption atomic.Pointer[error]

	// notify is called when an interruption begins or ends.
	notify func()

	// release undoes the registration for the end of the client.
	release func() bool

	// Only work uses these.
	history          history
	excluded         memberSet // members whose role excludes watches
	member           *member
	session, refused *session
	source           *subscription // nil between two subscriptions
	detach           func() bool   // keeps the end of the watch from closing source
	messages         int           // of the present subscription
	failures, logins int

	// received is the cursor of the next stream. It has shards if the watch uses Store/Watch.
	received cursor

	// unlocated tells whether the first revision must still be turned into a position.
	unlocated bool

	// spansShards tells whether the watch has met a second shard, so that no revision is its position.
	spansShards bool
}

// Watch returns all changes of a range in the order of their revisions, until ctx ends or the watcher
// is closed. It waits until a member has accepted the watch: for the first time at most as long as a
// request. After a disconnect, it continues at any member with the next event; none is missing or
// repeated. If the keyspace has another history by then, as after a restore, it ends with [ErrCompacted].
//
// The watch receives and resumes in the background. After about 4 MiB of unread events, it pauses until they are read.
// In a sharded keyspace, only the changes of one shard have an order.
func (c *Client) Watch(ctx context.Context, keys KeyRange, options ...WatchOption) (*Watcher, error) {
	return c.watch(ctx, ctx, keys, nil, func() {}, options...)
}

// watch opens a watch that ends with ctx. The context opening limits only the wait for its first member.
// after is the cursor of a snapshot, or nil.
func (c *Client) watch(
	ctx, opening context.Context, keys KeyRange, after *cursor, notify func(), options ...WatchOption,
) (*Watcher, error) {
	request := &pb.WatchCreateRequest{Key: []byte(keys.from), RangeEnd: []byte(keys.to), ProgressNotify: true}
	for _, option := range options {
		option.apply(request)
	}
	w := &Watcher{
		client: c, op: "watch " + keys.String(), request: request, notify: notify,
		started: make(chan struct{}, 1), backlog: backlog{arrived: make(chan struct{}, 1), removed: make(chan struct{}, 1)},
	}
	sharded := c.sharded.Load()
	switch {
	case after != nil && request.StartRevision != 0:
		return nil, &Error{Op: w.op, Err: errors.New("the watch starts after its snapshot"), Next: "leave out FromRevision"}
	case after != nil && after.shards != nil:
		w.received.shards = maps.Clone(after.shards)
	case after != nil:
		request.StartRevision = after.revision + 1
		w.history.name = after.history
		w.history.reach(after.revision) // a keyspace that has not come so far is not that of the cursor
	case sharded && request.StartRevision == 0:
		w.received = cursorOf(nil)
	}
	w.unlocated = sharded && w.received.shards == nil && keys.to != ""
	w.history.sharded = sharded || w.received.shards != nil
	w.backlog.reached = cursor{revision: max(request.StartRevision-1, 0), shards: maps.Clone(w.received.shards)}
	if keys.from == "" {
		return nil, &Error{Op: w.op, Err: rpctypes.ErrEmptyKey, Next: "name a key or a range"}
	}
	if request.StartRevision < 0 {
		return nil, &Error{Op: w.op, Err: errors.New("the first revision is negative"), Next: "begin with 1 or greater"}
	}
	if !c.enter() {
		return nil, localError(w.op, ErrClosed)
	}
	w.ctx, w.end = context.WithCancelCause(ctx)
	w.release = context.AfterFunc(c.ctx, func() { w.end(ErrClosed) })
	go w.work()

	limit, cancel := c.withDeadline(opening)
	defer cancel()
	select {
	case <-w.started:
		return w, nil
	case <-w.ctx.Done():
	case <-limit.Done():
		cause := limit.Err()
		if last := w.Interruption(); last != nil {
			cause = fmt.Errorf("%w: %w", cause, plainError{last})
		}
		w.end(localError(w.op, cause))
	}
	return nil, w.reason()
}

// Next returns the next change. It waits until there is one, ctx ends, or the watch ends. After the end
// of the watch, it still returns the changes that were received before.
func (w *Watcher) Next(ctx context.Context) (Event, error) {
	events, err := w.receive(ctx, 1)
	if err != nil {
		return Event{}, err
	}
	return events[0], nil
}

// receive returns at most limit events of the next message, which has complete revisions.
func (w *Watcher) receive(ctx context.Context, limit int) (_ []Event, err error) {
	for {
		if events := w.backlog.take(limit); events != nil {
			return events, nil
		} else if err != nil {
			return nil, err
		}
		select {
		case <-w.backlog.arrived:
		case <-w.ctx.Done():
			err = w.reason()
		case <-ctx.Done():
			err = ctx.Err()
		}
	}
}

// Events returns the changes as a sequence for a loop. An error ends the loop. The loop ends without an
// error after [Watcher.Close].
func (w *Watcher) Events() iter.Seq2[Event, error] {
	return func(yield func(Event, error) bool) {
		for {
			event, err := w.Next(context.Background())
			if err != nil {
				if context.Cause(w.ctx) != errWatcherClosed {
					yield(Event{}, err)
				}
				return
			}
			if !yield(event, nil) {
				return
			}
		}
	}
}

// Revision returns the revision up to which all changes of the range have been returned. A program
// that stores it can later continue [FromRevision] of the next one. It is 0 for a range in several shards,
// which has no such revision: use [Watcher.Cursor].
func (w *Watcher) Revision() int64 { return w.backlog.revision() }

// Cursor returns the position after the returned events as text. [Client.SnapshotAt] continues there, also in
// another process. The cursor passes a revision with its last event, so a watch that continues in the middle of a
// transaction returns all its events again.
func (w *Watcher) Cursor() string { return w.backlog.text() }

// Interruption returns nil while a member serves the watch, and otherwise the reason why none does. The
// watch continues by itself.
func (w *Watcher) Interruption() error {
	if reason := w.interruption.Load(); reason != nil {
		return *reason
	}
	return nil
}

// interrupt sets the reason why no member serves the watch, or nil.
func (w *Watcher) interrupt(reason error) {
	if e, ok := reason.(*statusError); ok {
		reason = e.err
	}
	if reason != nil && !w.history.known && !namesShard(reason) && namesShard(w.Interruption()) {
		return // the error of the opening names that shard
	}
	if old := w.interruption.Swap(&reason); (old == nil || *old == nil) != (reason == nil) {
		w.notify()
	}
}

var errWatcherClosed = errors.New("the watcher is closed")

// Close ends the watch.
func (w *Watcher) Close() { w.end(errWatcherClosed) }

// reason returns the error for the end of the watch.
func (w *Watcher) reason() error {
	cause := context.Cause(w.ctx)
	if e := (*Error)(nil); errors.As(cause, &e) {
		return cause
	}
	if cause == errWatcherClosed {
		cause = ErrClosed
	}
	return &Error{Op: w.op, Err: cause}
}
