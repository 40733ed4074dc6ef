package tables_test

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"

	"concordkv.invalid/concordkv.git/clients/go/concord"
	"concordkv.invalid/concordkv.git/clients/go/internal/storepb"
)

func TestCursors(t *testing.T) {
	for _, row := range rows(t, "cursors.tsv") {
		run(t, row, func(t *testing.T) {
			switch row[0] {
			case "text":
				check(t, "the result", parse(t, row[1]), row[2])
			case "resume":
				for _, sharded := range []bool{false, true} {
					_, err := watchAfter(t, (&timeline{responses: []string{"a/1/" + row[2]}}).connect(t, sharded), row[1])
					check(t, "the result", verdictOf(t, err), row[3])
				}
			case "history":
				member := &timeline{responses: append(strings.Split(row[2], ","), row[3])}
				watcher, err := member.connect(t, row[1] == "sharded").Watch(t.Context(), concord.Key("k"))
				must(t, err)
				_, err = watcher.Next(t.Context())
				check(t, "the result", verdictOf(t, err), row[4])
				check(t, "the connections", int(member.connections.Load()), len(member.responses))
			default:
				t.Error("an unknown kind of row")
			}
		})
	}
}

func parse(t *testing.T, escaped string) string {
	text := strings.NewReplacer(`\s`, " ", `\t`, "\t", `\n`, "\n").Replace(escaped)
	if escaped == "-" {
		text = ""
	}
	_, history, _ := strings.Cut(strings.TrimSpace(text), "@")
	member := &timeline{responses: []string{fmt.Sprint(cmp.Or(history, "a"), "/1/", math.MaxInt64-1)}}
	client := member.connect(t, false)
	snapshot, err := client.SnapshotAt(concord.Key("k"), text)
	if err != nil {
		return nameOf(err)
	}
	_, err = snapshot.Watch(t.Context())
	must(t, err)
	synctest.Wait()
	if member.request.Range == nil {
		check(t, "the cursor", snapshot.Cursor(), strings.TrimSuffix(fmt.Sprint(member.request.Keys.StartRevision-1, "@", history), "@"))
		return strings.TrimSpace(fmt.Sprint("start ", member.request.Keys.StartRevision, " ", history))
	}
	check(t, "the cursor", snapshot.Cursor(), strings.TrimSpace(text))
	var revisions []string
	for _, position := range member.request.Range.Cursor {
		revisions = append(revisions, fmt.Sprint(position.Revision))
	}
	return "shards " + strings.Join(revisions, ",")
}

func watchAfter(t *testing.T, client *concord.Client, cursor string) (*concord.Watcher, error) {
	snapshot, err := client.SnapshotAt(concord.Key("k"), cursor)
	must(t, err)
	return snapshot.Watch(t.Context())
}

func verdictOf(t *testing.T, err error) string {
	if errors.Is(err, concord.ErrCompacted) {
		return "differs"
	}
	must(t, err)
	return "fits"
}

// timeline starts each connection of a watch with its next response, and ends it. The last one stays, and has an event.
type timeline struct {
	responses   []string
	connections atomic.Int32
	request     storepb.WatchesRequest
}

// header sends the history of the latest connection, and returns its cluster and revision.
func (l *timeline) header(stream grpc.ServerStream) *pb.ResponseHeader {
	parts := append(strings.Split(l.responses[max(l.connections.Load()-1, 0)], "/"), "0", "0")
	if parts[0] != "-" {
		_ = stream.SetHeader(metadata.Pairs("concord-history", parts[0]))
	}
	return &pb.ResponseHeader{ClusterId: uint64(number(parts[1])), Revision: number(parts[2])}
}

// serve sends the responses of one connection.
func (l *timeline) serve(stream grpc.ServerStream, wrap func(*pb.WatchResponse) any) error {
	last := int(l.connections.Add(1)) == len(l.responses)
	header := l.header(stream)
	_ = stream.SendMsg(wrap(&pb.WatchResponse{Header: header, Created: true}))
	if !last {
		return status.Error(codes.Unavailable, "the member stops")
	}
	event := &mvccpb.Event{Kv: &mvccpb.KeyValue{ModRevision: header.Revision + 1}}
	_ = stream.SendMsg(wrap(&pb.WatchResponse{Header: header, Events: []*mvccpb.Event{event}}))
	<-stream.Context().Done()
	return nil
}

func (l *timeline) connect(t *testing.T, sharded bool) *concord.Client {
	return script{
		"Range": unary(func(stream grpc.ServerStream, _ *pb.RangeRequest) (*pb.RangeResponse, error) {
			return &pb.RangeResponse{Header: l.header(stream)}, nil
		}),
		"Watch": func(stream grpc.ServerStream) error {
			request := &pb.WatchRequest{}
			_ = stream.RecvMsg(request)
			l.request.Keys = request.GetCreateRequest()
			return l.serve(stream, func(response *pb.WatchResponse) any { return response })
		},
		"Watches": func(stream grpc.ServerStream) error {
			_ = stream.RecvMsg(&l.request)
			return l.serve(stream, func(response *pb.WatchResponse) any {
				if l.request.Keys != nil {
					return &storepb.WatchesResponse{ID: l.request.ID, Keys: response}
				}
				shards := &storepb.WatchRangeResponse{Events: response.Events, Cursor: []*storepb.WatchPosition{{Revision: 1}}}
				return &storepb.WatchesResponse{ID: l.request.ID, Range: shards}
			})
		},
	}.connect(t, sharded)
}

func TestAWatchPausesAfterFourMiBUntilItsReaderHasCaughtUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const events = 12
		var connections atomic.Int32
		client := script{"Watch": func(stream grpc.ServerStream) error {
			// Each connection delivers one event, so the limit must hold across connections.
			request, header := &pb.WatchRequest{}, &pb.ResponseHeader{Revision: events}
			_ = stream.RecvMsg(request)
			connections.Add(1)
			kv := &mvccpb.KeyValue{ModRevision: request.GetCreateRequest().StartRevision, Value: make([]byte, 1<<20)}
			_ = stream.SendMsg(&pb.WatchResponse{Header: header, Created: true})
			_ = stream.SendMsg(&pb.WatchResponse{Header: header, Events: []*mvccpb.Event{{Kv: kv}}})
			time.Sleep(time.Millisecond)
			return status.Error(codes.Unavailable, "the member stops")
		}}.connect(t, false)
		watcher, err := client.Watch(t.Context(), concord.Key("k"), concord.FromRevision(1))
		must(t, err)
		time.Sleep(time.Minute)
		check(t, "the connections", connections.Load(), 5)
		check(t, "the cursor", watcher.Cursor(), "0")
		for revision := range int64(events) {
			event, err := watcher.Next(t.Context())
			must(t, err)
			check(t, "the revision", event.KeyValue.ModRevision, revision+1)
		}
		watcher.Close()
		time.Sleep(time.Second)
	})
}
