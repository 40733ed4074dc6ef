//go:build unix

package concord_test

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"concordkv.invalid/concordkv.git/clients/go/concord"
	"concordkv.invalid/concordkv.git/clients/go/internal/testcluster"
)

const rangeMethod = "/etcdserverpb.KV/Range"

// errServed is the final response of a member in these tests.
var errServed = status.Error(codes.InvalidArgument, "etcdserver: served")

// reading starts a member that passes each check, and responds to each read with the result of read.
func reading(t *testing.T, read func() error) string {
	return refusing(t, func(method string) error {
		if method == rangeMethod {
			return read()
		}
		return rpctypes.ErrGRPCPermissionDenied
	})
}

// hanging returns a function that blocks until the end of the test.
func hanging(t *testing.T) func() error {
	end := make(chan struct{})
	t.Cleanup(func() { close(end) })
	return func() error {
		<-end
		return errServed
	}
}

// readAtOnce returns the number of concurrent reads that end with errServed.
func readAtOnce(ctx context.Context, client *concord.Client, count int) int {
	var served atomic.Int32
	var readers sync.WaitGroup
	for range count {
		readers.Add(1)
		go func() {
			defer readers.Done()
			if e := (*concord.Error)(nil); errors.As(second(client.Get(ctx, "k")), &e) && status.Code(e.Err) == codes.InvalidArgument {
				served.Add(1)
			}
		}()
	}
	readers.Wait()
	return int(served.Load())
}

func TestSlowMembersGetOneHedgeForEachReadWithinTheBudget(t *testing.T) {
	// With one slow member, the hedges win, and cancel their first attempts.
	for _, each := range []struct{ slow, reads, hedges int }{{4, 1, 1}, {4, 30, 9}, {1, 30, 9}} {
		var sent atomic.Int32
		var endpoints []string
		for i := range 4 {
			endpoints = append(endpoints, reading(t, func() error {
				if sent.Add(1); i < each.slow {
					time.Sleep(time.Second)
				}
				return errServed
			}))
		}
		client := open(t, endpoints...)
		client.Prefer(endpoints[0])
		equal(t, "served", readAtOnce(limited(t), client, each.reads), each.reads)
		if got := int(sent.Load()) - each.reads; got > each.hedges {
			t.Errorf("%+v: got %d hedges", each, got)
		}
	}
}

func TestHedgeIsRetriedWhileTheFirstAttemptHangs(t *testing.T) {
	var hedges atomic.Int32
	stuck := reading(t, hanging(t))
	client := open(t, stuck, reading(t, func() error {
		if hedges.Add(1) < 3 {
			return rpctypes.ErrGRPCLeaderChanged
		}
		return errServed
	}))
	client.Prefer(stuck)
	equal(t, "served", readAtOnce(limited(t), client, 1), 1)
}

func TestAllReadsLeaveAFrozenMemberWithoutTheBudget(t *testing.T) {
	var isFrozen atomic.Bool
	hang := hanging(t)
	frozen := refusing(t, func(string) error {
		if isFrozen.Load() {
			return hang()
		}
		return rpctypes.ErrGRPCPermissionDenied
	})
	client := open(t, frozen, reading(t, func() error { return errServed }))
	isFrozen.Store(true)
	client.Prefer(frozen)
	equal(t, "served", readAtOnce(limited(t), client, 30), 30)
}

func TestOpenKeepsItsDialTimeout(t *testing.T) {
	addresses, err := testcluster.FreeAddresses(3)
	must(t, err)
	ctx, cancel := context.WithTimeout(context.Background(), 20*time.Second)
	defer cancel()
	_, err = concord.Open(ctx, concord.Config{Endpoints: addresses, DialTimeout: 600 * time.Millisecond})
	equal(t, "unavailable", errors.Is(err, concord.ErrUnavailable), true)
	must(t, ctx.Err())
}
