//go:build unix

package concord_test

import (
	"context"
	"errors"
	"strings"
	"sync/atomic"
	"testing"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"concordkv.invalid/concordkv.git/clients/go/concord"
)

func TestPutManySendsNoPutThatAnUnknownOneCouldOverwrite(t *testing.T) {
	var puts atomic.Int32
	loseFirstAnswer := grpc.WithChainUnaryInterceptor(func(
		ctx context.Context, method string, in, out any, to *grpc.ClientConn, send grpc.UnaryInvoker, more ...grpc.CallOption,
	) error {
		err := send(ctx, method, in, out, to, more...)
		if strings.HasSuffix(method, "/Put") && err == nil {
			if strings.Contains(method, "KeyedKV") {
				return status.Error(codes.Unimplemented, "as with etcd")
			} else if puts.Add(1) == 1 {
				return status.Error(codes.Unavailable, "the answer is lost")
			}
		}
		return err
	})
	client := openWith(t, concord.Config{DialOptions: []grpc.DialOption{loseFirstAnswer}})
	// After a successful repetition, the first attempt could still arrive.
	for _, options := range [][]concord.PutOption{nil, {concord.Repeatable()}} {
		puts.Store(0)
		results, err := client.PutMany(limited(t), []concord.Pair{{Key: "many/a"}, {Key: "many/a"}}, options...)
		equal(t, "the call is unknown", errors.Is(err, concord.ErrOutcomeUnknown), true)
		equal(t, "first is unknown", errors.Is(results[0].Err, concord.ErrOutcomeUnknown), true)
		equal(t, "second is skipped", errors.Is(results[1].Err, concord.ErrSkipped), true)
		equal(t, "puts", puts.Load(), 1)
	}
	puts.Store(0)
	must(t, second(client.PutMany(limited(t), []concord.Pair{{Key: "many/a"}}, concord.Repeatable())))
}

func TestCallsForManyKeysRejectBadInput(t *testing.T) {
	client, ctx := open(t), limited(t)
	equal(t, "empty key", errors.Is(second(client.GetMany(ctx, "a", "")), rpctypes.ErrEmptyKey), true)
	_, err := client.PutMany(ctx, []concord.Pair{{Key: "many/b"}}, concord.Previous(&concord.KeyValue{}))
	equal(t, "Previous is rejected", err != nil, true)
}
