package concord

import (
	"context"
	"errors"
	"regexp"
	"slices"
	"strings"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
)

// This file alone reads the texts of statuses. All decisions use the name and the code of an error.

// namesOfTexts serves etcd, which sends no trailer concord-error, and the reasons of cancelled watches.
var namesOfTexts = map[string]*regexp.Regexp{
	"NO_LEADER":                 starts("etcdserver: no leader"),
	"NO_REPLICA_HERE":           starts("concordkv: this member has no replica"),
	"NOT_PRIMARY":               starts("concordkv: not the primary"),
	"NOT_SUPPORTED_FOR_LEARNER": starts("etcdserver: rpc not supported for learner"),
	"NOT_SUPPORTED_FOR_WITNESS": starts("concordkv: this member is a witness"),
	"TOO_MANY_REQUESTS":         starts("etcdserver: too many requests"),
	"UNHEALTHY":                 starts("etcdserver: unhealthy cluster"),
	"NOT_ENOUGH_STARTED":        starts("etcdserver: re-configuration failed due to not enough started members"),
	"COMPACTED":                 starts("etcdserver: mvcc: required revision has been compacted"),
	"FUTURE_REVISION":           starts("etcdserver: mvcc: required revision is a future revision"),
	"NO_SPACE":                  starts("etcdserver: mvcc: database space exceeded"),
	"KEY_NOT_FOUND":             starts("etcdserver: key not found"),
	"LEASE_EXISTS":              starts("etcdserver: lease already exists"),
	"LEASE_NOT_FOUND":           starts("etcdserver: requested lease not found"),
	"PERMISSION_DENIED":         starts("etcdserver: permission denied"),
	"LOGIN_FAILED":              starts("etcdserver: authentication failed"),
	"INVALID_AUTH_TOKEN":        starts("etcdserver: invalid auth token"),
	"AUTH_REVISION_OLD":         starts("etcdserver: revision of auth store is old"),
	"USER_EMPTY":                starts("etcdserver: user name is empty"),
	"AUTH_NOT_ENABLED":          starts("etcdserver: authentication is not enabled"),
	"KEYSPACE_NOT_FOUND":        starts("concordkv: there is no keyspace of this name"),
	"KEYSPACE_CLOSING":          starts("concordkv: the keyspace is being dropped"),
	"KEYSPACE_IS_SHARDED":       starts("concordkv: a sharded keyspace"),
}

func starts(pattern string) *regexp.Regexp { return regexp.MustCompile(`^(keyspace \S+: )?` + pattern) }

var (
	// keyspaceFrame begins an error of one keyspace in a transaction over several.
	keyspaceFrame = regexp.MustCompile(`^keyspace (\S+): `)

	// shardMention is in the text of a member that cannot reach a shard.
	shardMention = regexp.MustCompile(`\bshard \d+`)

	// statusFrame begins a status in the reason for the end of a watch.
	statusFrame = regexp.MustCompile(`^rpc error: code = \w+ desc = `)
)

var (
	errWatchEnded = status.Error(codes.Unavailable, "the server has ended the watch")

	errNoStream = status.Error(codes.Unavailable, "the connection has no free stream: send fewer calls at once, "+
		"or raise Config.Connections, --max-concurrent-streams or the proxy's limit")

	errNoStatus = status.Error(codes.Unavailable, "the call has ended without a status")

	errProxyLimit = status.Error(codes.InvalidArgument, "a proxy has rejected the request as too large (HTTP status 413): "+
		"raise its limit, such as client_max_body_size of nginx")

	errRefusedStream = status.Error(codes.Unavailable, "stream terminated by RST_STREAM with error code: REFUSED_STREAM")

	errAbandoned = status.Error(codes.Unavailable, "the member has stopped responding")

	// unprocessed has gRPC's texts for a stream after the last one of a GOAWAY. gRPC itself repeats such a request only
	// once, and only a small one.
	unprocessed = regexp.MustCompile(`^(the connection is draining|the stream is rejected because server is draining the connection)$`)

	tooLargeForProxy = regexp.MustCompile(`^unexpected HTTP status code received from server: 413\b`)
)

// statusError is the status with which a member has ended a call.
type statusError struct {
	name  string
	code  codes.Code
	limit string

	// trailer tells whether the member itself has named the error.
	trailer bool

	// earlierResult is that of [Error.EarlierResult].
	earlierResult string

	counter rejectedCounter

	// err matches the errors of package rpctypes. That package derives the code from the text.
	err error
}

func (e *statusError) Error() string { return plain(e.err) }

func (e *statusError) Unwrap() error { return e.err }

// detailedDenial is a "permission denied" with details. Package rpctypes recognizes only the text without them.
type detailedDenial struct{ status *status.Status }

func (d detailedDenial) Error() string { return d.status.Message() }

func (d detailedDenial) GRPCStatus() *status.Status { return d.status }

func (detailedDenial) Is(target error) bool { return target == rpctypes.ErrPermissionDenied }

// named adds the name to the error of a call with a trace in ctx. It leaves other errors as they are.
func named(ctx context.Context, err error) error {
	t, _ := ctx.Value(traceKey{}).(*trace)
	return t.named(err)
}

// responded adds the name to a status that has arrived in a message. If name is empty, the text decides.
func responded(status error, name string) error {
	t := &trace{}
	t.answered.Store(true)
	if name != "" {
		t.name.Store(&name)
	}
	if status == nil {
		status = errWatchEnded
	}
	return t.named(status)
}

// alreadyCommitted returns the error that a member has replaced by a response with earlierResult.
func alreadyCommitted(earlierResult []byte) error {
	err := status.Error(codes.FailedPrecondition, "concordkv: a transaction with this idempotency key was committed before")
	return &statusError{code: codes.FailedPrecondition, name: "ALREADY_COMMITTED", earlierResult: string(earlierResult), err: err}
}

