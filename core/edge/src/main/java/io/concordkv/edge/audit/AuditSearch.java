package io.concordkv.edge.audit;

import io.concordkv.edge.wire.ByteStrings;
import io.concordkv.mvcc.Span;
import io.concordkv.proto.v1.AuditEntry;
import io.concordkv.proto.v1.AuditEntryOrBuilder;
import io.concordkv.proto.v1.AuditPosition;
import io.concordkv.proto.v1.ReadAuditRequest;
import io.concordkv.proto.v1.ReadAuditResponse;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.function.Predicate;

/// Reads one page of the audit log of this member, from the newest line backwards.
///
/// A page ends at the first of its limits: entries, their bytes, the searched bytes, and the time.
/// It always moves on by at least one line.
final class AuditSearch {
  static final int MAX_ENTRIES = 1000;
  static final int MAX_PAGE_BYTES = 512 << 10;

  private static final long MAX_SEARCHED_BYTES = 16 << 20;

  /// The asking member waits one second.
  private static final long MAX_NANOS = 300_000_000L;

  private static final int BLOCK_BYTES = 64 << 10;

  /// The clock may have been behind, so the search ends only after this many consecutive bytes of
  /// entries that are dated [#CLOCK_SLACK_MILLIS] before the first time of the filter.
  private static final long CLOCK_SLACK_BYTES = 1 << 20;

  private static final long CLOCK_SLACK_MILLIS = 60_000;

  private final ReadAuditRequest request;
  private final long member;
  private final Predicate<AuditEntryOrBuilder> visible;
  private final ReadAuditResponse.Builder page;
  private final long begunNanos = System.nanoTime();

  /// The size of the entries in the page.
  private long pageBytes;

  /// The size of the lines that were read.
  private long searchedBytes;

  /// The value of [#searchedBytes] at the last entry that was not too old.
  private long recentBytes;

  /// The time of the last entry that was read.
  private long searchedMillis = Long.MAX_VALUE;

  /// @param page gets the entries, and the position of the next page
  AuditSearch(
      ReadAuditRequest request,
      long member,
      Predicate<AuditEntryOrBuilder> visible,
      ReadAuditResponse.Builder page) {
    this.visible = visible;
    this.request = request;
    this.member = member;
    this.page = page;
  }

  static int limit(ReadAuditRequest request) {
    int limit = request.getLimit();
    return limit <= 0 || limit > MAX_ENTRIES ? MAX_ENTRIES : limit;
  }

  /// Returns the time of the oldest entry that was read, or [Long#MAX_VALUE].
  long run(Path directory) throws IOException {
    var from = request.getFromList().stream().filter(at -> at.getMemberId() == member).findFirst();
    if (from.isEmpty() && request.getFromCount() > 0) {
      return searchedMillis;
    }
    long newest = from.map(AuditPosition::getFile).orElse(Long.MAX_VALUE);
    for (var path : AuditFiles.in(directory).reversed()) {
      long file = AuditFiles.number(path);
      if (file < 0 || file > newest) {
        continue;
      }
      try (var channel = FileChannel.open(path)) {
        long end = from.isPresent() && file == newest ? from.get().getOffset() : Long.MAX_VALUE;
        if (!search(channel, file, Math.clamp(end, 0, channel.size()))) {
          break;
        }
      } catch (NoSuchFileException trimmed) {
        // Older files were deleted before this one.
        break;
      }
    }
    return searchedMillis;
  }

  /// Reads the complete lines before `end`. Returns false if the page has ended.
  private boolean search(FileChannel channel, long file, long end) throws IOException {
    int size = BLOCK_BYTES;
    for (long rest = end; rest > 0; ) {
      long start = Math.max(0, rest - size);
      var block = ByteBuffer.allocate((int) (rest - start));
      while (block.hasRemaining()) {
        if (channel.read(block, start + block.position()) < 0) {
          throw new IOException("a file has become shorter");
        }
      }
      var bytes = block.array();
      // Bytes behind the last line feed belong to a line that is being written.
      int lineEnd = lineStart(bytes, bytes.length);
      while (lineEnd > 0) {
        int lineStart = lineStart(bytes, lineEnd - 1);
        if (lineStart == 0 && start > 0) {
          break;
        }
        var position = AuditPosition.newBuilder().setMemberId(member).setFile(file);
        position.setOffset(start + lineEnd);
        if (isFull()) {
          page.addNext(position);
          return false;
        }
        searchedBytes += lineEnd - lineStart;
        if (!add(
            AuditLines.parse(bytes, lineStart, lineEnd - 1 - lineStart).setPosition(position))) {
          return false;
        }
        lineEnd = lineStart;
      }
      if (start + lineEnd < rest) {
        rest = start + lineEnd;
      } else if (size < AuditFiles.TAIL_BYTES) {
        size *= 2;
      } else {
        // No entry is that long. The check of the hashes reports the line.
        rest = start;
      }
    }
    return true;
  }

  /// The index behind the last line feed before `end`, or 0.
  private static int lineStart(byte[] bytes, int end) {
    int index = end;
    while (index > 0 && bytes[index - 1] != '\n') {
      index--;
    }
    return index;
  }

  private boolean isFull() {
    return page.getEntriesCount() >= limit(request)
        || pageBytes >= MAX_PAGE_BYTES
        || searchedBytes >= MAX_SEARCHED_BYTES
        || (searchedBytes > 0 && System.nanoTime() - begunNanos > MAX_NANOS);
  }

  /// Returns false if all further entries are too old.
  private boolean add(AuditEntry.Builder entry) {
    if (entry.getTimeMillis() != 0) {
      searchedMillis = entry.getTimeMillis();
      if (searchedMillis + CLOCK_SLACK_MILLIS < request.getSinceMillis()) {
        return searchedBytes - recentBytes < CLOCK_SLACK_BYTES;
      }
      recentBytes = searchedBytes;
    } else {
      // An unreadable line stays beside its neighbour when logs are merged.
      entry.setTimeMillis(Math.min(searchedMillis, System.currentTimeMillis()));
    }
    if (visible.test(entry) && matches(entry)) {
      var built = entry.build();
      pageBytes += built.getSerializedSize();
      page.addEntries(built);
    }
    return true;
  }

  private boolean matches(AuditEntry.Builder entry) {
    long until = request.getUntilMillis();
    return entry.getTimeMillis() >= request.getSinceMillis()
        && (until == 0 || entry.getTimeMillis() < until)
        && (is(request.getUser(), entry.getUser()) || is(request.getUser(), entry.getCertificate()))
        && is(request.getDecision(), entry.getDecision())
        && is(request.getKeyspace(), entry.getKeyspace().split("/", 2)[0])
        && (request.getKeyPrefix().isEmpty() || hasKey(entry));
  }

  private static boolean is(String wanted, String value) {
    return wanted.isEmpty() || wanted.equals(value);
  }

  private boolean hasKey(AuditEntry.Builder entry) {
    var wanted = Span.prefix(ByteStrings.of(request.getKeyPrefix()));
    return entry.getKeysList().stream()
        .map(keys -> new Span(ByteStrings.of(keys.getKey()), ByteStrings.of(keys.getRangeEnd())))
        .anyMatch(wanted::overlaps);
  }
}
