package io.concordkv.edge.store;

import com.google.protobuf.ByteString;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.etcdserverpb.RangeResponse;
import io.concordkv.proto.mvccpb.KeyValue;
import io.concordkv.proto.v1.KeyRange;
import io.concordkv.proto.v1.RangeResult;
import io.concordkv.proto.v1.ReadVersion;
import io.concordkv.proto.v1.ShardVersion;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/// The read of one range, whose keys can be in several shards.
///
/// With a limit, each shard is first asked for somewhat more than its share. A hash spreads keys
/// evenly, so this is usually enough. A shard that can still have a key of the result is then asked
/// for as many keys as the limit allows.
final class RangeReading {
  /// Keys that a shard may have beyond twice its share, before it is asked again.
  private static final int SPARE_KEYS = 64;

  private static final Comparator<KeyValue> ORDER =
      Comparator.comparing(KeyValue::getKey, ByteString.unsignedLexicographicalComparator());

  private static final ByteString ZERO = ByteString.copyFrom(new byte[1]);

  private final KeyRange range;
  private final String keyspace;
  private final long limit;
  private final List<Part> parts;

  /// The keys of all shards in order, once all have responded.
  private List<KeyValue> merged = List.of();

  private static final class Part {
    final long shard;
    RangeResponse answer = RangeResponse.getDefaultInstance();
    boolean asked = true;

    Part(long shard) {
      this.shard = shard;
    }

    boolean hasMore() {
      return answer.getCount() > answer.getKvsCount();
    }
  }

  /// @param keyspace the name of the keyspace, also if `range` means the selected one
  /// @param limit the maximum number of pairs, or 0 for no limit
  RangeReading(KeyRange range, String keyspace, List<Long> shards, long limit) {
    this.range = range;
    this.keyspace = keyspace;
    this.limit = limit;
    this.parts = shards.stream().map(Part::new).toList();
  }

  /// Whether the range is a single key.
  boolean isSingle() {
    return range.getRangeEnd().isEmpty();
  }

  /// Whether no key was found.
  boolean isEmpty() {
    return merged.isEmpty();
  }

  /// Adds the requests of the first round.
  void ask(ShardQueries queries) {
    long share = parts.size() == 1 ? limit : 2 * (limit / parts.size()) + SPARE_KEYS;
    parts.forEach(part -> ask(part, limit == 0 ? 0 : Math.min(limit, share), queries));
  }

  private void ask(Part part, long most, ShardQueries queries) {
    queries.add(
        keyspace,
        part.shard,
        RangeRequest.newBuilder()
            .setKey(range.getKey())
            .setRangeEnd(range.getRangeEnd())
            .setLimit(most)
            .build());
  }

  /// Takes the responses to the latest requests of this range from `answers`. Adds requests to
  /// `next` if the result needs more keys.
  void receive(Iterable<RangeResponse> answers, ShardQueries next) {
    var each = answers.iterator();
    parts.stream().filter(part -> part.asked).forEach(part -> part.answer = each.next());
    merge();
    for (var part : parts) {
      part.asked = part.hasMore() && parts.size() > 1 && mayMiss(part);
      if (part.asked) {
        ask(part, limit, next);
      }
    }
  }

  /// The number of responses that [#receive] takes.
  int asked() {
    return (int) parts.stream().filter(part -> part.asked).count();
  }

  private void merge() {
    if (parts.size() == 1) {
      merged = parts.getFirst().answer.getKvsList();
      return;
    }
    var all = new ArrayList<KeyValue>();
    parts.forEach(part -> all.addAll(part.answer.getKvsList()));
    all.sort(ORDER);
    merged = limit > 0 && all.size() > limit ? List.copyOf(all.subList(0, (int) limit)) : all;
  }

  /// Whether a key that the shard has not returned can belong to the result.
  private boolean mayMiss(Part part) {
    int returned = part.answer.getKvsCount();
    return merged.size() < limit
        || returned == 0
        || ORDER.compare(part.answer.getKvs(returned - 1), merged.getLast()) < 0;
  }

  private long count() {
    return parts.stream().mapToLong(part -> part.answer.getCount()).sum();
  }

  RangeResult result() {
    var result = RangeResult.newBuilder().addAllPairs(merged).setCount(count());
    if (parts.size() == 1) {
      result.setRevision(revision(parts.getFirst()));
    }
    for (var part : parts) {
      if (part.shard != ShardQueries.ONLY) {
        result.addShards(version(part, part.answer.getCount()));
      }
    }
    return result.build();
  }

  /// The revision at which a shard was read, or 0 if it was not read.
  long revision(long shard) {
    return parts.stream()
        .filter(part -> part.shard == shard)
        .mapToLong(RangeReading::revision)
        .findFirst()
        .orElse(0);
  }

  private static long revision(Part part) {
    return part.answer.getHeader().getRevision();
  }

  private static ShardVersion version(Part part, long count) {
    return ShardVersion.newBuilder()
        .setShard(part.shard)
        .setRevision(revision(part))
        .setCount(count)
        .build();
  }

  /// Whether the range has more keys than the limit.
  boolean isCut() {
    return merged.size() < count();
  }

  /// The version of the whole range, on which the count depends.
  ReadVersion countedVersion() {
    var result = result();
    return ReadVersion.newBuilder()
        .setRange(range)
        .setRevision(result.getRevision())
        .setCount(result.getCount())
        .addAllShards(result.getShardsList())
        .build();
  }

  /// The version of the result. If the limit has cut the result, it covers the returned keys only.
  ReadVersion version() {
    var version = ReadVersion.newBuilder().setRange(range).setCount(merged.size());
    if (range.getRangeEnd().isEmpty()) {
      return version.setRevision(merged.isEmpty() ? 0 : merged.getFirst().getModRevision()).build();
    }
    boolean cut = isCut();
    if (cut) {
      var last = merged.isEmpty() ? range.getKey() : merged.getLast().getKey().concat(ZERO);
      version.setRange(range.toBuilder().setRangeEnd(last));
    }
    for (var part : parts) {
      if (part.shard == ShardQueries.ONLY) {
        version.setRevision(revision(part));
      } else {
        version.addShards(version(part, cut ? covered(part) : part.answer.getCount()));
      }
    }
    return version.build();
  }

  /// The number of keys in the result from one shard.
  private long covered(Part part) {
    return part.answer.getKvsList().stream()
        .filter(pair -> !merged.isEmpty() && ORDER.compare(pair, merged.getLast()) <= 0)
        .count();
  }
}
