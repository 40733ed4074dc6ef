package io.concordkv.client.internal.scan;

import com.google.protobuf.InvalidProtocolBufferException;
import io.concordkv.proto.v1.WatchPosition;
import io.concordkv.proto.v1.WatchRangeRequest;
import java.util.Base64;
import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// The text form of a cursor, which is the same in all clients: a revision in decimal digits, with
/// `@` and the ID of its history if that is known, or `shards:` and the positions in Base64. This
/// class is internal.
public final class CursorText {
  private static final String SHARDS = "shards:";

  private static final Pattern REVISION = Pattern.compile("([0-9]{1,19})(?:@([0-9a-f]{16}))?");

  /// A cursor without positions.
  ///
  /// @param history the header `concord-history`, or empty if it is unknown
  public record Revision(long number, String history) {}

  private CursorText() {}

  /// @param revision counts only without positions
  public static String of(List<WatchPosition> positions, Revision revision) {
    if (!positions.isEmpty()) {
      return of(positions);
    }
    return revision.number() + (revision.history().isEmpty() ? "" : "@" + revision.history());
  }

  /// @param positions at least one
  public static String of(List<WatchPosition> positions) {
    var message = WatchRangeRequest.newBuilder().addAllCursor(positions).build();
    return SHARDS + Base64.getEncoder().encodeToString(message.toByteArray());
  }

  /// Returns null if the text has another form.
  public static @Nullable Revision revision(String text) {
    var parts = REVISION.matcher(text.strip());
    // A watch starts at the next revision, which must fit into 64 bits.
    return parts.matches() && Long.parseUnsignedLong(parts.group(1)) + 1 > 0
        ? new Revision(
            Long.parseLong(parts.group(1)), Objects.requireNonNullElse(parts.group(2), ""))
        : null;
  }

  /// @throws IllegalArgumentException if the text has no positions
  public static List<WatchPosition> positions(String text) {
    var plain = text.strip();
    try {
      var bytes = Base64.getDecoder().decode(plain.replaceFirst("^" + SHARDS, ""));
      var positions = WatchRangeRequest.parseFrom(bytes).getCursorList();
      if (!positions.isEmpty()
          && positions.stream().allMatch(each -> each.getRevision() > 0)
          && of(positions).equals(plain)) {
        return positions;
      }
    } catch (IllegalArgumentException | InvalidProtocolBufferException damaged) {
      throw invalid(damaged);
    }
    throw invalid(null);
  }

  private static IllegalArgumentException invalid(@Nullable Exception cause) {
    return new IllegalArgumentException(
        "the cursor is damaged, or is not that of a snapshot or a watch over shards: take a new"
            + " snapshot",
        cause);
  }
}
