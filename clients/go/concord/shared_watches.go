package concord

import (
	"errors"
	"slices"
	"sync"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"concordkv.invalid/concordkv.git/clients/go/internal/storepb"
)

const (
	// The member chooses the IDs of etcd's watches, and confirms new ones in order.
	etcdWatches = "/etcdserverpb.Watch/Watch"

	// The client chooses the IDs of these watches, and each ends with its own status.
	storeWatches = "/concordkv.v1.Store/Watches"

	// This stream serves a single watch.
	storeWatch = "/concordkv.v1.Store/Watch"

	// maxBufferedBytes ends a subscription at its next message while more than this waits for its watch or its reader.
	maxBufferedBytes = 4 << 20

	// maxRetiredStreams limits the streams of a member that still serve the watches of earlier logins.
	maxRetiredStreams = 8

	// messageOverheadBytes is the estimated memory of a message beyond its encoded size.
	messageOverheadBytes = 256

	// maxSharedKeyBytes gives a watch of longer keys its own stream, because its refusal would end all watches.
	maxSharedKeyBytes = 64 << 10

	// noWatchID is in a refusal, and in a response for all watches of a stream.
	noWatchID = -1
)

var (
	// errResume ends a subscription whose watch should resume at once from its position. Its member has no fault.
	errResume = errors.New("the watch resumes on a new call")

	// errFull ends a subscription whose watch should resume when its reader has caught up.
	errFull = errors.New("the reader is too far behind")

	// errIdle says that a subscription has no message at present.
	errIdle = errors.New("no message is waiting")

	errUnsubscribed = errors.New("the watch has left its stream")
)

// sharedWatches has the watches of a client at one member. They share one stream of etcd's Watch, and in a sharded
// keyspace one of Store/Watches. Its mutex also guards the streams and their subscriptions.
type sharedWatches struct {
	mu      sync.Mutex
	streams map[string]*watchStream // by method
	retired []*watchStream
}

// watchStream is a stream that ends with its last subscription.
type watchStream struct {
	*duplex
	shared  *sharedWatches
	method  string
	session *session
	headers metadata.MD

	open     map[*subscription]struct{} // nil after the end
	byID     map[int64]*subscription
	creating []*subscription // those that etcd's Watch has yet to confirm, also closed ones
	lastID   int64
}

// subscription is one watch of a stream. The stream never waits for a reader: if one falls too far behind, its
// watch ends at the member, and it gets the buffered messages and then errResume.
type subscription struct {
	stream *watchStream
	id     int64
	inbox  []watchMessage
	bytes  int
	err    error

	// wake is set while the reader waits.
	wake func()
}

// watchMessage has either keys or shards.
type watchMessage struct {
	keys    *pb.WatchResponse
	shards  *storepb.WatchRangeResponse
	headers metadata.MD
	bytes   int
}

// subscribe starts the watch in request.Keys or request.Range at a member.
func (c *Client) subscribe(m *member, login *session, request *storepb.WatchesRequest, keyBytes int) *subscription {
	shared := &m.watches
	shared.mu.Lock()
	defer shared.mu.Unlock()
	method, sharing := etcdWatches, keyBytes <= maxSharedKeyBytes
	if request.Range != nil || c.sharded.Load() {
		if sharing {
			method = storeWatches
		} else if request.Range != nil {
			method = storeWatch
		}
	}
	var s *watchStream
	if sharing {
		s = shared.streams[method]
	}
	if s != nil && s.session != login {
		// Watches stay on their stream, because a compaction may have passed the position of a quiet one.
		shared.retired = slices.DeleteFunc(append(shared.retired, s), func(each *watchStream) bool { return each.open == nil })
		if len(shared.retired) > maxRetiredStreams {
			s.end(errResume)
		}
	}
	if s == nil || s.open == nil || s.session != login {
		s = c.openWatchStream(m, method, login)
		if sharing {
			shared.streams[method] = s
		}
	}
	return s.add(request)
}

func (c *Client) openWatchStream(m *member, method string, login *session) *watchStream {
	s := &watchStream{
		duplex: c.newDuplex(), shared: &m.watches, method: method, session: login,
		open: map[*subscription]struct{}{}, byID: map[int64]*subscription{},
	}
	c.spawn(func() {
		defer m.use()()
		defer m.watchOver(c, s.duplex)()
		err := s.run(c, m.connection(), method, method != storeWatch, func(wire grpc.ClientStream) error {
			return s.receive(m, wire)
		})
		s.shared.mu.Lock()
		defer s.shared.mu.Unlock()
		s.end(err)
	})
	return s
}

