//go:build unix

package concord_test

import (
	"errors"
	"net"
	"sync/atomic"
	"testing"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/connectivity"
	"google.golang.org/grpc/status"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"concordkv.invalid/concordkv.git/clients/go/concord"
	"concordkv.invalid/concordkv.git/clients/go/internal/testcluster"
)

// The member has just answered, so it gets the request without a check. But its connection is gone.
func TestRequestsLeaveAMemberThatHasJustDied(t *testing.T) {
	proxy, err := testcluster.NewProxy(cluster.Nodes[0].Endpoint)
	must(t, err)
	defer proxy.Close()
	client, ctx := open(t, proxy.Endpoint, cluster.Nodes[1].Endpoint), limited(t)
	connection := client.Connection(proxy.Endpoint)
	proxy.Close()
	for connection.GetState() == connectivity.Ready && connection.WaitForStateChange(ctx, connectivity.Ready) {
	}

	for name, change := range map[string]func() error{
		"put":    func() error { return second(client.Put(ctx, "died/a", nil)) },
		"delete": func() error { return second(client.Delete(ctx, "died/a")) },
		"txn": func() error {
			return second(client.Txn(ctx, concord.Txn{Then: []concord.Op{concord.OpPut("died/b", nil)}}))
		},
	} {
		client.Prefer(proxy.Endpoint)
		if err := change(); err != nil {
			t.Fatalf("%s: %v", name, err)
		}
	}
}

func second[T any](_ T, err error) error { return err }

// refusing starts a server that answers each call with the error for its method.
func refusing(t *testing.T, refusal func(method string) error) string {
	addresses, err := testcluster.FreeAddresses(1)
	must(t, err)
	listener, err := net.Listen("tcp", addresses[0])
	must(t, err)
	server := grpc.NewServer(grpc.UnknownServiceHandler(func(_ any, stream grpc.ServerStream) error {
		method, _ := grpc.MethodFromServerStream(stream)
		return refusal(method)
	}))
	go func() { _ = server.Serve(listener) }()
	t.Cleanup(server.Stop)
	return "http://" + addresses[0]
}

// etcd 3.6.8 tells its status only to users with the role root.
func TestOpenNeedsNoRightToAskForTheStatus(t *testing.T) {
	client := open(t, refusing(t, func(string) error { return rpctypes.ErrGRPCPermissionDenied }))
	must(t, second(client.Etcd(limited(t))))
}

func TestRefusalByAMemoryLimitEndsARequest(t *testing.T) {
	var puts, watches atomic.Int32
	refusal := func(method string) error {
		switch method {
		case "/etcdserverpb.Maintenance/Status":
			return rpctypes.ErrGRPCPermissionDenied
		case "/etcdserverpb.KV/Put":
			puts.Add(1)
		case "/etcdserverpb.Watch/Watch":
			watches.Add(1)
		}
		return status.Error(codes.ResourceExhausted, "concordkv: the member has no memory for this call")
	}
	client, ctx := open(t, refusing(t, refusal), refusing(t, refusal)), limited(t)
	for name, err := range map[string]error{
		"get":   second(client.Get(ctx, "k")),
		"put":   second(client.Put(ctx, "k", nil)),
		"watch": second(client.Watch(ctx, concord.Key("k"))),
	} {
		if e := (*concord.Error)(nil); !errors.As(err, &e) || status.Code(e.Err) != codes.ResourceExhausted || ctx.Err() != nil {
			t.Errorf("%s gave %v", name, err)
		}
	}
	equal(t, "puts", puts.Load(), 1)
	equal(t, "watches", watches.Load(), 1)
}
