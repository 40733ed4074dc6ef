package io.concordkv.server.rpc;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.Span;
import io.concordkv.node.cluster.HashBuckets;
import io.concordkv.node.cluster.KeyspaceDescriptor.Partitioning;
import java.nio.charset.StandardCharsets;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// The names of locks and elections in a sharded keyspace. All keys under a name must share a
/// bucket, so that no split divides the candidates.
final class LockNames {
  /// Other names are not repeated in an error.
  private static final Pattern PLAIN = Pattern.compile("[\\w./:-]{1,100}");

  private LockNames() {}

  /// Returns the reason against `name`, with a name that works, or null if `name` itself works.
  static @Nullable String refusal(Partitioning partitioning, Bytes name) {
    // This encoding has one character for each byte.
    var text = new String(name.toArray(), StandardCharsets.ISO_8859_1);
    if (!partitioning.hash() || works(partitioning, text)) {
      return null;
    }
    var example = PLAIN.matcher(text).matches() ? text : "jobs";
    return "the keys of a lock or election must share a bucket. "
        + switch (partitioning.input()) {
          case KEY ->
              "This keyspace hashes whole keys. Use an etcd keyspace, or one with --by=hash:tag and a name such as {%s}"
                  .formatted(example);
          case TAG -> "Use a name with a tag, such as {%s}".formatted(example);
          case PATH ->
              "Use a name with at least %d path segments, such as %s"
                  .formatted(partitioning.pathParts(), lengthened(partitioning, example));
        };
  }

  private static String lengthened(Partitioning partitioning, String name) {
    return works(partitioning, name) ? name : lengthened(partitioning, name + "/lock");
  }

  private static boolean works(Partitioning partitioning, String name) {
    var prefix = Bytes.wrap((name + "/").getBytes(StandardCharsets.ISO_8859_1));
    return new HashBuckets(partitioning).commonBucket(Span.prefix(prefix)) != null;
  }
}
