// Package storepb has the fields of store.proto and keyspaces.proto that the client uses, as structs with tags.
//
// The protobuf runtime tests each field of such a struct for nil as if it were a pointer. So each field must be aligned
// like one, or a program that is built with -race crashes: of two adjacent small numbers, widen the first to 64 bits.
package storepb

import (
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
)

// tagged lets gRPC encode a struct by its tags. Use each value for one call.
type tagged struct{}

func (tagged) Reset()         {}
func (tagged) String() string { return "a message of Store" }
func (tagged) ProtoMessage()  {}

// KeyRange is a key or a range of a keyspace.
type KeyRange struct {
	tagged
	Keyspace string `protobuf:"bytes,1,opt,name=keyspace,proto3"`
	Key      []byte `protobuf:"bytes,2,opt,name=key,proto3"`
	RangeEnd []byte `protobuf:"bytes,3,opt,name=range_end,proto3"`
}

// ShardVersion is the state of a range in one shard.
type ShardVersion struct {
	tagged
	Shard    uint64 `protobuf:"varint,1,opt,name=shard,proto3"`
	Revision int64  `protobuf:"varint,2,opt,name=revision,proto3"`
	Count    int64  `protobuf:"varint,3,opt,name=count,proto3"`
}

// ReadVersion is an earlier read that must still be true.
type ReadVersion struct {
	tagged
	Range    *KeyRange       `protobuf:"bytes,1,opt,name=range,proto3"`
	Revision int64           `protobuf:"varint,2,opt,name=revision,proto3"`
	Count    int64           `protobuf:"varint,3,opt,name=count,proto3"`
	Shards   []*ShardVersion `protobuf:"bytes,4,rep,name=shards,proto3"`
}

// ReadRequest is the request of Store/Read.
type ReadRequest struct {
	tagged
	Ranges   []*KeyRange    `protobuf:"bytes,1,rep,name=ranges,proto3"`
	Limit    int64          `protobuf:"varint,2,opt,name=limit,proto3"`
	Validate []*ReadVersion `protobuf:"bytes,3,rep,name=validate,proto3"`
}

// ReadResponse is the answer of Store/Read.
type ReadResponse struct {
	tagged
	Results   []*RangeResult `protobuf:"bytes,1,rep,name=results,proto3"`
	Unchanged bool           `protobuf:"varint,2,opt,name=unchanged,proto3"`
}

// RangeResult is the content of a range.
type RangeResult struct {
	tagged
	Pairs    []*mvccpb.KeyValue `protobuf:"bytes,1,rep,name=pairs,proto3"`
	Revision int64              `protobuf:"varint,2,opt,name=revision,proto3"`
	Count    int64              `protobuf:"varint,3,opt,name=count,proto3"`
	Shards   []*ShardVersion    `protobuf:"bytes,4,rep,name=shards,proto3"`
}

// Add is an atomic add. A bound is a pointer, since 0 is a valid one.
type Add struct {
	tagged
	Key   []byte `protobuf:"bytes,1,opt,name=key,proto3"`
	Delta int64  `protobuf:"varint,2,opt,name=delta,proto3"`
	Min   *int64 `protobuf:"varint,3,opt,name=min"`
	Max   *int64 `protobuf:"varint,4,opt,name=max"`
	TTL   int64  `protobuf:"varint,5,opt,name=ttl,proto3"`
	Lease int64  `protobuf:"varint,6,opt,name=lease,proto3"`
}

// Write is a put, a deletion or an add.
type Write struct {
	tagged
	Keyspace    string                 `protobuf:"bytes,1,opt,name=keyspace,proto3"`
	Put         *pb.PutRequest         `protobuf:"bytes,2,opt,name=put,proto3"`
	DeleteRange *pb.DeleteRangeRequest `protobuf:"bytes,3,opt,name=delete_range,proto3"`
	Add         *Add                   `protobuf:"bytes,4,opt,name=add,proto3"`

	// ExpiringAdd is an add with a TTL or a lease.
	ExpiringAdd *Add `protobuf:"bytes,5,opt,name=expiring_add,proto3"`
}

// CommitRequest is the request of Store/Commit.
type CommitRequest struct {
	tagged
	Validate           []*ReadVersion `protobuf:"bytes,1,rep,name=validate,proto3"`
	Writes             []*Write       `protobuf:"bytes,3,rep,name=writes,proto3"`
	Rank               []byte         `protobuf:"bytes,5,opt,name=rank,proto3"`
	IdempotencyKey     []byte         `protobuf:"bytes,6,opt,name=idempotency_key,proto3"`
	Resent             bool           `protobuf:"varint,7,opt,name=resent,proto3"`
	AgeMillis          uint64         `protobuf:"varint,8,opt,name=age_millis,proto3"`
	OfBlock            bool           `protobuf:"varint,9,opt,name=of_block,proto3"`
	Result             []byte         `protobuf:"bytes,10,opt,name=result,proto3"`
	WantsEarlierResult bool           `protobuf:"varint,11,opt,name=wants_earlier_result,proto3"`
}

