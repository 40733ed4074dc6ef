package io.concordkv.node.placement;

/// The number of copies of a shard.
///
/// @param present the connected members that have its data and vote
/// @param wanted the setting of its keyspace, or else the number of voting members with data
public record ShardCopies(int present, int wanted) {
  public static final ShardCopies UNKNOWN = new ShardCopies(0, 0);

  public boolean tooFew() {
    return present < wanted;
  }

  /// The worse of two shards of one keyspace.
  public ShardCopies fewer(ShardCopies other) {
    return present <= other.present ? this : other;
  }
}
