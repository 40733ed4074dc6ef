package io.concordkv.series.points;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.KeyValue;
import io.concordkv.mvcc.Span;
import io.concordkv.node.cluster.HashBuckets;
import io.concordkv.node.cluster.KeyspaceDescriptor;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;

/// The keys of one partition of a keyspace. All have its tag, so they are in one shard.
///
/// Each series has a *number* in its partition, which is never used again. A *batch* has points of
/// one append. A *block* has the packed points of a *group* of series for a period.
public record SeriesPartition(String tag) {
  /// Limit of the partitions of a keyspace.
  public static final int MAX_COUNT = 4096;

  /// The series in a group, which have consecutive numbers.
  public static final int GROUP_SERIES = Integer.SIZE;

  /// One key for each partition that has had a series.
  public static final Span COUNTERS = prefix("n/");

  /// The batches of all partitions.
  public static final Span BATCHES = prefix("b/");

  static final int NUMBER_DIGITS = 10;
  static final int TIME_DIGITS = 16;
  static final long END_NUMBER = 1L << (4 * NUMBER_DIGITS);

  private static final int MAX_CACHED = 16;
  private static final Map<Integer, List<SeriesPartition>> BY_COUNT = new ConcurrentHashMap<>();

  /// The partitions of a keyspace that has `count`.
  public static List<SeriesPartition> all(int count) {
    if (BY_COUNT.size() > MAX_CACHED) {
      BY_COUNT.clear();
    }
    return BY_COUNT.computeIfAbsent(count, SeriesPartition::spread);
  }

  /// Finds a tag in each of `count` equal ranges of buckets, so that equal shards get equal shares.
  private static List<SeriesPartition> spread(int count) {
    var buckets =
        new HashBuckets(
            KeyspaceDescriptor.Partitioning.hashed(KeyspaceDescriptor.HashInput.TAG, 0));
    var found = new TreeMap<Integer, SeriesPartition>();
    for (int tag = 0; found.size() < count; tag++) {
      var partition = new SeriesPartition(Integer.toString(tag));
      found.putIfAbsent(buckets.bucket(partition.counter()) * count / HashBuckets.COUNT, partition);
    }
    return List.copyOf(found.values());
  }

  /// The partition of a series among [#all].
  public static SeriesPartition of(SeriesKeys series, List<SeriesPartition> all) {
    return all.get((int) (HexFormat.fromHexDigitsToLong(series.id(), 0, 8) % all.size()));
  }

  /// The partition that has a key.
  public static SeriesPartition of(Bytes key) {
    var text = key.toUtf8();
    int open = text.indexOf('{');
    int close = text.indexOf('}');
    if (open < 0 || close <= open + 1) {
      throw SeriesKeys.foreign(key);
    }
    return new SeriesPartition(text.substring(open + 1, close));
  }

  /// The number at the end of a name or of a [#numbered] key.
  public static long number(Bytes key) {
    return field(key, 0, NUMBER_DIGITS);
  }

  /// The group of a series.
  public static long group(long number) {
    return number / GROUP_SERIES;
  }

  /// The bit of a series in the sets of its group.
  public static int bit(long number) {
    return 1 << (number % GROUP_SERIES);
  }

  /// The key whose value is the next number, as from [#digits].
  public Bytes counter() {
    return Bytes.of("n/{" + tag + "}");
  }

  public static Bytes digits(long number) {
    return Bytes.of(hex(number, NUMBER_DIGITS));
  }

  /// Reads the value of a [#counter].
  public static long nextNumber(KeyValue counter) {
    if (!counter.value().toUtf8().matches("[0-9a-e][0-9a-f]{9}")) {
      throw SeriesKeys.foreign(counter.key());
    }
    return number(counter.value());
  }

  /// The key that is deleted whenever a name is deleted or marked as unused.
  public Bytes epoch() {
    return Bytes.of("e/{" + tag + "}");
  }

  /// The key that is written with each block.
  public Bytes fence() {
    return Bytes.of("f/{" + tag + "}");
  }

  /// The key whose value is the [SeriesName], without the [#digits] at its end.
  public Bytes namePrefix(String name, SeriesKeys series) {
    return Bytes.of(SeriesKeys.folder(name) + "{" + tag + "}" + series.id() + "/");
  }

  /// The size of a name in its key.
  public static int nameBytes(String name) {
    return SeriesKeys.folder(name).length();
  }

  /// The key whose value is the key of the name.
  public Bytes numbered(long number) {
    return numbers().key().plus(digits(number));
  }

  public Span numbers() {
    return prefix("i/{" + tag + "}/");
  }

  public Span batches() {
    return prefix("b/{" + tag + "}/");
  }

  /// The batches whose last point is at `millis` or later.
  public Span batchesFrom(long millis) {
    return new Span(batches().key().plus(Bytes.of(time(millis))), batches().end());
  }

  public Bytes batch(long lastMillis, long random) {
    return Bytes.of(
        "b/{" + tag + "}/" + time(lastMillis) + "/" + HexFormat.of().toHexDigits(random));
  }

  public Span blocks() {
    return prefix("k/{" + tag + "}/");
  }

  /// The blocks of a group whose last point is at `millis` or later.
  public Span blocksFrom(long group, long millis) {
    var folder = "k/{" + tag + "}/" + hex(group, NUMBER_DIGITS);
    return new Span(Bytes.of(folder + "/" + time(millis)), Bytes.of(folder + "0"));
  }

  static String time(long millis) {
    return hex(millis ^ Long.MIN_VALUE, TIME_DIGITS);
  }

  static String hex(long value, int digits) {
    return HexFormat.of().toHexDigits(value, digits);
  }

  /// Reads hexadecimal digits, which `following` bytes of the key follow.
  static long field(Bytes key, int following, int digits) {
    long value = 0;
    for (int end = key.length() - following, i = end - digits; i < end; i++) {
      if (i < 0 || !HexFormat.isHexDigit(key.at(i))) {
        throw SeriesKeys.foreign(key);
      }
      value = value << 4 | HexFormat.fromHexDigit(key.at(i));
    }
    return value;
  }

  private static Span prefix(String text) {
    return Span.prefix(Bytes.of(text));
  }
}
