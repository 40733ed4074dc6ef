package io.concordkv.node.etcdfile;

import io.concordkv.base.Bytes;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.env.FileSystem;
import io.concordkv.node.api.Bootstrap;
import io.concordkv.node.command.MemberType;
import io.concordkv.node.table.Member;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/// Reads the log of an etcd member; see docs/formats/etcd-snapshot.md. Blocks.
public final class EtcdLog {
  private static final int METADATA = 1;
  private static final int ENTRY = 2;
  private static final int HARD_STATE = 3;
  private static final int SNAPSHOT = 5;

  /// The type of an entry that changes the members.
  private static final int MEMBER_CHANGE = 1;

  private static final int LENGTH_BYTES = 8;
  private static final Pattern PEER_URLS = Pattern.compile("\"peerURLs\":\\[\"(.*?)\"]");

  private final FileSystem files;
  private final List<String> segments;

  /// The log in `directory`, which need not exist.
  public EtcdLog(FileSystem files, String directory) {
    this.files = files;
    var names = files.exists(directory) ? files.list(directory) : List.<String>of();
    segments =
        names.stream().filter(EtcdLog::isSegment).map(name -> directory + "/" + name).toList();
  }

  public static boolean isSegment(String name) {
    return name.endsWith(".wal");
  }

  public boolean exists() {
    return !segments.isEmpty();
  }

  /// The first four fields of a message, by their numbers.
  private static final class Fields {
    final long[] numbers = new long[5];
    final Bytes[] bytes = new Bytes[5];

    Fields(Bytes message) {
      Arrays.fill(bytes, Bytes.EMPTY);
      EtcdRows.read(
          message,
          (field, value) -> numbers[field] = value,
          (field, value) -> bytes[field] = value,
          4);
    }
  }

  /// The cluster that `etcdutl snapshot restore` has written into the log. Null if the log has
  /// anything else, is incomplete or is damaged.
  public Bootstrap.@Nullable Existing restoredCluster() {
    var log = new RestoredLog();
    return segments.size() == 1 && scan(segments.getFirst(), log::add) ? log.cluster() : null;
  }

  /// A restoration writes the ids, an entry of term 1 for each member, and a snapshot behind them.
  private static final class RestoredLog {
    private final CRC32C checksum = new CRC32C();
    private final List<Member> members = new ArrayList<>();

    /// The member id in the log's metadata.
    private long member;

    /// The cluster id in the log's metadata.
    private long cluster;

    /// The index of the last snapshot record.
    private long snapshotIndex;

    /// Returns false if no restoration writes this record.
    boolean add(Fields record) {
      checksum.update(record.bytes[3].toByteBuffer());
      var data = new Fields(record.bytes[3]);
      boolean expected = true;
      switch ((int) record.numbers[1]) {
        case METADATA -> {
          member = data.numbers[1];
          cluster = data.numbers[2];
        }
        case ENTRY -> expected = addMember(data);
        case HARD_STATE -> expected = data.numbers[1] == 1;
        case SNAPSHOT -> snapshotIndex = data.numbers[1];
        default -> {}
      }
      return expected && checksum.getValue() == record.numbers[2];
    }

    private boolean addMember(Fields entry) {
      if (entry.numbers[1] != MEMBER_CHANGE || entry.numbers[2] != 1) {
        return false;
      }
      var change = new Fields(entry.bytes[4]);
      var urls = PEER_URLS.matcher(change.bytes[4].toUtf8());
      if (!urls.find()) {
        return false;
      }
      var sorted = Arrays.stream(urls.group(1).split("\",\"", -1)).sorted().toList();
      members.add(Member.unstarted(change.numbers[3], sorted, MemberType.VOTER));
      return true;
    }

    Bootstrap.@Nullable Existing cluster() {
      boolean complete =
          snapshotIndex == members.size() && members.stream().anyMatch(each -> each.id() == member);
      return complete ? new Bootstrap.Existing(cluster, member, members) : null;
    }
  }

  /// The number of entries with a request that follow the entry `index`. A later leader may have
  /// replaced some of them.
  public long requestsAfter(long index) {
    var count = new long[1];
    for (var segment : segments) {
      var _ =
          scan(
              segment,
              record -> {
                if (record.numbers[1] == ENTRY) {
                  var entry = new Fields(record.bytes[3]);
                  boolean request = entry.numbers[1] == 0 && !entry.bytes[4].isEmpty();
                  count[0] += request && entry.numbers[3] > index ? 1 : 0;
                }
                return true;
              });
    }
    return count[0];
  }

  /// Gives each record to `visitor` until it returns false. Returns whether the end was reached; a
  /// torn record ends the scan before it.
  private boolean scan(String segment, Predicate<Fields> visitor) {
    try (var file = files.open(segment, FileSystem.Mode.READ)) {
      long size = file.size();
      var prefix = ByteBuffer.allocate(LENGTH_BYTES).order(ByteOrder.LITTLE_ENDIAN);
      long at = 0;
      while (file.read(at, prefix.clear()) == LENGTH_BYTES && prefix.getLong(0) != 0) {
        long length = prefix.getLong(0) << 8 >>> 8;
        if (length > Math.min(size - at - LENGTH_BYTES, Integer.MAX_VALUE)) {
          return false;
        }
        var record = new byte[(int) length];
        file.read(at + LENGTH_BYTES, ByteBuffer.wrap(record));
        if (!visitor.test(new Fields(Bytes.wrap(record)))) {
          return false;
        }
        at += LENGTH_BYTES + length + (prefix.get(7) & 7);
      }
      return true;
    } catch (CorruptionError torn) {
      return false;
    }
  }
}
