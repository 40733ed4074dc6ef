package tables_test

import (
	"context"
	"errors"
	"net"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"concordkv.invalid/concordkv.git/clients/go/concord"
)

var statusOfFailure = map[string]codes.Code{
	"UNAVAILABLE": codes.Unavailable, "UNIMPLEMENTED": codes.Unimplemented,
	"NO_LEADER": codes.Unavailable, "NOT_PRIMARY": codes.Unavailable, "TIMEOUT": codes.Unavailable,
	"LEADER_CHANGED": codes.Unavailable, "STOPPED": codes.Unavailable, "PARTLY_DELETED": codes.Unavailable,
	"PERMISSION_DENIED": codes.PermissionDenied, "NO_SPACE": codes.ResourceExhausted, "TOO_MANY_REQUESTS": codes.ResourceExhausted,
	"OUTCOME_FORGOTTEN": codes.Unknown, "ANSWER_LEFT_OUT": codes.Unknown, "RESPONSE_LOST": codes.Unknown,
	"UPGRADE_NOT_FINALIZED": codes.FailedPrecondition, "IDEMPOTENCY_KEY_REUSED": codes.FailedPrecondition,
	"INVALID_IDEMPOTENCY_KEY": codes.InvalidArgument,
}

// failingPuts fails the puts of one row of resends.tsv, and records them.
type failingPuts struct {
	t                        *testing.T
	failures, requests, keys []string
	served                   int // the number of the last request that the member has got
	member                   *memberListener
	cut                      func(net.Conn)
}

func (p *failingPuts) failure() string { return p.failures[min(len(p.requests), len(p.failures))-1] }

// intercept sees each put before it leaves the process.
func (p *failingPuts) intercept(
	ctx context.Context, method string, in, out any, to *grpc.ClientConn, send grpc.UnaryInvoker, more ...grpc.CallOption,
) error {
	if !strings.HasSuffix(method, "/Put") {
		return send(ctx, method, in, out, to, more...)
	}
	headers, _ := metadata.FromOutgoingContext(ctx)
	kind := map[string]string{"/etcdserverpb.KV/Put": "first", "/concordkv.v1.KeyedKV/Put": "keyed"}[method]
	if headers["concord-resent-after"] != nil {
		kind = map[string]string{"first": "resent to KV", "keyed": "resent"}[kind]
	}
	p.requests, p.keys = append(p.requests, kind), append(p.keys, strings.Join(headers["idempotency-key-bin"], ","))
	if p.failure() == "unsent" {
		return status.Error(codes.Unavailable, "connection refused")
	}
	return send(ctx, method, in, out, to, more...)
}

func (p *failingPuts) serve(stream grpc.ServerStream, _ *pb.PutRequest) (*pb.PutResponse, error) {
	failure := p.failure()
	check(p.t, "gRPC has repeated a request", p.served == len(p.requests), false)
	p.served = len(p.requests)
	code, known := statusOfFailure[failure]
	switch {
	case failure == "ok":
		return &pb.PutResponse{Header: &pb.ResponseHeader{}}, nil
	case failure == "cut":
		p.cut(*p.member.latest.Load())
		code = codes.Unavailable
	case !known:
		p.t.Error("an unknown failure: ", failure)
	case failure != "UNAVAILABLE" && failure != "UNIMPLEMENTED":
		stream.SetTrailer(metadata.Pairs("concord-error", failure))
	}
	return nil, status.Error(code, "a scripted failure")
}

func TestResendsAfterALostConnection(t *testing.T) {
	replayResends(t, func(connection net.Conn) { _ = connection.Close() })
}

// HAProxy refuses streams that it has passed on, and gRPC would send them again by itself.
func TestResendsAfterARefusedStream(t *testing.T) {
	replayResends(t, func(connection net.Conn) {
		const rstStream, refusedStream = 3, 7
		var frames []byte
		for stream := byte(1); stream < 255; stream += 2 { // gRPC ignores those of other streams
			frames = append(frames, 0, 0, 4, rstStream, 0, 0, 0, 0, stream, 0, 0, 0, refusedStream)
		}
		_, _ = connection.Write(frames)
	})
}

func replayResends(t *testing.T, cut func(net.Conn)) {
	for _, row := range rows(t, "resends.tsv") {
		run(t, row, func(t *testing.T) {
			p := &failingPuts{t: t, cut: cut, failures: strings.Split(row[1], " ")}
			var client *concord.Client
			client, p.member = script{"Put": unary(p.serve)}.connectWith(t, false, grpc.WithChainUnaryInterceptor(p.intercept))
			given, known := map[string]string{"generated": "", "given": "订单 1", "asked": "concord." + strings.Repeat("7", 32) + ".1"}[row[0]]
			check(t, "the kind of key is known", known, true)
			var options []concord.PutOption
			if given != "" {
				options = append(options, concord.WithIdempotencyKey(given))
			}
			start := time.Now()
			_, err := client.Put(t.Context(), "k", nil, options...)

			last, key := p.failures[len(p.failures)-1], p.keys[0]
			if last != "unsent" && last != "cut" && last != "NO_LEADER" {
				check(t, "all requests", len(p.requests), len(p.failures))
				check(t, "before the deadline", time.Since(start) < 4*time.Second, true)
			}
			check(t, "requests", strings.Join(p.requests[:min(len(p.requests), len(p.failures))], " "), row[2])
			check(t, "the given key", key == given, given != "")
			for _, each := range p.keys {
				check(t, "key", each, key)
			}
			outcome, e := "done", (*concord.Error)(nil)
			if errors.As(err, &e) {
				outcome = map[bool]string{true: "unknown", false: "refused"}[e.MayHaveApplied]
				check(t, "the error has the key", e.IdempotencyKey == key && strings.Contains(e.Error(), key), e.MayHaveApplied)
			}
			check(t, "outcome", outcome, row[3])

			p.failures = []string{"ok"}
			_, err = client.Put(t.Context(), "k", nil)
			must(t, err)
			slot, prefix := p.keys[len(p.keys)-1], strings.TrimRight(key, "0123456789")
			switch {
			case given != "":
				slot = "-"
			case strings.HasPrefix(slot, prefix) && slot > key:
				slot = "reuses"
			case !strings.HasPrefix(slot, prefix):
				slot = "new"
			}
			check(t, "slot", slot, row[4])
		})
	}
}

func TestCallsThatCannotHonorAKeyRejectIt(t *testing.T) {
	run(t, nil, func(t *testing.T) {
		client, ctx, key := script{}.connect(t, false), t.Context(), concord.WithIdempotencyKey("a")
		_, inBatch := client.Batch(ctx, concord.OpPut("k", nil, key))
		_, ofRead := client.TxnWith(ctx, concord.Txn{Then: []concord.Op{concord.OpGet("k")}}, key)
		_, ofMany := client.PutMany(ctx, []concord.Pair{{Key: "k"}}, key)
		for _, err := range []error{
			inBatch, ofRead, ofMany,
			client.Transact(ctx, func(tx *concord.Tx) error { return tx.Put("k", nil, key) }),
			client.Transact(ctx, func(tx *concord.Tx) error { return tx.Add("k", 1, key) }),
		} {
			check(t, "rejected", err != nil && nameOf(err) == "invalid", true)
		}
	})
}
