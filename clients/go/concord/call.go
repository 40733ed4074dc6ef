package concord

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/connectivity"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/stats"
	"google.golang.org/grpc/status"

	clientv3 "go.etcd.io/etcd/client/v3"

	"concordkv.invalid/concordkv.git/clients/go/internal/backoff"
)

// The routing of a request:
//
//  1. A member that has just answered gets the request. A change for any other member waits for a
//     check that the member answers and knows a leader, so that it is not lost in a frozen process.
//  2. If the member has not executed the request, the next one gets it. That is certain if the
//     request did not leave this process, or if HTTP/2 or the member says so.
//  3. A repeatable request also moves on after an unclear failure. If its member is silent for a while, it is
//     hedged once: from then on, two attempts are open at different members. The first answer counts.
//  4. A change that left this process without a clear answer ends with ErrOutcomeUnknown. If it has an idempotency
//     key, deliver then resends it in a new call.
//  5. A second failure at one member, and each rejection for overload, is followed by a growing pause.
//     Retries after overload also need the budget of the client, and so do hedges at a member that still responds.

const (
	// hedgeDelay is the time without an answer after which a second member gets a repeatable request.
	hedgeDelay = 250 * time.Millisecond

	// patience is the time without an answer after which the next member is checked, too.
	patience = 100 * time.Millisecond

	// maxOpen limits the concurrent attempts of a call: the first one and its hedge.
	maxOpen = 2

	// retryPause is the pause between two checks of a member that cannot serve.
	retryPause = 25 * time.Millisecond

	// firstLimit limits the first attempts of a small repeatable change. A member may have passed it to a
	// leader that has just died. Each later attempt gets twice the time, since the cluster may be slow.
	firstLimit = time.Second

	// lastAttempt is the time that must be left to retry after an overload, or at a member that has referred
	// to others. An attempt that the deadline interrupts would turn a clear refusal into an unknown outcome.
	lastAttempt = 500 * time.Millisecond

	// streamWait is the time after which a request that a ready connection has not taken is known to wait for a stream.
	streamWait = 25 * time.Millisecond

	// maxLogins limits the logins of a request whose tokens are refused.
	maxLogins = 3
)

// request has the routing rules of a call.
type request struct {
	// op describes the call in errors.
	op string

	// repeatable says that executing the call several times is as good as once.
	repeatable bool

	// change says that the call changes the store, so its failure may leave a doubt about the outcome.
	change bool

	// brief says that the call is small, so a long wait has another reason than its size.
	brief bool

	// local says that a member without a leader can serve the call.
	local bool

	// vital exempts the call from the retry budget.
	vital bool

	// transactional repeats the call after an overload until its deadline, so that the work of a transaction is kept.
	transactional bool

	// first, if it is set, replaces the preferred member until it fails the call.
	first *member

	// chosenKey is the idempotency key from the application, or nil.
	chosenKey *string

	// storeCommit says that the call is a commit of Store.
	storeCommit bool

	// write is set by deliver.
	write *keyedWrite
}

// trace records how far a request got.
type trace struct {
	// write is nil unless the request has an idempotency key. Then abandon ends the request.
	write   *keyedWrite
	abandon func()

	sent     atomic.Bool // it was handed to a connection
	answered atomic.Bool // the server has sent headers
	refused  atomic.Bool // the stream of a keyed write has ended with REFUSED_STREAM

	// name and limit are the trailers concord-error and concord-limit.
	name, limit atomic.Pointer[string]

	// counter has the trailers concord-key-bin and concord-ttl.
	counter atomic.Pointer[rejectedCounter]

	// leader is the header concord-leader.
	leader atomic.Pointer[uint64]

	// status is the failure before clientv3 converts it.
	status atomic.Pointer[status.Status]
}

// reset prepares the trace of a rejected request for the next one.
func (t *trace) reset() {
	t.sent.Store(false)
	t.answered.Store(false)
	t.name.Store(nil)
	t.counter.Store(nil)
}

// idIn returns the number in a header, such as a member ID, or 0.
func idIn(headers metadata.MD, name string) (id uint64, found bool) {
	for _, value := range headers[name] {
		id, err := strconv.ParseUint(value, 10, 64)
		return id, err == nil
	}
	return 0, false
}

