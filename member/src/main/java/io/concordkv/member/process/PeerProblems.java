package io.concordkv.member.process;

import io.concordkv.node.table.Member;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.LongSupplier;
import java.util.regex.Pattern;

/// Logs the problems of peer connections with the names of their members. Any thread may call it.
final class PeerProblems {
  private static final Pattern PEER = Pattern.compile("^(?:refused )?peer=([0-9a-f]{1,16})\\b");

  /// The lanes of a peer report the same problem within this time.
  static final long REPEAT_NANOS = 2_000_000_000L;

  private final LongSupplier nanos;

  /// Takes whether a line is a warning, and its text.
  private final BiConsumer<Boolean, String> out;

  // Guarded by this.
  private final Map<String, Long> recent = new HashMap<>();
  private List<Member> members = List.of();
  private List<String> ownUrls = List.of();

  PeerProblems(LongSupplier nanos, BiConsumer<Boolean, String> out) {
    this.nanos = nanos;
    this.out = out;
  }

  synchronized void members(List<Member> members, List<String> ownUrls) {
    this.members = members;
    this.ownUrls = ownUrls;
  }

  synchronized void report(String problem) {
    var line = "peers problem=\"" + problem + "\"";
    var peer = PEER.matcher(problem);
    if (!peer.find()) {
      out.accept(true, line);
      return;
    }
    long now = nanos.getAsLong();
    recent.values().removeIf(since -> now - since >= REPEAT_NANOS);
    if (recent.putIfAbsent(problem.replaceFirst(" lane=\\w+", ""), now) != null) {
      return;
    }
    long id = Long.parseUnsignedLong(peer.group(1), 16);
    var member = members.stream().filter(each -> each.id() == id).findAny().orElse(null);
    if (member == null) {
      out.accept(true, line);
    } else if (member.name().isEmpty()) {
      out.accept(false, line + " started=false");
    } else {
      // A replacement reaches itself while it replays the time of its predecessor.
      boolean own = member.peerUrls().stream().anyMatch(ownUrls::contains);
      out.accept(!own, line + " name=" + member.name());
    }
  }
}
