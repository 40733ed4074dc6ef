package io.concordkv.client.internal.shard;

import io.concordkv.client.internal.text.Utf8Text;
import io.concordkv.client.kv.PrefixRange;
import io.concordkv.proto.v1.Partitioning;
import java.util.Optional;

/// The names that locks and elections need in a sharded keyspace. It is internal to the client.
public final class LockNameAdvice {
  private LockNameAdvice() {}

  /// Suggests another name unless all keys under `name/` share a bucket, which no split divides.
  public static Optional<String> of(Partitioning partitioning, String name) {
    if (works(partitioning, name)) {
      return Optional.empty();
    }
    if (partitioning.getInput() == Partitioning.Input.PATH) {
      var longer = new StringBuilder(name);
      while (!works(partitioning, longer.toString())) {
        longer.append("/lock");
      }
      return Optional.of("use a name such as \"" + longer + "\"");
    }
    var tag = name.replaceAll("[{}]", "");
    var where =
        partitioning.getInput() == Partitioning.Input.TAG
            ? ""
            : " in a keyspace with --by=hash:tag";
    return Optional.of("use a name such as \"{" + (tag.isEmpty() ? "lock" : tag) + "}\"" + where);
  }

  private static boolean works(Partitioning partitioning, String name) {
    var queue = PrefixRange.of(Utf8Text.encode(name + "/"));
    return new KeyBuckets(partitioning).common(queue.key(), queue.end()).isPresent();
  }
}
