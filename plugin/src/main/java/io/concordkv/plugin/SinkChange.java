package io.concordkv.plugin;

/// One change for a [ChangeSink]. Do not modify its arrays.
///
/// @param revision of the change in its shard
/// @param value empty unless the kind is [Kind#PUT]
@SuppressWarnings("ArrayRecordComponent") // never compared
public record SinkChange(
    Kind kind, String keyspace, long shard, long revision, byte[] key, byte[] value) {
  public enum Kind {
    PUT,
    DELETE,
    /// The receiver must forget all keys of this sink. The present ones follow.
    RESET
  }
}