// rejectedCounter holds [Error.Key] and [Error.TTL].
type rejectedCounter struct {
	key string
	ttl time.Duration
}

// counterIn returns nil if the trailers describe no counter.
func counterIn(trailers metadata.MD) *rejectedCounter {
	key := strings.Join(trailers["concord-key-bin"], "")
	seconds, found := idIn(trailers, "concord-ttl")
	if key == "" && !found {
		return nil
	}
	return &rejectedCounter{key, time.Duration(seconds) * time.Second}
}

type traceKey struct{}

func traced(ctx context.Context, t *trace) context.Context {
	return context.WithValue(ctx, traceKey{}, t)
}

// traceHandler fills the trace in the context of a request, and notes whether the keyspace of the client is sharded.
type traceHandler struct {
	client *Client
	member *member
}

func (traceHandler) TagRPC(ctx context.Context, _ *stats.RPCTagInfo) context.Context { return ctx }

func (h traceHandler) HandleRPC(ctx context.Context, event stats.RPCStats) {
	t, _ := ctx.Value(traceKey{}).(*trace)
	if t == nil {
		return
	}
	switch event := event.(type) {
	case *stats.Begin:
		if event.IsTransparentRetryAttempt { // no server has processed the attempt before
			t.sent.Store(false)
		}
	case *stats.End:
		// gRPC would send the request again at once, although HAProxy also refuses streams that it has passed on.
		if t.write != nil && t.sent.Load() && refusedStream(event.Error) {
			t.refused.Store(true)
			t.abandon()
		}
	case *stats.OutPayload:
		t.sent.Store(true)
	case *stats.InHeader:
		if leader, found := idIn(event.Header, "concord-leader"); found {
			t.leader.Store(&leader)
		}
		h.answered(ctx, t, event.Header)
	case *stats.InTrailer:
		if names := event.Trailer["concord-error"]; len(names) > 0 {
			t.name.Store(&names[0])
		}
		if limits := event.Trailer["concord-limit"]; len(limits) > 0 {
			t.limit.Store(&limits[0])
		}
		t.counter.Store(counterIn(event.Trailer))
		h.answered(ctx, t, event.Trailer)
	}
}

func (h traceHandler) answered(ctx context.Context, t *trace, headers metadata.MD) {
	t.answered.Store(true)
	c, sharded := h.client, headers["concord-member"] != nil
	if sharded && selectedKeyspace(ctx, c.cfg.Keyspace) == c.cfg.Keyspace {
		c.sharded.Store(true)
	}
	if sharded || headers["concord-history"] != nil {
		c.concordKV.Store(true)
	}
	if headers["concord-prefixed"] != nil && c.cfg.needsKeyspaces() {
		h.member.prefixed.Store(true)
	}
}

func (traceHandler) TagConn(ctx context.Context, _ *stats.ConnTagInfo) context.Context { return ctx }

// HandleConn has the member checked after the end of a connection, since the next one may reach an etcd.
func (h traceHandler) HandleConn(_ context.Context, event stats.ConnStats) {
	if _, ended := event.(*stats.ConnEnd); ended && h.client.cfg.needsKeyspaces() {
		h.member.answered.Store(0)
	}
}

// failFast ends a routed request at once if its member has no connection, so that it can move on. The
// methods of clientv3 would wait for a connection until their time is over. It also recognizes the failures
// of HTTP/2 and of proxies which prove that no member has processed the request.
func (h traceHandler) failFast(
	ctx context.Context, method string, request, answer any, connection *grpc.ClientConn, invoke grpc.UnaryInvoker,
	options ...grpc.CallOption,
) error {
	method = h.member.path(method)
	t, _ := ctx.Value(traceKey{}).(*trace)
	if t == nil {
		return invoke(ctx, method, request, answer, connection, options...)
	}
	begun := time.Now()
	err := invoke(ctx, method, request, answer, connection, append(slices.Clip(options), grpc.WaitForReady(false))...)
	switch {
	case lacksStatus(err):
		t.answered.Store(false) // as after a lost connection
		err = errNoStatus
	case h.member.reachedEtcd(err):
		err = rejectedByEtcd(t)
	case err == nil || t.answered.Load():
	case t.refused.Load():
		t.sent.Store(true)
	case unprocessed.MatchString(plain(err)):
		t.sent.Store(false)
	case tooLargeForProxy.MatchString(plain(err)):
		t.answered.Store(true)
		err = errProxyLimit
	case !t.sent.Load() && ctx.Err() != nil && time.Since(begun) > streamWait && connection.GetState() == connectivity.Ready:
		err = errNoStream
	}
	t.status.Store(status.Convert(err))
	return err
}

