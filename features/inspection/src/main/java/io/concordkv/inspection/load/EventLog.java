package io.concordkv.inspection.load;

import io.concordkv.node.cluster.ShardMap;
import io.concordkv.proto.v1.ClusterEvent;
import io.concordkv.proto.v1.ClusterEvent.Kind;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.TreeSet;
import java.util.function.BiConsumer;

/// Writes the events of a member to its log, which outlasts the process. One thread calls it.
///
/// Events of the whole cluster always get a line. Of similar events in other shards, only the first
/// few do. One line for each [#WINDOW_NANOS] sums up the rest, until a window has none.
final class EventLog {
  static final long WINDOW_NANOS = 10_000_000_000L;
  private static final int MAX_SINGLE_LINES = 4;
  private static final int MAX_NAMES = 10;

  private record Topic(Kind kind, boolean warning) {}

  private static final class Burst {
    final TreeSet<String> keyspaces = new TreeSet<>();
    long startNanos;
    int lines;
    int omitted;
    String latest = "";
  }

  /// Takes whether a line is a warning, and its text.
  private final BiConsumer<Boolean, String> out;

  private final Map<Topic, Burst> bursts = new LinkedHashMap<>();

  EventLog(BiConsumer<Boolean, String> out) {
    this.out = out;
  }

  /// A healthy cluster compacts all the time, and damage has lines of its own.
  void add(ClusterEvent event, long nowNanos) {
    if (event.getKind() == Kind.COMPACTION || event.getKind() == Kind.REPAIR) {
      return;
    }
    var topic = new Topic(event.getKind(), event.getWarning());
    var member = event.getMember() == 0 ? "" : " member=" + Long.toHexString(event.getMember());
    if (event.getKeyspace().isEmpty() || event.getShard() == ShardMap.DEFAULT_SHARD) {
      write(topic, event.getMessage() + member);
      return;
    }
    var burst = bursts.computeIfAbsent(topic, _ -> new Burst());
    if (burst.lines == 0) {
      burst.startNanos = nowNanos;
    }
    if (burst.lines < MAX_SINGLE_LINES) {
      burst.lines++;
      write(topic, event.getMessage() + member);
    } else {
      burst.omitted++;
      burst.latest = event.getMessage();
      burst.keyspaces.add(event.getKeyspace());
    }
  }

  /// Writes the summaries of the windows that have ended.
  void tick(long nowNanos) {
    bursts.values().removeIf(burst -> burst.omitted == 0 && isOver(burst, nowNanos));
    bursts.forEach((topic, burst) -> {
      if (isOver(burst, nowNanos)) {
        sumUp(topic, burst);
        burst.startNanos = nowNanos;
      }
    });
  }

  /// Writes all summaries, because the member stops.
  void flush() {
    bursts.values().removeIf(burst -> burst.omitted == 0);
    bursts.forEach(this::sumUp);
  }

  private static boolean isOver(Burst burst, long nowNanos) {
    return nowNanos - burst.startNanos >= WINDOW_NANOS;
  }

  private void sumUp(Topic topic, Burst burst) {
    var names = String.join(",", burst.keyspaces.stream().limit(MAX_NAMES).toList());
    write(
        topic,
        burst.omitted == 1
            ? burst.latest
            : "%s Similar events are omitted. omitted=%d keyspaces=%s%s"
                .formatted(
                    burst.latest,
                    burst.omitted - 1,
                    names,
                    burst.keyspaces.size() > MAX_NAMES ? ",..." : ""));
    burst.omitted = 0;
    burst.keyspaces.clear();
  }

  private void write(Topic topic, String text) {
    out.accept(topic.warning, text + " event=" + topic.kind.name().toLowerCase(Locale.ROOT));
  }
}
