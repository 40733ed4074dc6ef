package concord

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/protobuf/proto"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	"concordkv.invalid/concordkv.git/clients/go/internal/backoff"
	"concordkv.invalid/concordkv.git/clients/go/internal/storepb"
)

// work runs the watch until it is idle or has ended. So an idle watch needs no goroutine.
func (w *Watcher) work() {
	if err := w.run(); err != errIdle {
		w.end(err)
		w.release()
		w.client.work.Done()
	}
}

// run keeps a subscription at some member, and returns the reason for the end of the watch. After errIdle, another
// goroutine may already run it again.
func (w *Watcher) run() error {
	for {
		var err error
		if w.source == nil {
			w.member, err = w.pick()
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
			err = w.connect()
		}
		if err == nil {
			if err = w.follow(); err == errIdle {
				return err
			}
			w.unsubscribe()
		}
		m, s := w.member, w.session
		if w.messages > 0 {
			w.logins = 0
		}
		if w.messages > 1 {
			w.failures = 0
		}
		if !wrongRole(err) {
			w.excluded.remove(m)
		}
		var compacted *CompactedError
		switch {
		case w.ctx.Err() != nil:
			return w.ctx.Err()
		// To a watch, etcd 3.4 reports an expired token as a missing permission.
		case s != nil && !w.lost() && (asksForLogin(err) && w.logins < maxLogins || isNamed(err, "PERMISSION_DENIED") && w.logins == 0):
			w.logins++
			w.refused = s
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
		if err == errFull {
			w.backlog.awaitReader(w.ctx)
		}
		if err == errFull || err == errResume {
			continue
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
		if w.failures > 0 || isNamed(err, "TOO_MANY_REQUESTS") {
			backoff.Wait(w.ctx, w.failures)
		}
		w.failures++
	}
}

// pick is Client.pick with the limit of a request, so that each search has the present members.
func (w *Watcher) pick() (*member, error) {
	ctx, cancel := context.WithTimeout(w.ctx, w.client.cfg.RequestTimeout)
	defer cancel()
	return w.client.pick(ctx, request{op: w.op, repeatable: true}, &w.excluded)
}

// verify returns the end of the watch if the cluster has another history, or refuses to tell it.
func (w *Watcher) verify(m *member) error {
	ctx, cancel := context.WithTimeout(w.ctx, w.client.cfg.RequestTimeout)
	defer cancel()
	present, err := w.client.readHistory(ctx, w.op, string(w.request.Key))
	switch {
	case err == nil && w.history.differs(present):
		return w.compacted(m, "", otherHistory(w.request.StartRevision))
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

// connect logs in, and subscribes at the member.
func (w *Watcher) connect() (err error) {
	defer w.member.use()()
	w.messages = 0
	// A watch has no deadline, and its member may die.
	ctx, cancel := context.WithTimeout(traced(w.ctx, &trace{}), w.client.cfg.RequestTimeout)
	defer cancel()
	w.session, err = w.client.login.ensure(clientv3.WithRequireLeader(ctx), w.member.connection(), w.refused)
	if err == nil && w.unlocated {
		err = w.locate()
	}
	if err == nil {
		w.subscribe(w.received.shards != nil)
	}
	return err
}

// subscribe starts a watch of etcd, which continues at a revision, or one over shards, which continues at the
// received positions, or now if there are none.
func (w *Watcher) subscribe(overShards bool) {
	request, keys := &storepb.WatchesRequest{}, proto.CloneOf(w.request)
	if overShards {
		request.Range = &storepb.WatchRangeRequest{
			Range:  &storepb.KeyRange{Key: keys.Key, RangeEnd: keys.RangeEnd},
			Cursor: w.received.positions(),
			PrevKv: keys.PrevKv,
		}
	} else {
		request.Keys = keys
	}
	w.source = w.client.subscribe(w.member, w.session, request, len(keys.Key)+len(keys.RangeEnd))
	w.detach = context.AfterFunc(w.ctx, w.source.close)
}

func (w *Watcher) unsubscribe() {
	w.detach()
	w.source.close()
	w.source = nil
}

// locate turns the first revision of a range in one shard into a position, which stays valid after a split.
func (w *Watcher) locate() error {
	w.subscribe(true)
	defer w.unsubscribe()
	arrived := make(chan struct{})
	first, err := w.source.poll(func() { close(arrived) })
	if err == errIdle {
		<-arrived
		first, err = w.source.poll(nil)
	}
	if err != nil {
		return err
	}
	w.unlocated = false
	if shards := first.shards.Cursor; len(shards) == 1 { // members reject a revision for several shards
		shards[0].Revision = max(w.request.StartRevision-1, 1) // revision 1 has no events
		w.received = cursorOf(shards)
	}
	return nil
}

// follow passes on the messages of the subscription until it is idle or ends.
func (w *Watcher) follow() error {
	for {
		message, err := w.source.poll(w.work)
		switch {
		case err == errIdle:
		case err != nil && w.received.shards != nil && codeOf(err) == codes.OutOfRange:
			err = endOfHistory(err)
		case err != nil:
		case message.shards != nil:
			err = w.followShards(message.shards, message.headers)
		default:
			err = w.followRevisions(message.keys, message.headers)
		}
		if err != nil {
			return err
		}
	}
}

// followRevisions handles a response of etcd's watch.
func (w *Watcher) followRevisions(answer *pb.WatchResponse, headers metadata.MD) error {
	switch {
	case answer.CompactRevision != 0:
		return &CompactedError{Requested: w.request.StartRevision, Compacted: answer.CompactRevision}
	case answer.Canceled:
		return refusedWatch(answer.CancelReason)
	}
	if err := w.accept(headers, answer.Header); err != nil {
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
		signal(w.started)
		return nil
	}
	if err := w.deliver(answer.Events, cursor{revision: reached}); err != nil {
		return err
	}
	// A message has all changes of a revision, or none.
	w.request.StartRevision = reached + 1
	signal(w.started)
	return nil
}

// followShards handles a response of a watch over shards.
func (w *Watcher) followShards(answer *storepb.WatchRangeResponse, headers metadata.MD) error {
	if err := w.accept(headers, nil); err != nil || len(answer.Cursor) == 0 {
		return err
	}
	reached := cursorOf(answer.Cursor)
	// The first response has all shards, and that of a split both halves.
	if w.spansShards = w.spansShards || len(answer.Cursor) > 1; !w.spansShards {
		reached.revision = answer.Cursor[0].Revision
	}
	if err := w.deliver(answer.Events, reached); err != nil {
		return err
	}
	w.received.advance(reached)
	if w.located() {
		w.request.StartRevision = reached.revision + 1
	}
	signal(w.started)
	return nil
}

// endOfHistory converts the status for a cursor that is compacted, or that of other shards.
func endOfHistory(status error) error {
	if name := nameOf(status); name == "FOREIGN_SNAPSHOT" {
		return &statusError{name: name, code: codes.OutOfRange, err: fmt.Errorf("%s: %w", plain(status), &CompactedError{})}
	}
	return &CompactedError{}
}

// accept notes a message of a member. The first one of a stream must fit the history.
func (w *Watcher) accept(headers metadata.MD, header *pb.ResponseHeader) error {
	if w.messages == 0 {
		if err := w.history.admit(historyOf(headers, header)); err != nil {
			return err
		}
		w.backlog.setHistory(w.history.name)
		w.interrupt(nil)
	}
	w.messages++
	return nil
}

// deliver passes a message to the reader. It applies the filters, which Store/Watch lacks.
func (w *Watcher) deliver(events []*mvccpb.Event, reached cursor) error {
	next := &batch{bytes: messageOverheadBytes, origin: reached, end: cursor{revision: reached.revision, shards: maps.Clone(reached.shards)}}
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
			next.events, next.bytes = append(next.events, e), next.bytes+proto.Size(event)
		}
	}
	if !w.backlog.add(next) {
		return errFull
	}
	return nil
}