// Ranges returns all validated and written keys.
func (c *CommitRequest) Ranges() (all []*KeyRange) {
	for _, read := range c.Validate {
		all = append(all, read.Range)
	}
	for _, w := range c.Writes {
		keys := &KeyRange{Keyspace: w.Keyspace}
		switch {
		case w.Put != nil:
			keys.Key = w.Put.Key
		case w.Add != nil:
			keys.Key = w.Add.Key
		case w.ExpiringAdd != nil:
			keys.Key = w.ExpiringAdd.Key
		default:
			keys.Key, keys.RangeEnd = w.DeleteRange.Key, w.DeleteRange.RangeEnd
		}
		all = append(all, keys)
	}
	return all
}

// CommitResponse is the answer of Store/Commit. The rank stays encoded.
type CommitResponse struct {
	tagged
	Committed     bool   `protobuf:"varint,1,opt,name=committed,proto3"`
	Rank          []byte `protobuf:"bytes,3,opt,name=rank,proto3"`
	Sum           *int64 `protobuf:"varint,4,opt,name=sum"`
	EarlierResult []byte `protobuf:"bytes,5,opt,name=earlier_result,proto3"`
}

// WatchPosition tells how far a watch has come in one shard.
type WatchPosition struct {
	tagged
	From     []byte `protobuf:"bytes,1,opt,name=from,proto3"`
	To       []byte `protobuf:"bytes,2,opt,name=to,proto3"`
	Revision int64  `protobuf:"varint,3,opt,name=revision,proto3"`

	// Keyspace is a pointer, so that the text of a cursor leaves out a 0, as in the other clients.
	Keyspace *uint32 `protobuf:"varint,4,opt,name=keyspace"`
}

// SnapshotReadRequest is the request of Store/Snapshot.
type SnapshotReadRequest struct {
	tagged
	Range  *pb.RangeRequest `protobuf:"bytes,1,opt,name=range,proto3"`
	Cursor []*WatchPosition `protobuf:"bytes,2,rep,name=cursor,proto3"`
}

// SnapshotReadResponse is the response of Store/Snapshot.
type SnapshotReadResponse struct {
	tagged
	Range  *pb.RangeResponse `protobuf:"bytes,1,opt,name=range,proto3"`
	Cursor []*WatchPosition  `protobuf:"bytes,2,rep,name=cursor,proto3"`
}

// WatchRangeRequest is the request of Store/Watch.
type WatchRangeRequest struct {
	tagged
	Range  *KeyRange        `protobuf:"bytes,1,opt,name=range,proto3"`
	Cursor []*WatchPosition `protobuf:"bytes,2,rep,name=cursor,proto3"`
	PrevKv bool             `protobuf:"varint,3,opt,name=prev_kv,proto3"`
}

// WatchRangeResponse is an answer of Store/Watch.
type WatchRangeResponse struct {
	tagged
	Events []*mvccpb.Event  `protobuf:"bytes,1,rep,name=events,proto3"`
	Cursor []*WatchPosition `protobuf:"bytes,2,rep,name=cursor,proto3"`
}

// WatchesRequest is a request of Store/Watches. It has one of Range, Keys and Cancel.
type WatchesRequest struct {
	tagged
	ID     int64                  `protobuf:"varint,1,opt,name=id,proto3"`
	Range  *WatchRangeRequest     `protobuf:"bytes,2,opt,name=range,proto3"`
	Keys   *pb.WatchCreateRequest `protobuf:"bytes,3,opt,name=keys,proto3"`
	Cancel bool                   `protobuf:"varint,4,opt,name=cancel,proto3"`
}

// WatchesResponse is a response of Store/Watches. It has one of Range, Keys and End.
type WatchesResponse struct {
	tagged
	ID    int64               `protobuf:"varint,1,opt,name=id,proto3"`
	Range *WatchRangeResponse `protobuf:"bytes,2,opt,name=range,proto3"`
	Keys  *pb.WatchResponse   `protobuf:"bytes,3,opt,name=keys,proto3"`
	End   *WatchEnd           `protobuf:"bytes,4,opt,name=end,proto3"`
}

// WatchEnd is the status of one watch.
type WatchEnd struct {
	tagged
	Code    int32  `protobuf:"varint,1,opt,name=code,proto3"`
	Message string `protobuf:"bytes,2,opt,name=message,proto3"`
	Name    string `protobuf:"bytes,3,opt,name=name,proto3"`
}
