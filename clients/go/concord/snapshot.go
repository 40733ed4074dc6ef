package concord

import (
	"context"
	"iter"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	"concordkv.invalid/concordkv.git/clients/go/internal/storepb"
)

// Snapshot is a range as of one point in time, also across shards. It holds no resources, and is valid
// until a compaction passes it. It is safe for concurrent use.
type Snapshot struct {
	client *Client
	keys   KeyRange
	cursor []*storepb.WatchPosition
}

// Snapshot takes a snapshot that has all acknowledged changes. It needs ConcordKV, and fails if a shard
// is unavailable.
func (c *Client) Snapshot(ctx context.Context, keys KeyRange) (*Snapshot, error) {
	s := &Snapshot{client: c, keys: keys}
	answer, err := s.read(ctx, &pb.RangeRequest{Key: []byte(keys.from), RangeEnd: []byte(keys.to), CountOnly: true})
	if err != nil {
		return nil, err
	}
	s.cursor = answer.Cursor
	return s, nil
}

// Scan is [Client.Scan] for the keys of the snapshot. It fails with [AtRevision] or [Serializable].
func (s *Snapshot) Scan(ctx context.Context, options ...ScanOption) iter.Seq2[KeyValue, error] {
	selection := scanOption(func(settings *readSettings) { settings.snapshot = s })
	return s.client.Scan(ctx, s.keys, append([]ScanOption{selection}, options...)...)
}

// Watch is [Client.Watch] for all changes after the snapshot. It fails with [FromRevision].
func (s *Snapshot) Watch(ctx context.Context, options ...WatchOption) (*Watcher, error) {
	return s.client.watch(ctx, ctx, s.keys, s.cursor, func() {}, options...)
}

func (s *Snapshot) page(ctx context.Context, keys KeyRange, settings *readSettings, limit int64) (*clientv3.GetResponse, error) {
	page := &pb.RangeRequest{
		Key: []byte(keys.from), RangeEnd: []byte(keys.to), Limit: limit, KeysOnly: settings.keysOnly,
		MaxCreateRevision: settings.maxCreate, Revision: settings.revision, Serializable: settings.serializable,
	}
	if settings.byCreation {
		page.SortTarget, page.SortOrder = pb.RangeRequest_CREATE, pb.RangeRequest_ASCEND
	}
	if settings.descending {
		page.SortOrder = pb.RangeRequest_DESCEND
	}
	answer, err := s.read(ctx, page)
	if err != nil {
		return nil, err
	}
	return (*clientv3.GetResponse)(answer.Range), nil
}

func (s *Snapshot) read(ctx context.Context, page *pb.RangeRequest) (*storepb.SnapshotReadResponse, error) {
	r := request{op: "read a snapshot of " + s.keys.String(), repeatable: true}
	read := &storepb.SnapshotReadRequest{Range: page, Cursor: s.cursor}
	return callStore[storepb.SnapshotReadResponse](ctx, s.client, r, "Snapshot", read)
}
