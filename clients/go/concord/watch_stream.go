package concord

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	"concordkv.invalid/concordkv.git/clients/go/internal/backoff"
	"concordkv.invalid/concordkv.git/clients/go/internal/storepb"
)

// run keeps a stream open at some member until the watch ends, and returns the reason.
func (w *Watcher) run() error {
	excluded := &memberSet{} // members whose role excludes watches
	var old *session
	for failures, logins := 0, 0; ; {
		m, err := w.pick(excluded)
		if errors.Is(err, errNoCandidate) {
			return &Error{Op: w.op, Err: err, Next: "add an endpoint of a member that is no learner"}
		}
		if err != nil { // no member answers: continue until one does
			if w.ctx.Err() != nil {
				return w.ctx.Err()
			}
			w.interrupt(err)
			continue
		}
		w.messages = 0
		s, err := w.visit(m, old)
		if w.messages > 0 {
			logins = 0
		}
		if w.messages > 1 {
			failures = 0
		}
		if !wrongRole(err) {
			excluded.remove(m)
		}
		var compacted *CompactedError
		switch {
		case w.ctx.Err() != nil:
			return w.ctx.Err()
		// To a watch, etcd 3.4 reports an expired token as a missing permission.
		case s != nil && !w.lost() && (asksForLogin(err) && logins < maxLogins || isNamed(err, "PERMISSION_DENIED") && logins == 0):
			logins++
			old = s
			continue
		case errors.As(err, &compacted) && w.located() && w.messages > 0:
			// Only the watch of etcd reports the oldest revision.
			w.received.shards = nil
			continue
		case errors.As(err, &compacted):
			return w.compacted(m, cmp.Or(nameOf(err), "COMPACTED"), err)
		}
		if w.lost() {
			return withoutRevision(w.op+" after a split", startOver)
		}
		w.interrupt(err)
		// A member refuses the cursor of another history without a first answer.
		if _, answered := err.(*statusError); err == errDoubted || answered && w.messages == 0 && len(w.received.shards) > 0 {
			if err := w.verify(m); err != nil {
				return err
			}
		}
		if refusal(err) && !temporary(err) && !wrongRole(err) {
			return w.client.failure(w.ctx, request{op: w.op}, m, err, false)
		}
		w.client.moveOnFrom(m)
		if err != errDoubted {
			m.hasFailed()
		}
		if failures > 0 || isNamed(err, "TOO_MANY_REQUESTS") {
			backoff.Wait(w.ctx, failures)
		}
		failures++
	}
}

// pick is Client.pick with the limit of a request, so that each search has the present members.
func (w *Watcher) pick(excluded *memberSet) (*member, error) {
	ctx, cancel := context.WithTimeout(w.ctx, w.client.cfg.RequestTimeout)
	defer cancel()
	return w.client.pick(ctx, request{op: w.op, repeatable: true}, excluded)
}

// verify returns the end of the watch if the cluster has another history, or refuses to tell it.
func (w *Watcher) verify(m *member) error {
	ctx, cancel := context.WithTimeout(w.ctx, w.client.cfg.RequestTimeout)
	defer cancel()
	present, err := w.client.readHistory(ctx, w.op, string(w.request.Key))
	switch {
	case err == nil && w.history.differs(present):
		cause := &CompactedError{Requested: w.request.StartRevision}
		return w.compacted(m, "", fmt.Errorf("the keyspace has another history, as after a restore: %w", cause))
	case temporary(err):
		w.interrupt(err)
		return nil
	}
	return err
}

func (w *Watcher) compacted(m *member, name string, cause error) error {
	return &Error{Op: w.op, Endpoint: m.endpoint, Name: name, Err: cause, Next: startOver}
}

// located tells whether the watch has started at a revision, and follows the position of that single shard.
func (w *Watcher) located() bool {
	return w.request.StartRevision != 0 && w.received.shards != nil && !w.spansShards
}

// lost tells whether the watch has no position at which another stream could continue: it follows revisions,
// and a split has divided its range.
func (w *Watcher) lost() bool { return w.spansShards && w.received.shards == nil }

// visit logs in, and passes on the events of one member until its stream breaks. It returns the reason.
func (w *Watcher) visit(m *member, refused *session) (*session, error) {
	defer m.use()()
	etcd := m.connection()
	ctx, cancel := context.WithCancelCause(clientv3.WithRequireLeader(w.ctx))
	defer cancel(nil)
	// A watch has no deadline, and its member may die.
	limited, stop := context.WithTimeout(traced(ctx, &trace{}), w.client.cfg.RequestTimeout)
	s, err := w.client.login.ensure(limited, etcd, refused)
	stop()
	if err != nil {
		return s, err
	}
	defer m.watchOver(w.client, &stream{cancel})()
	if w.unlocated {
		if err := w.locate(traced(ctx, &trace{}), etcd.ActiveConnection()); err != nil {
			return s, cmp.Or(context.Cause(ctx), err)
		}
	}
	ctx = traced(ctx, &trace{})
	if w.received.shards != nil {
		err = w.followShards(ctx, m, etcd.ActiveConnection())
	} else {
		err = w.followRevisions(ctx, m, etcd.ActiveConnection())
	}
	if cause := context.Cause(ctx); cause != nil {
		return s, cause
	}
	return s, named(ctx, err)
}

// locate turns the first revision of a range in one shard into a position, which stays valid after a split.
func (w *Watcher) locate(ctx context.Context, connection *grpc.ClientConn) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	first := &storepb.WatchRangeResponse{}
	wire, err := w.openShards(ctx, connection)
	if err == nil {
		err = wire.RecvMsg(first)
	}
	if err != nil {
		return named(ctx, err)
	}
	w.unlocated = false
	if len(first.Cursor) == 1 { // members reject a revision for several shards
		first.Cursor[0].Revision = max(w.request.StartRevision-1, 1) // revision 1 has no events
		w.received = cursorOf(first.Cursor)
	}
	return nil
}