func (t *trace) named(err error) error {
	if wasReset(err) && t != nil {
		t.answered.Store(false) // as after a lost connection
		return status.Error(codes.Unavailable, plain(err))
	}
	if _, done := err.(*statusError); done || err == nil || t == nil || !t.answered.Load() {
		return err
	}
	original := err
	if _, converted := err.(rpctypes.EtcdError); converted && t.status.Load() != nil {
		original = t.status.Load().Err()
	}
	if _, ok := original.(interface{ GRPCStatus() *status.Status }); !ok {
		return err
	}
	e := &statusError{code: status.Code(original), err: rpctypes.Error(err)}
	if limit := t.limit.Load(); limit != nil {
		e.limit = *limit
	}
	if counter := t.counter.Load(); counter != nil {
		e.counter = *counter
	}
	if name := t.name.Load(); name != nil {
		if _, converted := e.err.(rpctypes.EtcdError); !converted && *name == "PERMISSION_DENIED" {
			e.err = detailedDenial{status.Convert(original)}
		}
		e.name, e.trailer = *name, true
		return e
	}
	text := plain(original)
	for name, start := range namesOfTexts {
		if start.MatchString(text) {
			e.name = name
		}
	}
	return e
}

// nameOf returns the name of the error of a member, or nothing.
func nameOf(err error) string {
	switch e := err.(type) {
	case *statusError:
		return e.name
	case *Error:
		return e.Name
	}
	return ""
}

func isNamed(err error, names ...string) bool { return slices.Contains(names, nameOf(err)) }

func codeOf(err error) codes.Code {
	var (
		named *statusError
		known rpctypes.EtcdError
	)
	switch {
	case errors.As(err, &named):
		return named.code
	case errors.As(err, &known):
		return known.Code()
	case errors.Is(err, context.Canceled), errors.Is(err, context.DeadlineExceeded):
		return status.FromContextError(err).Code()
	}
	return status.Code(err)
}

// keyspaceOf returns the keyspace that an error of a transaction names, or nothing.
func keyspaceOf(err error) string {
	if match := keyspaceFrame.FindStringSubmatch(plain(err)); match != nil {
		return match[1]
	}
	return ""
}

// namesShard tells whether a member has reported a shard as unavailable.
func namesShard(err error) bool {
	var reported interface{ GRPCStatus() *status.Status }
	if !errors.As(err, &reported) {
		return false
	}
	s := reported.GRPCStatus()
	outage := slices.Contains([]codes.Code{codes.Unavailable, codes.Aborted, codes.DeadlineExceeded}, s.Code())
	return outage && shardMention.MatchString(s.Message())
}

// refusedWatch returns the status for the text with which a server ends a watch.
func refusedWatch(reason string) error {
	if reason == "" {
		return responded(errWatchEnded, "")
	}
	// An error of etcd is known by its text. Any other reason would stay the same at each member.
	text := statusFrame.ReplaceAllString(reason, "")
	if strings.HasPrefix(text, "etcdserver: permission denied") {
		return responded(status.Error(codes.PermissionDenied, text), "")
	}
	return responded(status.Error(codeOf(rpctypes.Error(status.Error(codes.InvalidArgument, text))), text), "")
}

// lacksStatus tells whether a call has ended without trailers, which a proxy can lose.
func lacksStatus(err error) bool {
	return status.Code(err) == codes.Internal && plain(err) == "server closed the stream without sending trailers"
}

// wasReset tells whether gRPC has made up the status from the code of an RST_STREAM frame. No member has sent it.
func wasReset(err error) bool {
	return err != nil && strings.HasPrefix(plain(err), "stream terminated by RST_STREAM") && codeOf(err) != codes.DeadlineExceeded
}

func refusedStream(err error) bool { return err != nil && plain(err) == plain(errRefusedStream) }

// asksForLogin tells whether a member refused a request because of its token.
func asksForLogin(err error) bool {
	return isNamed(err, "INVALID_AUTH_TOKEN", "AUTH_REVISION_OLD", "USER_EMPTY")
}

// servedElsewhere tells whether a healthy member has referred a request to other members.
func servedElsewhere(err error) bool { return isNamed(err, "NO_REPLICA_HERE", "NOT_PRIMARY") }

// wrongRole tells whether a member refused a request because it is a learner or a witness, or lacks the service.
func wrongRole(err error) bool {
	return isNamed(err, "NOT_SUPPORTED_FOR_LEARNER", "NOT_SUPPORTED_FOR_WITNESS") || codeOf(err) == codes.Unimplemented
}

// refusal tells whether a member that answers a change with this error has not applied it.
func refusal(err error) bool {
	switch codeOf(err) {
	case codes.Unavailable, codes.Unknown, codes.Internal, codes.Canceled, codes.DeadlineExceeded:
		return isNamed(err, "UNHEALTHY", "NOT_ENOUGH_STARTED", "MEMBERS_CHANGING", "VALIDATOR_FAILED")
	}
	// A full etcd reports the lack of space also for changes that it has applied.
	e, _ := err.(*statusError)
	return e == nil || e.name != "PARTLY_DELETED" && (e.name != "NO_SPACE" || e.trailer)
}

// temporary tells whether the cause of an error can end by itself.
func temporary(err error) bool {
	code := codeOf(err)
	return code == codes.Unavailable || code == codes.Aborted || code == codes.DeadlineExceeded ||
		isNamed(err, "TOO_MANY_REQUESTS") || errors.Is(err, ErrUnavailable) || errors.Is(err, context.DeadlineExceeded)
}