// verdict is the consequence of an attempt.
type verdict int

const (
	served   verdict = iota
	refused          // a clear failure, nothing was changed
	unclear          // a change may have been applied
	moveOn           // the request was not executed: the next member may get it
	repeat           // it may have been executed, and may be repeated
	relogin          // the token was refused
	noMember         // no member was found
)

// attempt is the result of sending a request to one member.
type attempt[T any] struct {
	value   T
	member  *member
	session *session
	err     error
	verdict verdict
}

// call sends a request to a member that can serve it, and to others as the routing rules allow.
func call[T any](
	ctx context.Context, c *Client, r request, send func(context.Context, *clientv3.Client) (T, error),
) (T, error) {
	var none T
	if !c.enter() {
		return none, localError(r.op, ErrClosed)
	}
	defer c.work.Done()
	ctx, cancel := c.withDeadline(ctx)
	defer cancel()
	if err := ctx.Err(); err != nil {
		return none, c.failure(ctx, r, nil, err, false)
	}

	s := &callState[T]{
		ctx: ctx, client: c, request: r, send: send, width: min(len(c.members()), maxOpen),
		results: make(chan attempt[T], maxOpen),
	}
	// The first attempt runs on this goroutine, since another one would add half to the CPU time of the call.
	first := s.nextAttempt(0)
	if !s.canHedge() {
		first()
		return s.supervise()
	}
	var value T
	var err error
	done := make(chan struct{})
	late := time.AfterFunc(hedgeDelay, func() {
		defer close(done)
		defer cancel() // it ends the first attempt
		s.hedge = time.After(0)
		value, err = s.supervise()
	})
	first()
	if late.Stop() {
		return s.supervise()
	}
	<-done
	return value, err
}

// callState has the attempts of a call. They share only results, excluded and busy with the goroutine of supervise.
type callState[T any] struct {
	ctx     context.Context
	client  *Client
	request request
	send    func(context.Context, *clientv3.Client) (T, error)
	width   int // the limit of concurrent attempts

	results        chan attempt[T] // no attempt ever waits to send its result
	excluded, busy memberSet       // see try

	open       int // the attempts without a result
	begun      int
	hedged     bool
	hedge      <-chan time.Time // the time of the next try to hedge, or nil
	oldSession *session         // the last session whose token was refused
}

// nextAttempt counts an attempt as open, and returns the function that runs it.
func (s *callState[T]) nextAttempt(pause time.Duration) func() {
	limit, old, r := firstLimit<<min(s.begun/s.width, 10), s.oldSession, s.request
	s.open++
	s.begun++
	return func() {
		backoff.Sleep(s.ctx, pause)
		s.results <- try(s.ctx, s.client, r, &s.excluded, &s.busy, old, limit, s.send)
	}
}

func (s *callState[T]) begin(pause time.Duration) { s.client.spawn(s.nextAttempt(pause)) }

func (s *callState[T]) canHedge() bool { return s.request.repeatable && s.width > 1 && !s.hedged }

func (s *callState[T]) hedgeAfter(pause time.Duration) {
	if s.canHedge() {
		s.hedge = time.After(pause + hedgeDelay)
	}
}