func (s *watchStream) add(request *storepb.WatchesRequest) *subscription {
	sub := &subscription{stream: s, id: noWatchID}
	s.open[sub] = struct{}{}
	if s.method == etcdWatches {
		s.creating = append(s.creating, sub)
		s.send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: request.Keys}})
		return sub
	}
	s.lastID++
	sub.id, request.ID = s.lastID, s.lastID
	s.byID[sub.id] = sub
	if s.method == storeWatch {
		s.send(request.Range)
	} else {
		s.send(request)
	}
	return sub
}

// receive passes on one response, in the form of Store/Watches.
func (s *watchStream) receive(m *member, wire grpc.ClientStream) error {
	answer := &storepb.WatchesResponse{}
	var target any = answer
	switch s.method {
	case etcdWatches:
		answer.Keys = &pb.WatchResponse{}
		target = answer.Keys
	case storeWatch:
		answer.ID, answer.Range = 1, &storepb.WatchRangeResponse{}
		target = answer.Range
	}
	if err := wire.RecvMsg(target); err != nil {
		return err
	}
	m.hasAnswered()
	if s.headers == nil {
		s.headers, _ = wire.Header() // they came before the message
	}
	message := watchMessage{answer.Keys, answer.Range, s.headers, messageOverheadBytes + proto.Size(answer.Keys)}
	if answer.Range != nil {
		for _, event := range answer.Range.Events {
			message.bytes += proto.Size(event)
		}
	}
	s.shared.mu.Lock()
	defer s.shared.mu.Unlock()
	switch sub := s.byID[answer.ID]; {
	case s.method == etcdWatches:
		s.dispatchKeys(message)
	case sub == nil:
	case answer.End != nil:
		delete(s.byID, sub.id)
		sub.leave(responded(status.Error(codes.Code(answer.End.Code), answer.End.Message), answer.End.Name))
	case answer.Keys != nil || answer.Range != nil:
		sub.deliver(message)
	}
	return nil
}

// dispatchKeys passes on a response of etcd's Watch.
func (s *watchStream) dispatchKeys(message watchMessage) {
	answer := message.keys
	switch sub := s.byID[answer.WatchId]; {
	case answer.Created && len(s.creating) > 0:
		sub, s.creating[0], s.creating = s.creating[0], nil, s.creating[1:]
		if !answer.Canceled {
			sub.id = answer.WatchId
			s.byID[sub.id] = sub
		}
		if sub.err != nil {
			s.withdraw(sub)
		}
		sub.deliver(message)
	case sub != nil:
		sub.deliver(message)
	case answer.WatchId == noWatchID && answer.Canceled:
		s.end(refusedWatch(answer.CancelReason))
	}
}

// withdraw ends a watch at the member, if it is registered there.
func (s *watchStream) withdraw(sub *subscription) {
	if s.byID[sub.id] != sub {
		return
	}
	delete(s.byID, sub.id)
	if s.method == etcdWatches {
		cancel := &pb.WatchCancelRequest{WatchId: sub.id}
		s.send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CancelRequest{CancelRequest: cancel}})
	} else {
		s.send(&storepb.WatchesRequest{ID: sub.id, Cancel: true})
	}
}

func (s *watchStream) end(reason error) {
	s.cancel(reason)
	for sub := range s.open {
		sub.err = reason
		sub.notify()
	}
	s.open, s.byID, s.creating = nil, nil, nil
}

func (sub *subscription) deliver(message watchMessage) {
	switch {
	case sub.err != nil:
	case sub.bytes > maxBufferedBytes:
		sub.leave(errResume)
	default:
		sub.inbox = append(sub.inbox, message)
		sub.bytes += message.bytes
		sub.notify()
	}
}

func (sub *subscription) leave(reason error) {
	if sub.err != nil {
		return
	}
	sub.err = reason
	sub.notify()
	s := sub.stream
	if delete(s.open, sub); len(s.open) == 0 {
		s.end(errUnsubscribed)
	} else {
		s.withdraw(sub)
	}
}

func (sub *subscription) notify() {
	if sub.wake != nil {
		go sub.wake()
		sub.wake = nil
	}
}

// close ends the watch and drops its messages.
func (sub *subscription) close() {
	sub.stream.shared.mu.Lock()
	defer sub.stream.shared.mu.Unlock()
	sub.inbox = nil
	sub.leave(errUnsubscribed)
}

// poll returns the next message, or the reason for the end. After errIdle, wake runs once on a new goroutine
// when either has arrived.
func (sub *subscription) poll(wake func()) (watchMessage, error) {
	sub.stream.shared.mu.Lock()
	defer sub.stream.shared.mu.Unlock()
	switch {
	case len(sub.inbox) > 0:
		next := sub.inbox[0]
		sub.inbox[0], sub.inbox = watchMessage{}, sub.inbox[1:]
		sub.bytes -= next.bytes
		return next, nil
	case sub.err != nil:
		return watchMessage{}, sub.err
	}
	sub.inbox, sub.wake = nil, wake
	return watchMessage{}, errIdle
}
