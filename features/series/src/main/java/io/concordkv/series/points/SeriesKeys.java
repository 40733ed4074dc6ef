package io.concordkv.series.points;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.codec.Sha256;
import io.concordkv.mvcc.Span;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.regex.Pattern;

/// The keys of one series in a keyspace without partitions. All have its id as their tag, so they
/// are in one shard.
///
/// A *tail* has points of one append. A *chunk* has packed points up to the bound in its key, and
/// behind the bound of the chunk before it. The last chunk has the bound [#OPEN].
///
/// @param id 32 hexadecimal digits
public record SeriesKeys(String id) {
  /// The names of all series.
  public static final Span NAMES = Span.prefix(Bytes.of("s/"));

  /// The tails of all series.
  public static final Span TAILS = Span.prefix(Bytes.of("t/"));

  public static final long OPEN = Long.MAX_VALUE;

  private static final Pattern TAGGED = Pattern.compile("(?:t|s/[^/{]+)/\\{([0-9a-f]{32})}(/.*)?");
  private static final Pattern CHUNK = Pattern.compile("c/.{34}/([0-9a-f]{16})");

  private static final int ID_BYTES = 16;

  /// The series of an encoded [SeriesName].
  public static SeriesKeys ofIdentity(Bytes identity) {
    var hash = Sha256.start().digest(identity.toArray());
    return new SeriesKeys(HexFormat.of().formatHex(hash, 0, ID_BYTES));
  }

  /// The series of a name or a tail.
  public static SeriesKeys of(Bytes key) {
    return new SeriesKeys(part(TAGGED, key));
  }

  /// The bound in the key of a chunk.
  public static long bound(Bytes key) {
    return HexFormat.fromHexDigitsToLong(part(CHUNK, key)) ^ Long.MIN_VALUE;
  }

  private static String part(Pattern form, Bytes key) {
    var parts = form.matcher(key.toUtf8());
    if (!parts.matches()) {
      throw foreign(key);
    }
    return parts.group(1);
  }

  /// The error for a pair that another call than `Append` has written.
  public static ConcordException foreign(Bytes key) {
    var code = ErrorCode.FOREIGN_SERIES_KEY;
    return new ConcordException(
        code, code.message() + ": delete " + key.slice(0, Math.min(key.length(), 300)));
  }

  /// The names of all series that are called `name`.
  static Span named(String name) {
    return Span.prefix(Bytes.of(folder(name)));
  }

  static String folder(String name) {
    return "s/" + URLEncoder.encode(name, StandardCharsets.UTF_8) + "/";
  }

  /// The key whose value is the [SeriesName].
  public Bytes name(String name) {
    return named(name).key().plus(Bytes.of("{" + id + "}"));
  }

  public Span tails() {
    return Span.prefix(Bytes.of("t/{" + id + "}/"));
  }

  public Bytes tail(long random) {
    return tails().key().plus(Bytes.of(HexFormat.of().toHexDigits(random)));
  }

  public Span chunks() {
    return Span.prefix(Bytes.of("c/{" + id + "}/"));
  }

  public Bytes chunk(long bound) {
    return chunks().key().plus(Bytes.of(HexFormat.of().toHexDigits(bound ^ Long.MIN_VALUE)));
  }

  /// The chunk for a time, and all later ones.
  public Span chunksFrom(long millis) {
    return new Span(chunk(millis), chunks().end());
  }
}
