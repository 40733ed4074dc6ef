package storepb

// The values of Partitioning.Input.
const (
	InputKey = iota
	InputTag
	InputPath
)

// Partitioning selects the hashed part of a key.
type Partitioning struct {
	tagged
	Input     int64  `protobuf:"varint,1,opt,name=input,proto3"`
	PathParts uint32 `protobuf:"varint,2,opt,name=path_parts,proto3"`
}

// Shard has the buckets from From to those of the next shard.
type Shard struct {
	tagged
	ID        uint64   `protobuf:"varint,1,opt,name=id,proto3"`
	Placement []uint64 `protobuf:"varint,2,rep,packed,name=placement,proto3"`
	From      []byte   `protobuf:"bytes,3,opt,name=from,proto3"`
	Leader    uint64   `protobuf:"varint,5,opt,name=leader,proto3"`
}

// Keyspace has a partitioning only if it is sharded.
type Keyspace struct {
	tagged
	Shards       []*Shard      `protobuf:"bytes,5,rep,name=shards,proto3"`
	Partitioning *Partitioning `protobuf:"bytes,7,opt,name=partitioning,proto3"`
}

// ListKeyspacesRequest is the request of Keyspaces/List.
type ListKeyspacesRequest struct {
	tagged
	Name       string `protobuf:"bytes,1,opt,name=name,proto3"`
	RoutesOnly bool   `protobuf:"varint,2,opt,name=routes_only,proto3"`
}

// ListKeyspacesResponse is the response of Keyspaces/List.
type ListKeyspacesResponse struct {
	tagged
	Keyspaces []*Keyspace `protobuf:"bytes,1,rep,name=keyspaces,proto3"`
}

// KeyspaceSettings has pointers, since only nil selects the default of the server.
type KeyspaceSettings struct {
	tagged
	Replicas     *uint32 `protobuf:"varint,1,opt,name=replicas"`
	Transactions *bool   `protobuf:"varint,3,opt,name=transactions"`
}

// CreateKeyspaceRequest is the request of Keyspaces/Create.
type CreateKeyspaceRequest struct {
	tagged
	Name         string            `protobuf:"bytes,1,opt,name=name,proto3"`
	Settings     *KeyspaceSettings `protobuf:"bytes,2,opt,name=settings,proto3"`
	Shards       uint32            `protobuf:"varint,3,opt,name=shards,proto3"`
	Partitioning *Partitioning     `protobuf:"bytes,4,opt,name=partitioning,proto3"`
}

// KeyspaceResponse is the response of Keyspaces/Create.
type KeyspaceResponse struct {
	tagged
	Keyspace *Keyspace `protobuf:"bytes,1,opt,name=keyspace,proto3"`
}
