package io.concordkv.backup.journal;

import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import java.util.HexFormat;

/// The random numbers that tell a cluster and its data from others with the same settings.
///
/// A *history* is one sequence of changes of a keyspace. Within it, a revision has one meaning.
///
/// @param founding differs for each founding of a cluster, and never changes. It is 0 if the
///   cluster has no ids yet, because it is new, or was stored by format 5 or earlier and is not
///   finalized
/// @param lineage the seed of the histories of all keyspaces beside `default`. Primary and standby
///   have the same one
/// @param defaultHistory the history of `default`. It equals `founding` until its first change
/// @param upgraded whether the cluster had backups or a standby before it had ids
public record HistoryIds(long founding, long lineage, long defaultHistory, boolean upgraded) {
  public static final HistoryIds NONE = new HistoryIds(0, 0, 0, false);

  public boolean isKnown() {
    return founding != 0;
  }

  /// Whether these ids were stored by format 6 or 7. Their founding ids are odd, and later ones are
  /// even.
  public boolean isFromBeforeFinalization() {
    return (founding & 1) == 1;
  }

  /// The history of the keyspace with this number, which no other one of the lineage has, or 0 if
  /// it is unknown.
  public long historyOf(int cursorId) {
    return isKnown() ? mix(lineage, cursorId) : 0;
  }

  /// These ids with a new history of `default`.
  ///
  /// @param salt differs for each change
  public HistoryIds renewDefault(long salt) {
    return new HistoryIds(founding, lineage, mix(mix(defaultHistory, founding), salt), upgraded);
  }

  /// These ids with a new history of each keyspace.
  public HistoryIds renewAll(long salt) {
    return new HistoryIds(founding, mix(mix(lineage, founding), salt), defaultHistory, upgraded)
        .renewDefault(salt);
  }

  /// These ids with the histories of another cluster.
  public HistoryIds withHistoriesOf(HistoryIds other) {
    return new HistoryIds(founding, other.lineage, other.defaultHistory, upgraded);
  }

  /// An id as 16 hexadecimal digits.
  public static String text(long id) {
    return HexFormat.of().toHexDigits(id);
  }

  /// A step of the generator SplitMix64, never 0. It is part of the format.
  private static long mix(long seed, long value) {
    long x = seed + value * 0x9e3779b97f4a7c15L;
    x = (x ^ (x >>> 30)) * 0xbf58476d1ce4e5b9L;
    x = (x ^ (x >>> 27)) * 0x94d049bb133111ebL;
    return (x ^ (x >>> 31)) | 1;
  }

  public ByteWriter write(ByteWriter out) {
    return out.u64(founding).u64(lineage).u64(defaultHistory).flag(upgraded);
  }

  public static HistoryIds read(ByteReader in) {
    return new HistoryIds(in.u64(), in.u64(), in.u64(), in.flag());
  }
}
