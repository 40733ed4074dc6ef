#pragma once

namespace concordkv {

/// The part of a key whose hash selects its shard.
enum class Partitioning {
  /// The whole key. Such a keyspace has no locks or elections.
  key,
  /// The text in braces, so `cart/{ann}/1` and `cart/{ann}/2` share a shard.
  tag,
  /// The first `KeyspaceOptions::path_segments` segments of a path.
  path,
};

/// The default is an unsharded keyspace on all members.
struct KeyspaceOptions {
  /// The first number of shards, at most 1,024; 0: the keyspace is not sharded.
  int shards = 0;
  /// Only with `shards`.
  Partitioning partitioning = Partitioning::key;
  /// 1 to 127 for `Partitioning::path`; otherwise 0.
  int path_segments = 0;
  /// The number of copies of each shard; 0: one on each voting member.
  int replicas = 0;
  /// Permits `transact_across`. A sharded keyspace starts with this permission anyway.
  bool transactions = false;
};

}  // namespace concordkv
