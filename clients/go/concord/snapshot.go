package concord

import (
	"context"
	"errors"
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
	cursor cursor
}

// Snapshot takes a snapshot that has all acknowledged changes. It needs ConcordKV, and fails if a shard
// is unavailable.
func (c *Client) Snapshot(ctx context.Context, keys KeyRange) (*Snapshot, error) {
	s := &Snapshot{client: c, keys: keys}
	answer, err := s.read(ctx, &pb.RangeRequest{Key: []byte(keys.from), RangeEnd: []byte(keys.to), CountOnly: true})
	if err != nil {
		return nil, err
	}
	s.cursor = cursorOf(answer.Cursor)
	return s, nil
}

// SnapshotAt returns the snapshot at a stored [Snapshot.Cursor] or [Watcher.Cursor], which may come from another
// process or another language. Pass the range of that cursor. At the cursor of a watch, a scan shows the keys
// after the returned events, which may be half of a transaction over shards.
//
// It sends no request, and fails only for a damaged cursor. Scan and Watch fail with the name "FOREIGN_SNAPSHOT" if
// the cursor is that of other shards or another keyspace.
func (c *Client) SnapshotAt(keys KeyRange, cursor string) (*Snapshot, error) {
	parsed, valid := parseCursor(cursor)
	if !valid {
		cause := errors.New("it is not the cursor of a snapshot or a watch")
		return nil, &Error{Op: describe("continue at", cursor), Err: cause, Next: "pass the whole text of Cursor, or " + startOver}
	}
	return &Snapshot{client: c, keys: keys, cursor: parsed}, nil
}

// Cursor returns the snapshot as text for [Client.SnapshotAt].
func (s *Snapshot) Cursor() string { return s.cursor.text() }

// Scan is [Client.Scan] for the keys of the snapshot. It fails with [AtRevision] or [Serializable].
func (s *Snapshot) Scan(ctx context.Context, options ...ScanOption) iter.Seq2[KeyValue, error] {
	selection := scanOption(func(settings *readSettings) { settings.snapshot = s })
	return s.client.Scan(ctx, s.keys, append([]ScanOption{selection}, options...)...)
}

// Watch is [Client.Watch] for all changes after the snapshot. It fails with [FromRevision].
func (s *Snapshot) Watch(ctx context.Context, options ...WatchOption) (*Watcher, error) {
	if s.cursor.shards == nil {
		if err := s.requireHistory(ctx, "watch "+s.keys.String()); err != nil {
			return nil, err
		}
	}
	return s.client.watch(ctx, ctx, s.keys, &s.cursor, func() {}, options...)
}

// requireHistory fails unless the keyspace has the history of a cursor without shards, and has reached its revision.
func (s *Snapshot) requireHistory(ctx context.Context, op string) error {
	expected := history{name: s.cursor.history, revision: s.cursor.revision}
	current, err := s.client.readHistory(ctx, op, s.keys.from)
	if err == nil && expected.differs(current) {
		return &Error{Op: op, Name: "COMPACTED", Err: otherHistory(s.cursor.revision + 1), Next: startOver}
	}
	return err
}

func (s *Snapshot) page(ctx context.Context, keys KeyRange, settings *readSettings, limit int64) (*clientv3.GetResponse, error) {
	if s.cursor.shards == nil {
		if settings.revision != 0 || settings.serializable {
			cause := errors.New("a snapshot selects its own revision")
			return nil, &Error{Op: "scan " + keys.String(), Err: cause, Next: "leave out AtRevision and Serializable"}
		}
		if s.cursor.history != "" {
			if err := s.requireHistory(ctx, "scan "+keys.String()); err != nil {
				return nil, err
			}
		}
		plain := *settings
		plain.snapshot, plain.revision = nil, max(s.cursor.revision, 1) // 0 would read the latest state
		return s.client.page(ctx, keys, &plain, limit)
	}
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
	read := &storepb.SnapshotReadRequest{Range: page, Cursor: s.cursor.positions()}
	return callStore[storepb.SnapshotReadResponse](ctx, s.client, r, "Snapshot", read)
}
