package concord

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"regexp"
	"sync/atomic"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
)

// watchBuffer is the number of received messages that wait for the reader. More stay at the server.
const watchBuffer = 8

// maxWatchPause is the longest pause between two attempts to resume a watch.
const maxWatchPause = 500 * time.Millisecond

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
// returns each change that is made after Watch has returned.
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

	// started is closed when a member has accepted the watch for the first time.
	started chan struct{}
	batches chan batch

	// interruption is the last reason for which no stream was open, or nil.
	interruption atomic.Pointer[error]

	current   batch
	delivered atomic.Int64
}

// batch is a part of the history: all changes in the range up to a revision.
type batch struct {
	events []Event
	upTo   int64
}

// Watch returns all changes of a range in the order of their revisions, until ctx ends or the watcher
// is closed. It waits until a member has accepted the watch: for the first time at most as long as a
// request. After a disconnect, it continues at any member with the next event; none is missing or
// repeated.
func (c *Client) Watch(ctx context.Context, keys KeyRange, options ...WatchOption) (*Watcher, error) {
	request := &pb.WatchCreateRequest{Key: []byte(keys.from), RangeEnd: []byte(keys.to), ProgressNotify: !c.sharded.Load()}
	for _, option := range options {
		option.apply(request)
	}
	w := &Watcher{
		client: c, op: "watch " + keys.String(), request: request,
		started: make(chan struct{}), batches: make(chan batch, watchBuffer),
	}
	if keys.from == "" {
		return nil, &Error{Op: w.op, Err: rpctypes.ErrEmptyKey, Next: "name a key or a range"}
	}
	if request.StartRevision < 0 {
		return nil, &Error{Op: w.op, Err: errors.New("the first revision is negative"), Next: "begin with 1 or greater"}
	}
	if !c.enter() {
		return nil, &Error{Op: w.op, Err: ErrClosed, Next: nextStep(ErrClosed)}
	}
	w.ctx, w.end = context.WithCancelCause(ctx)
	w.delivered.Store(request.StartRevision - 1)
	stop := context.AfterFunc(c.ctx, func() { w.end(ErrClosed) })
	go func() {
		defer c.work.Done()
		defer stop()
		w.end(w.run())
	}()

	limit, cancel := c.withDeadline(ctx)
	defer cancel()
	select {
	case <-w.started:
		return w, nil
	case <-w.ctx.Done():
	case <-limit.Done():
		cause := limit.Err()
		if last := w.Interruption(); last != nil {
			cause = fmt.Errorf("%w: %w", cause, last)
		}
		w.end(&Error{Op: w.op, Err: cause, Next: nextStep(cause)})
	}
	return nil, w.reason()
}

