package conformance

import (
	"errors"
	"io"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
)

// bug is a planted bug. It sees each request with a nil response, and each response with the first request of its call.
// It may change the message, and reports whether it did.
type bug func(request, response proto.Message) bool

// staleRead repeats the first response to a read of current data, as a cache without invalidation would.
func staleRead() bug {
	cache := map[string]*pb.RangeResponse{}
	return func(request, response proto.Message) bool {
		current, ok := response.(*pb.RangeResponse)
		if !ok || request.(*pb.RangeRequest).Revision != 0 {
			return false
		}
		key := request.(*pb.RangeRequest).String()
		cached := cache[key]
		if cached == nil {
			cache[key] = current
			return false
		}
		stale := cached.Header.Revision < current.Header.Revision
		proto.Reset(current)
		proto.Merge(current, cached)
		return stale
	}
}

// lostWrite acknowledges a put with a new revision, but leaves its key unchanged.
func lostWrite(request, response proto.Message) bool {
	put, _ := request.(*pb.PutRequest)
	if txn, ok := request.(*pb.TxnRequest); ok && len(txn.Success) == 1 {
		put = txn.Success[0].GetRequestPut()
	}
	if put == nil || response != nil {
		return false
	}
	put.Key = []byte("lost")
	return true
}

// droppedEvent removes one event from a watch response.
func droppedEvent(_, response proto.Message) bool {
	watch, ok := response.(*pb.WatchResponse)
	if !ok || len(watch.Events) == 0 {
		return false
	}
	watch.Events = watch.Events[1:]
	return true
}

// incompleteHistory omits a key from a read at a past revision.
func incompleteHistory(request, response proto.Message) bool {
	read, ok := response.(*pb.RangeResponse)
	if !ok || len(read.Kvs) == 0 {
		return false
	}
	if revision := request.(*pb.RangeRequest).Revision; revision == 0 || revision == read.Header.Revision {
		return false
	}
	read.Kvs = read.Kvs[1:]
	return true
}

// buggyProxy is a gRPC proxy that makes a correct cluster look like one with a bug.
type buggyProxy struct {
	endpoint string
	// remaining is the number of messages that the bug may still change.
	remaining atomic.Int64

	server *grpc.ClientConn
	mutex  sync.Mutex
	bug    bug
}

func startBuggyProxy(t *testing.T, c *cluster, planted bug, times int64) *buggyProxy {
	t.Helper()
	listener, err := net.Listen("tcp", freeAddress(t))
	must(t, err)
	p := &buggyProxy{endpoint: "http://" + listener.Addr().String(), server: c.client.ActiveConnection(), bug: planted}
	p.remaining.Store(times)
	server := grpc.NewServer(grpc.UnknownServiceHandler(p.serve))
	go func() { _ = server.Serve(listener) }()
	t.Cleanup(server.Stop)
	return p
}

func (p *buggyProxy) tamper(request, response proto.Message) {
	p.mutex.Lock()
	defer p.mutex.Unlock()
	if p.remaining.Load() > 0 && p.bug(request, response) {
		p.remaining.Add(-1)
	}
}

func (p *buggyProxy) serve(_ any, in grpc.ServerStream) error {
	path, _ := grpc.MethodFromServerStream(in)
	descriptor, err := protoregistry.GlobalFiles.FindDescriptorByName(protoreflect.FullName(strings.ReplaceAll(path[1:], "/", ".")))
	if err != nil {
		return err
	}
	method := descriptor.(protoreflect.MethodDescriptor)
	out, err := p.server.NewStream(in.Context(), &grpc.StreamDesc{ClientStreams: true, ServerStreams: true}, path)
	if err != nil {
		return err
	}
	first := newMessage(method.Input())
	if err := in.RecvMsg(first); err != nil {
		return err
	}
	go func() {
		defer func() { _ = out.CloseSend() }()
		for request := first; ; {
			p.tamper(request, nil)
			if out.SendMsg(request) != nil || !method.IsStreamingClient() {
				return
			}
			if request = newMessage(method.Input()); in.RecvMsg(request) != nil {
				return
			}
		}
	}()
	for {
		response := newMessage(method.Output())
		if err := out.RecvMsg(response); errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
		p.tamper(first, response)
		if err := in.SendMsg(response); err != nil {
			return err
		}
	}
}

func newMessage(descriptor protoreflect.MessageDescriptor) proto.Message {
	kind, err := protoregistry.GlobalTypes.FindMessageByName(descriptor.FullName())
	if err != nil {
		panic(err)
	}
	return kind.New().Interface()
}