// supervise receives the results of the open attempts, and begins further ones until the call ends.
func (s *callState[T]) supervise() (T, error) {
	ctx, c, r := s.ctx, s.client, &s.request
	var (
		logins    int
		failed    = map[*member]int{}
		overloads int
		last      attempt[T]
		doubt     bool // whether an attempt without a clear answer may have changed the store

		responses = map[*member]error{} // the last error that each member has sent
		down      attempt[T]            // the last one that named an unavailable shard, or came from an etcd
	)
	fail := func() (T, error) {
		// The end of the retries says less than their cause.
		if down.err != nil && (ctx.Err() != nil || temporary(last.err)) {
			last = down
		}
		if e := (*noMemberError)(nil); errors.As(last.err, &e) {
			for m, response := range responses {
				e.add(m, response)
			}
		}
		var none T
		return none, c.failure(ctx, *r, last.member, last.err, r.change && (doubt || s.open > 0))
	}
	for {
		previous := last
		select {
		case <-s.hedge:
			if s.hedged = c.mayHedge(s.busy.first()); s.hedged {
				s.begin(0)
			}
			s.hedgeAfter(0)
			continue
		case last = <-s.results:
			s.open--
		}
		if _, responded := last.err.(*statusError); responded {
			responses[last.member] = last.err
			if namesShard(last.err) {
				down = last
			}
		}
		if last.verdict == moveOn && plain(last.err) == errNoKeyspaces.Error() {
			down = last
		}
		overloaded := isNamed(last.err, "TOO_MANY_REQUESTS")
		hopeless := false
		if last.member == r.first && last.verdict != relogin && !overloaded {
			r.first = nil
		}
		switch last.verdict {
		case served:
			c.budget.Succeeded()
			return last.value, nil
		case refused:
			return fail()
		case unclear:
			doubt = true
			return fail()
		case noMember:
			if s.open > 0 {
				// Only a member that has the request is a reason to search beyond the dial timeout.
				if s.busy.first() != nil && ctx.Err() == nil && !errors.Is(last.err, errNoCandidate) {
					s.begin(hedgeDelay)
				}
				last = previous
				continue
			}
			if errors.Is(last.err, errNoCandidate) {
				last = previous
			}
			return fail()
		case relogin:
			logins++
			s.oldSession = last.session
		case repeat:
			doubt = true
		case moveOn:
			deadline, _ := ctx.Deadline()
			late := time.Until(deadline) < lastAttempt
			hopeless = late && servedElsewhere(last.err) && failed[last.member] > 0
			if overloaded {
				overloads++
				s.hedge = nil
				hopeless = !r.vital && (!c.budget.Rejected() && !r.transactional || late)
			}
			if s.open == 0 && hopeless {
				return fail()
			}
		}
		if ctx.Err() != nil || logins > maxLogins {
			return fail()
		}
		if s.open == 0 || !overloaded && !hopeless {
			var pause time.Duration
			if failures := max(failed[last.member], overloads); failures > 0 {
				pause = backoff.Pause(ctx, failures-1)
			}
			failed[last.member]++
			s.begin(pause)
			s.hedgeAfter(pause)
		}
	}
}

// mayHedge tells whether a request that waits for m may go to a second member now. m is nil during a search,
// which checks all members anyway. Without budget, it starts a check: all requests must leave a frozen member.
func (c *Client) mayHedge(m *member) bool {
	if m == nil {
		return false
	}
	if m.down.Load() || c.budget.Hedge() {
		return true
	}
	if m.silence() > hedgeDelay {
		m.check(c)
	}
	return false
}

// try finds a member outside excluded, logs in if necessary, and sends the request once. Meanwhile the member
// is in busy and in excluded. It stays excluded if its role excludes the request.
func try[T any](
	ctx context.Context, c *Client, r request, excluded, busy *memberSet, old *session, limit time.Duration,
	send func(context.Context, *clientv3.Client) (T, error),
) attempt[T] {
	m, err := c.pick(ctx, r, excluded)
	if err != nil {
		return attempt[T]{err: err, verdict: noMember}
	}
	busy.add(m)
	defer busy.remove(m)
	if r.first != nil && m != r.first {
		r.first.routeID.Store(0) // it is silent, so routes avoid it until it passes a check
	}
	if r.repeatable && r.brief {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, limit)
		defer cancel()
	}
	if !r.local {
		ctx = clientv3.WithRequireLeader(ctx)
	}
	defer m.use()()
	etcd := m.connection()
	result := attempt[T]{member: m}
	t := &trace{}
	result.session, err = c.login.of(ctx).ensure(traced(ctx, t), etcd, old)
	if err != nil {
		if result.verdict = judge(request{repeatable: true}, t, err); result.verdict == repeat {
			result.verdict = moveOn // only the login was sent
		}
	} else {
		t = &trace{write: r.write}
		end := func() bool { return false }
		if r.write != nil {
			ctx, t.abandon = context.WithCancel(ctx)
			defer t.abandon()
			end = c.abandonIfSilent(ctx, m, t.abandon)
		}
		sending := traced(ctx, t)
		result.value, err = send(sending, etcd)
		if silent := end(); silent && codeOf(err) == codes.Canceled {
			t.answered.Store(false)
			err = errAbandoned
		} else if err != nil && t.refused.Load() {
			err = errRefusedStream // clientv3 reports the cancellation instead
		}
		err = named(sending, err)
		result.verdict = judge(r, t, err)
		if result.session != nil && result.session.token == "" && isNamed(err, "KEYSPACE_CLOSED") {
			result.verdict = relogin // authentication was enabled after the last login
		}
	}
	result.err = err
	switch {
	case result.verdict == relogin && (result.session == nil && isNamed(err, "USER_EMPTY") || keyspaceOf(err) != ""):
		// The client has no user, or callStore knows the refused login.
		result.verdict = refused
	case result.verdict == moveOn && wrongRole(err):
		return result
	case t.answered.Load() && (result.verdict == moveOn || result.verdict == repeat):
		c.moveOnFrom(m)
	}
	if t.answered.Load() && !isNamed(err, "NO_LEADER") {
		m.hasAnswered()
	} else if result.verdict != refused {
		m.hasFailed()
	}
	excluded.remove(m)
	return result
}