// Next returns the next change. It waits until there is one, ctx ends, or the watch ends. After the end
// of the watch, it still returns the changes that were received before.
func (w *Watcher) Next(ctx context.Context) (Event, error) {
	for len(w.current.events) == 0 {
		w.delivered.Store(max(w.delivered.Load(), w.current.upTo))
		select {
		case w.current = <-w.batches:
			continue
		default:
		}
		select {
		case w.current = <-w.batches:
		case <-w.ctx.Done():
			select {
			case w.current = <-w.batches:
			default:
				return Event{}, w.reason()
			}
		case <-ctx.Done():
			return Event{}, ctx.Err()
		}
	}
	event := w.current.events[0]
	if w.current.events = w.current.events[1:]; len(w.current.events) == 0 {
		w.delivered.Store(max(w.delivered.Load(), w.current.upTo))
	}
	return event, nil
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
// that stores it can later continue [FromRevision] of the next one.
func (w *Watcher) Revision() int64 { return w.delivered.Load() }

// Interruption returns nil while a member serves the watch, and otherwise the reason why none does. The
// watch continues by itself.
func (w *Watcher) Interruption() error {
	if reason := w.interruption.Load(); reason != nil {
		return *reason
	}
	return nil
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

// run keeps a stream open at some member until the watch ends, and returns the reason.
func (w *Watcher) run() error {
	r := request{op: w.op, repeatable: true}
	excluded := &memberSet{} // members whose role excludes watches
	var old *session
	for failures, logins := 0, 0; ; {
		m, err := w.client.pick(w.ctx, r, excluded)
		if errors.Is(err, errNoCandidate) {
			return &Error{Op: w.op, Err: err, Next: "add an endpoint of a member that is no learner"}
		}
		if err != nil { // no member answers: continue until one does
			if w.ctx.Err() != nil {
				return w.ctx.Err()
			}
			w.interruption.Store(&err)
			continue
		}
		etcd := m.connection()
		ctx := clientv3.WithRequireLeader(w.ctx)
		s, err := w.logIn(ctx, etcd, old)
		if err == nil {
			position := w.request.StartRevision
			err = w.stream(ctx, m, etcd, func() { logins = 0 })
			if w.request.StartRevision != position {
				failures = 0
			}
		}
		err = rpctypes.Error(err)
		if !wrongRole(err) {
			excluded.remove(m)
		}
		var compacted *CompactedError
		switch {
		case w.ctx.Err() != nil:
			return w.ctx.Err()
		case s != nil && asksForLogin(err) && logins < maxLogins:
			logins++
			old = s
		case errors.As(err, &compacted):
			next := "read the keys again, and watch from the revision of that read"
			return &Error{Op: w.op, Endpoint: m.endpoint, Err: err, Next: next}
		case refusal(codeOf(err)) && !wrongRole(err), exceedsLimit(err):
			return &Error{Op: w.op, Endpoint: m.endpoint, Err: err, Next: nextStep(err)}
		default:
			if servedElsewhere(err) {
				w.client.moveOnFrom(m)
			}
			m.hasFailed()
			w.interruption.Store(&err)
			sleep(w.ctx, min(time.Duration(failures)*retryPause, maxWatchPause))
			failures++
		}
	}
}

// logIn is login.ensure with the limits of a request, since a watch has no deadline and its member may die.
func (w *Watcher) logIn(ctx context.Context, etcd *clientv3.Client, refused *session) (*session, error) {
	ctx, cancel := context.WithTimeout(context.WithValue(ctx, traceKey{}, &trace{}), w.client.cfg.RequestTimeout)
	defer cancel()
	return w.client.login.ensure(ctx, etcd, refused)
}

// exceedsLimit tells whether a member has refused a call by a limit that other members have, too.
func exceedsLimit(err error) bool {
	return codeOf(err) == codes.ResourceExhausted && !errors.Is(err, rpctypes.ErrTooManyRequests)
}

// stream passes on the events of one member until the stream breaks, and returns the reason. It calls
// accepted when the member has created the watch.
func (w *Watcher) stream(ctx context.Context, m *member, etcd *clientv3.Client, accepted func()) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	defer m.watchOver(w.client, &stream{cancel})()
	wire, err := pb.NewWatchClient(etcd.ActiveConnection()).Watch(ctx)
	if err != nil {
		return err
	}
	create := &pb.WatchRequest_CreateRequest{CreateRequest: w.request}
	// If sending fails, the answer has the reason.
	_ = wire.Send(&pb.WatchRequest{RequestUnion: create})
	for {
		answer, err := wire.Recv()
		if err != nil {
			if cause := context.Cause(ctx); cause != nil {
				return cause
			}
			return err
		}
		m.hasAnswered()
		switch {
		case answer.CompactRevision != 0:
			return &CompactedError{Requested: w.request.StartRevision, Compacted: answer.CompactRevision}
		case answer.Canceled:
			return refusedWatch(answer.CancelReason)
		case answer.Created:
			accepted()
			w.interruption.Store(nil)
			w.begin(answer.Header.Revision)
			continue
		}
		next := batch{upTo: answer.Header.GetRevision()}
		for _, event := range answer.Events {
			next.events = append(next.events, eventFromWire(event))
			next.upTo = event.Kv.ModRevision
		}
		// Each shard has its own revisions.
		if next.upTo < w.request.StartRevision && (len(next.events) == 0 || !w.client.sharded.Load()) {
			continue
		}
		select {
		case w.batches <- next:
			// A message has all changes of a revision, or none.
			w.request.StartRevision = next.upTo + 1
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// begin notes that a member has accepted the watch at a revision of the store.
func (w *Watcher) begin(revision int64) {
	select {
	case <-w.started:
		return
	default:
	}
	if w.request.StartRevision == 0 {
		w.request.StartRevision = revision + 1
		w.delivered.Store(revision)
	}
	close(w.started)
}

func eventFromWire(event *mvccpb.Event) Event {
	e := Event{Deleted: event.Type == mvccpb.DELETE, KeyValue: fromWire(event.Kv)}
	if event.PrevKv != nil {
		before := fromWire(event.PrevKv)
		e.Before = &before
	}
	return e
}

// statusText matches an error of gRPC in the text of a refusal.
var statusText = regexp.MustCompile(`^rpc error: code = \w+ desc = `)

// refusedWatch returns the error for the text with which a server ends a watch.
func refusedWatch(reason string) error {
	if reason == "" {
		return status.Error(codes.Unavailable, "the server has ended the watch")
	}
	// An error of etcd is known by its text. Any other reason would stay the same at each member.
	return rpctypes.Error(status.Error(codes.InvalidArgument, statusText.ReplaceAllString(reason, "")))
}