// followRevisions reads a watch of etcd, which continues at a revision.
func (w *Watcher) followRevisions(ctx context.Context, m *member, connection *grpc.ClientConn) error {
	wire, err := pb.NewWatchClient(connection).Watch(ctx, grpc.MaxCallRecvMsgSize(math.MaxInt32))
	if err != nil {
		return err
	}
	create := &pb.WatchRequest_CreateRequest{CreateRequest: w.request}
	// If sending fails, the answer has the reason.
	_ = wire.Send(&pb.WatchRequest{RequestUnion: create})
	for {
		answer, err := wire.Recv()
		switch {
		case err != nil:
			return err
		case answer.CompactRevision != 0:
			return &CompactedError{Requested: w.request.StartRevision, Compacted: answer.CompactRevision}
		case answer.Canceled:
			return refusedWatch(answer.CancelReason)
		}
		if err := w.accept(m, wire, answer.Header); err != nil {
			return err
		}
		reached := answer.Header.GetRevision()
		if count := len(answer.Events); count > 0 {
			// The response of a range in several shards has no revision.
			w.spansShards = w.spansShards || reached == 0
			w.history.reach(reached)
			reached = answer.Events[count-1].Kv.ModRevision
		}
		w.history.reach(reached)
		switch {
		case w.spansShards:
			reached = 0
		case answer.Created && w.request.StartRevision != 0, reached < w.request.StartRevision:
			w.start()
			continue
		}
		if err := w.deliver(ctx, answer.Events, cursor{revision: reached}); err != nil {
			return err
		}
		// A message has all changes of a revision, or none.
		w.request.StartRevision = reached + 1
		w.start()
	}
}

// openShards starts Store/Watch at the received positions, or now if there are none.
func (w *Watcher) openShards(ctx context.Context, connection *grpc.ClientConn) (grpc.ClientStream, error) {
	wire, err := connection.NewStream(ctx, &grpc.StreamDesc{ServerStreams: true}, "/concordkv.v1.Store/Watch",
		grpc.MaxCallRecvMsgSize(math.MaxInt32))
	if err != nil {
		return nil, err
	}
	// If sending fails, the answer has the reason.
	_ = wire.SendMsg(&storepb.WatchRangeRequest{
		Range:  &storepb.KeyRange{Key: w.request.Key, RangeEnd: w.request.RangeEnd},
		Cursor: w.received.positions(),
		PrevKv: w.request.PrevKv,
	})
	_ = wire.CloseSend()
	return wire, nil
}

// followShards reads Store/Watch, which continues at a position for each shard.
func (w *Watcher) followShards(ctx context.Context, m *member, connection *grpc.ClientConn) error {
	wire, err := w.openShards(ctx, connection)
	if err != nil {
		return err
	}
	for {
		answer := &storepb.WatchRangeResponse{}
		if err := wire.RecvMsg(answer); codeOf(err) == codes.OutOfRange {
			return endOfHistory(ctx, err)
		} else if err != nil {
			return err
		}
		if err := w.accept(m, wire, nil); err != nil {
			return err
		}
		if len(answer.Cursor) == 0 {
			continue
		}
		reached := cursorOf(answer.Cursor)
		// The first response has all shards, and that of a split both halves.
		if w.spansShards = w.spansShards || len(answer.Cursor) > 1; !w.spansShards {
			reached.revision = answer.Cursor[0].Revision
		}
		if err := w.deliver(ctx, answer.Events, reached); err != nil {
			return err
		}
		w.received.advance(reached)
		if w.located() {
			w.request.StartRevision = reached.revision + 1
		}
		w.start()
	}
}

// endOfHistory converts the status for a cursor that is compacted, or that of other shards.
func endOfHistory(ctx context.Context, status error) error {
	if name := nameOf(named(ctx, status)); name == "FOREIGN_SNAPSHOT" {
		return &statusError{name: name, code: codes.OutOfRange, err: fmt.Errorf("%s: %w", plain(status), &CompactedError{})}
	}
	return &CompactedError{}
}

// accept notes a message of a member. The first one of a stream must fit the history.
func (w *Watcher) accept(m *member, wire grpc.ClientStream, header *pb.ResponseHeader) error {
	m.hasAnswered()
	if w.messages == 0 {
		headers, _ := wire.Header() // they came before the message
		if err := w.history.admit(historyOf(headers, header)); err != nil {
			return err
		}
		w.interrupt(nil)
	}
	w.messages++
	return nil
}

// start lets the opening return. The watch must have its first position.
func (w *Watcher) start() {
	select {
	case <-w.started:
	default:
		close(w.started)
	}
}

// deliver passes a message to the reader. It applies the filters, which Store/Watch lacks.
func (w *Watcher) deliver(ctx context.Context, events []*mvccpb.Event, reached cursor) error {
	next := &batch{origin: reached, end: cursor{reached.revision, maps.Clone(reached.shards)}}
	for _, event := range events {
		e := Event{Deleted: event.Type == mvccpb.DELETE, KeyValue: fromWire(event.Kv)}
		filter := pb.WatchCreateRequest_NOPUT
		if e.Deleted {
			filter = pb.WatchCreateRequest_NODELETE
		}
		if event.PrevKv != nil {
			before := fromWire(event.PrevKv)
			e.Before = &before
		}
		if !slices.Contains(w.request.Filters, filter) {
			next.events = append(next.events, e)
		}
	}
	if len(next.events) == 0 {
		w.progress.skipTo(reached)
		return nil
	}
	select {
	case w.batches <- next:
		w.progress.queued(next)
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}
