//go:build unix

package concord_test

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/grpc"

	"concordkv.invalid/concordkv.git/clients/go/concord"
	"concordkv.invalid/concordkv.git/clients/go/internal/testcluster"
)

// openDialing returns a client of one member with further options for its connections.
func openDialing(t *testing.T, options ...grpc.DialOption) *concord.Client {
	client, err := concord.Open(limited(t), concord.Config{
		Endpoints: cluster.Endpoints()[:1], RequestTimeout: testTimeout, DialTimeout: testTimeout, DialOptions: options,
		Username: "anyone", Password: "unused", // the cluster has no users, but the client logs in
	})
	must(t, err)
	t.Cleanup(func() { must(t, client.Close()) })
	return client
}

// counting counts the streams of a method.
func counting(method string, count *atomic.Int32) grpc.DialOption {
	return observing(method, func(context.Context) { count.Add(1) })
}

// observing calls opened with the context of each stream of a method.
func observing(method string, opened func(context.Context)) grpc.DialOption {
	return grpc.WithChainStreamInterceptor(func(
		ctx context.Context, kind *grpc.StreamDesc, connection *grpc.ClientConn, name string, open grpc.Streamer,
		options ...grpc.CallOption,
	) (grpc.ClientStream, error) {
		if strings.HasSuffix(name, method) {
			opened(ctx)
		}
		return open(ctx, kind, connection, name, options...)
	})
}

func TestIdleWatchesHaveNoGoroutinesAndFewStreams(t *testing.T) {
	const count = 300
	var streams atomic.Int32
	client, ctx := openDialing(t, counting("/Watch", &streams)), limited(t)
	before := runtime.NumGoroutine()
	for i := range count {
		must(t, second(client.Watch(ctx, concord.Key(fmt.Sprint("idle/", i)))))
	}
	equal(t, "few goroutines", runtime.NumGoroutine()-before < count/3, true)
	equal(t, "few streams", streams.Load() < count/10, true) // a busy member can miss a check
}

func TestTheStreamOfAnEarlierLoginEndsWithItsLastWatch(t *testing.T) {
	var latest atomic.Pointer[context.Context]
	client, ctx := openDialing(t, observing("/Watch", func(stream context.Context) { latest.Store(&stream) })), limited(t)
	earlier, err := client.Watch(ctx, concord.Key("kept"))
	must(t, err)
	old := *latest.Load()
	client.ForgetToken()
	must(t, second(client.Watch(ctx, concord.Key("kept"))))
	must(t, second(client.Put(ctx, "kept", nil)))
	must(t, second(earlier.Next(ctx)))
	earlier.Close()
	select {
	case <-old.Done():
	case <-ctx.Done():
	}
	must(t, ctx.Err())
}

func TestRenewalsShareAStreamBesideABlockedListener(t *testing.T) {
	const count = 20
	var streams atomic.Int32
	client, ctx := openDialing(t, counting("/LeaseKeepAlive", &streams)), limited(t)
	ended, err := client.Grant(ctx, testcluster.LongTTL)
	must(t, err)
	work, cancel := ended.Context(ctx)
	defer cancel()
	context.AfterFunc(work, func() { <-ctx.Done() })
	must(t, ended.Revoke(ctx))
	testcluster.Patiently(t, time.Second, func(time.Duration) error {
		streams.Store(0)
		for range count {
			lease, err := client.Grant(ctx, testcluster.LongTTL)
			must(t, err)
			left, err := lease.RenewNow(ctx)
			must(t, err)
			equal(t, "renewed", left > 0, true)
		}
		if opened := streams.Load(); opened > 1 {
			return fmt.Errorf("%d streams for %d leases", opened, count)
		}
		return nil
	})
}

// The types and the error codes of HTTP/2 frames.
const (
	dataFrame, resetFrame, goAwayFrame, windowFrame = 0, 3, 7, 8
	refusedStream, cancelledStream                  = 7, 8
)

func frame(kind byte, stream uint32, words ...uint32) []byte {
	data := binary.BigEndian.AppendUint32([]byte{0, 0, byte(4 * len(words)), kind, 0}, stream)
	for _, word := range words {
		data = binary.BigEndian.AppendUint32(data, word)
	}
	return data
}

// relayFrames calls pass for each HTTP/2 frame of a connection, and closes it at its end.
func relayFrames(from net.Conn, pass func(kind byte, stream uint32, data []byte)) {
	defer func() { _ = from.Close() }()
	for head := make([]byte, 9); ; {
		if _, err := io.ReadFull(from, head); err != nil {
			return
		}
		body := make([]byte, binary.BigEndian.Uint32(head)>>8)
		if _, err := io.ReadFull(from, body); err != nil {
			return
		}
		pass(head[3], binary.BigEndian.Uint32(head[5:]), slices.Concat(head, body))
	}
}

// refusingStreams keeps requests with the text "unprocessed" from the member while left is positive. The client
// gets the frame of refusal instead.
func refusingStreams(left *atomic.Int32, refusal func(stream uint32) []byte) grpc.DialOption {
	return grpc.WithContextDialer(func(ctx context.Context, address string) (net.Conn, error) {
		member, err := new(net.Dialer).DialContext(ctx, "tcp", address)
		if err != nil {
			return nil, err
		}
		outer, client := net.Pipe()
		var dropped sync.Map
		go relayFrames(member, func(_ byte, stream uint32, data []byte) {
			if _, found := dropped.Load(stream); !found {
				_, _ = client.Write(data)
			}
		})
		go func() {
			defer func() { _ = member.Close() }()
			_, _ = io.CopyN(member, client, 24) // the preface
			relayFrames(client, func(kind byte, stream uint32, data []byte) {
				if kind == dataFrame && bytes.Contains(data, []byte("unprocessed")) && left.Add(-1) >= 0 {
					dropped.Store(stream, true)
					_, _ = member.Write(frame(resetFrame, stream, cancelledStream))
					_, _ = client.Write(refusal(stream))
				}
				if _, found := dropped.Load(stream); !found {
					_, _ = member.Write(data)
				} else if kind == dataFrame && len(data) > 9 {
					_, _ = client.Write(frame(windowFrame, 0, uint32(len(data)-9)))
				}
			})
		}()
		return outer, nil
	})
}

func TestAnUnprocessedPutIsSentAgain(t *testing.T) {
	for name, refusal := range map[string]func(uint32) []byte{
		"refused": func(stream uint32) []byte { return frame(resetFrame, stream, refusedStream) },
		"goaway":  func(stream uint32) []byte { return frame(goAwayFrame, 0, max(stream, 2)-2, 0) },
	} {
		var left atomic.Int32
		left.Store(3) // gRPC itself repeats a request once
		client, ctx := openDialing(t, refusingStreams(&left, refusal)), limited(t)
		_, err := client.Put(ctx, "unprocessed/"+name, nil)
		if name == "refused" && os.Getenv(testcluster.ServerVariable) != "" {
			// A proxy may have forwarded the refused stream, and etcd would not recognize a copy.
			equal(t, "unknown outcome", errors.Is(err, concord.ErrOutcomeUnknown), true)
			_, err = client.Get(ctx, "unprocessed/"+name)
			equal(t, "not resent", errors.Is(err, concord.ErrKeyNotFound), true)
			continue
		}
		must(t, err)
		equal(t, "all refusals used", left.Load() < 0, true)
		stored, err := client.Get(ctx, "unprocessed/"+name)
		must(t, err)
		equal(t, "version", stored.Version, 1)
	}
}
