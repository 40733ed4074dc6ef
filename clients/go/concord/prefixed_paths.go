package concord

import (
	"context"
	"errors"
	"strings"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

var errNoKeyspaces = errors.New("the server has no keyspaces (it is an etcd, or a proxy leads to one or drops health checks)")

// path returns the path of a call. With a keyspace, it is one that etcd lacks, if the member has offered that.
func (m *member) path(plain string) string {
	if m.prefixed.Load() && strings.HasPrefix(plain, "/etcdserverpb.") {
		return "/concordkv." + plain[1:]
	}
	return plain
}

// reachedEtcd tells whether an etcd has rejected a call for a keyspace.
func (m *member) reachedEtcd(err error) bool {
	return status.Code(err) == codes.Unimplemented && m.prefixed.Load() &&
		strings.HasPrefix(status.Convert(err).Message(), "unknown service concordkv.")
}

// rejectedByEtcd returns the error of a call that has reached no member, and corrects its trace, which may be nil.
func rejectedByEtcd(t *trace) error {
	if t != nil {
		t.sent.Store(false)
		t.answered.Store(false)
	}
	return status.Error(codes.Unavailable, errNoKeyspaces.Error())
}

// prefixStream opens a stream at the path of the member.
func (m *member) prefixStream(
	ctx context.Context, kind *grpc.StreamDesc, connection *grpc.ClientConn, method string, open grpc.Streamer,
	options ...grpc.CallOption,
) (grpc.ClientStream, error) {
	stream, err := open(ctx, kind, connection, m.path(method), options...)
	if err != nil || !m.prefixed.Load() {
		return stream, err
	}
	return prefixedStream{stream, m}, nil
}

// prefixedStream reports the rejection of an etcd as a failed connection.
type prefixedStream struct {
	grpc.ClientStream
	member *member
}

func (s prefixedStream) RecvMsg(message any) error {
	err := s.ClientStream.RecvMsg(message)
	if s.member.reachedEtcd(err) {
		t, _ := s.Context().Value(traceKey{}).(*trace)
		return rejectedByEtcd(t)
	}
	return err
}
