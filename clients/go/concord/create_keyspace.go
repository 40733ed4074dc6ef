package concord

import (
	"context"
	"errors"
	"math"

	clientv3 "go.etcd.io/etcd/client/v3"

	"concordkv.invalid/concordkv.git/clients/go/internal/storepb"
)

// Partitioning selects the part of a key whose hash decides its shard.
type Partitioning int32

const (
	// ByKey hashes the whole key. Such a keyspace has no locks or elections.
	ByKey Partitioning = storepb.InputKey

	// ByTag hashes the text in braces, so cart/{ann}/1 and cart/{ann}/2 share a shard.
	ByTag Partitioning = storepb.InputTag

	// ByPath hashes the first [KeyspaceSettings.PathSegments] segments of a path.
	ByPath Partitioning = storepb.InputPath
)

// KeyspaceSettings describes a new keyspace. The zero value is an unsharded keyspace on all members.
type KeyspaceSettings struct {
	// Shards is the first number of shards, at most 1,024. With 0, the keyspace is not sharded.
	Shards int

	// Partitioning needs Shards.
	Partitioning Partitioning

	// PathSegments is 1 to 127 for [ByPath], and otherwise 0.
	PathSegments int

	// Replicas is the number of copies of each shard. With 0, each voting member has one.
	Replicas int

	// Transactions permits [Client.TransactAcross]. A sharded keyspace starts with this permission anyway.
	Transactions bool
}

// CreateKeyspace creates an empty keyspace. It needs ConcordKV, and with authentication the root role of the keyspace
// default. If the name is taken, [Error.Name] is "KEYSPACE_EXISTS".
func (c *Client) CreateKeyspace(ctx context.Context, name string, settings KeyspaceSettings) error {
	r := request{op: describe("create the keyspace", name), change: true}
	if err := settings.check(); err != nil {
		return &Error{Op: r.op, Err: err, Next: "correct the KeyspaceSettings"}
	}
	_, err := call(ctx, c, r, func(ctx context.Context, etcd *clientv3.Client) (struct{}, error) {
		ctx = context.WithValue(ctx, keyspaceKey{}, "default")
		create, answer := settings.request(name), &storepb.KeyspaceResponse{}
		return struct{}{}, etcd.ActiveConnection().Invoke(ctx, "/concordkv.v1.Keyspaces/Create", create, answer)
	})
	return err
}

func (s KeyspaceSettings) check() error {
	switch {
	case min(s.Shards, s.PathSegments, s.Replicas) < 0 || max(s.Shards, s.PathSegments, s.Replicas) > math.MaxInt32:
		return errors.New("a number of shards, path segments or replicas is negative or too large")
	case s.Partitioning < ByKey || s.Partitioning > ByPath:
		return errors.New("the partitioning is not ByKey, ByTag or ByPath")
	case s.Partitioning != ByKey && s.Shards == 0:
		return errors.New("only a keyspace with shards has a partitioning")
	case (s.Partitioning == ByPath) != (s.PathSegments > 0):
		return errors.New("ByPath and PathSegments need each other")
	}
	return nil
}

func (s KeyspaceSettings) request(name string) *storepb.CreateKeyspaceRequest {
	create := &storepb.CreateKeyspaceRequest{Name: name, Shards: uint32(s.Shards), Settings: &storepb.KeyspaceSettings{}}
	if replicas := uint32(s.Replicas); replicas > 0 {
		create.Settings.Replicas = &replicas
	}
	if s.Transactions {
		create.Settings.Transactions = &s.Transactions
	}
	if s.Shards > 0 {
		create.Partitioning = &storepb.Partitioning{Input: int64(s.Partitioning), PathParts: uint32(s.PathSegments)}
	}
	return create
}
