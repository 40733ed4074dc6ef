package io.concordkv.plugin;

import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;

/// One change for a [ChangeSink]. Do not modify its arrays.
///
/// @param revision grows with each change of the key. For a reset, it grows with each reset
/// @param key for a reset, the prefix of the sink
/// @param value empty unless the kind is [Kind#PUT]
@SuppressWarnings("ArrayRecordComponent") // never compared
public record SinkChange(Kind kind, String keyspace, long revision, byte[] key, byte[] value) {
  /// The operation that the receiver must apply.
  public enum Kind {
    PUT,
    DELETE,
    /// The receiver must forget all keys and ids of this sink. The present keys follow.
    RESET
  }

  /// The same text for each delivery of this change: `KEYSPACE/REVISION/KEY` with the key encoded
  /// as in a URL, or `KEYSPACE/reset/REVISION`. It names no shard, so a split does not change it.
  public String id() {
    return kind == Kind.RESET
        ? keyspace + "/reset/" + revision
        : keyspace
            + "/"
            + revision
            + "/"
            + URLEncoder.encode(
                new String(key, StandardCharsets.ISO_8859_1), StandardCharsets.ISO_8859_1);
  }
}