// judge decides what follows from the result of a request.
func judge(r request, t *trace, err error) verdict {
	answered := t.answered.Load()
	code := codeOf(err)
	switch {
	case err == nil:
		return served
	case asksForLogin(err):
		return relogin
	case code == codes.Unimplemented && r.write.needsKeys(): // no member of this cluster stores keys
		return refused
	case isNamed(err, "NO_LEADER", "TOO_MANY_REQUESTS"), servedElsewhere(err), answered && wrongRole(err):
		return moveOn
	case answered && refusal(err) && (r.change || code != codes.Unavailable):
		return refused
	case !t.sent.Load():
		if code == codes.Unavailable || code == codes.Canceled || code == codes.DeadlineExceeded {
			return moveOn
		} else if answered && r.change { // a status can overtake the request
			return unclear
		}
		return refused // a failure of this process, such as an invalid message
	// A brief attempt has a limit of its own, and the headers of a stream come before its answer.
	case r.repeatable && (!answered || code == codes.Unavailable || r.brief && code == codes.DeadlineExceeded):
		return repeat
	case r.repeatable && !r.change:
		return refused
	}
	return unclear
}

// failure describes the end of a call. The context is that of the call, which also ends with the client.
func (c *Client) failure(ctx context.Context, r request, m *member, cause error, unclear bool) error {
	name, limit, earlierResult := nameOf(cause), "", ""
	var counter rejectedCounter
	if e, ok := cause.(*statusError); ok {
		cause, limit, earlierResult, counter = e.err, e.limit, e.earlierResult, e.counter
	}
	switch {
	case c.ctx.Err() != nil:
		cause = ErrClosed
	case namesShard(cause) && codeOf(cause) == codes.DeadlineExceeded:
		// The member has ended the call just before its deadline.
		cause = fmt.Errorf("%w: %w", cmp.Or(ctx.Err(), context.DeadlineExceeded), plainError{cause})
	case ctx.Err() == nil || errors.Is(cause, ctx.Err()):
	case codeOf(cause) == codeOf(ctx.Err()):
		cause = ctx.Err()
	default:
		cause = fmt.Errorf("%w: %w", ctx.Err(), plainError{cause})
	}
	e := &Error{Op: r.op, Name: name, Limit: limit, MayHaveApplied: unclear, Err: cause, Next: nextStep(cause), earlierResult: earlierResult}
	e.Key, e.TTL = counter.key, counter.ttl
	if m != nil {
		e.Endpoint = m.endpoint
	}
	switch {
	case name == "RESPONSE_LOST" || name == "ANSWER_LEFT_OUT":
		e.Next = "do not repeat the write"
	case name == "OUTCOME_FORGOTTEN":
		e.Next = readTheData
	case unclear && r.write != nil:
		e.Next = "retry with its idempotency key or a condition"
	case unclear:
		e.Next = "retry with a condition"
	case name == "KEYSPACE_IS_SHARDED":
		e.Next = acrossShards
	}
	return e
}
