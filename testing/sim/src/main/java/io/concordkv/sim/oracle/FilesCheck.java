package io.concordkv.sim.oracle;

import io.concordkv.base.env.Env;
import io.concordkv.node.HostedShard;
import io.concordkv.sim.violation.Violation;
import java.util.List;
import java.util.TreeMap;

/// Checks I19: members that ran in step from the start have the same tables in the same levels.
/// This holds whenever their states are durable up to the same entry. Different disks, workers and
/// crashes make no difference.
public final class FilesCheck {
  public static final String AGREE = "I19 files-agree";

  /// Limit of remembered flush points. A member further behind receives a snapshot sooner or later.
  private static final int REMEMBERED = 1000;

  private record Told(String name, List<String> layout) {}

  private final TreeMap<Long, Told> byMark = new TreeMap<>();
  private final TreeMap<String, Long> looked = new TreeMap<>();

  /// Checks a member. Call this after every event of its loop.
  public void look(String name, HostedShard node, Env env) {
    var shard = node.stateMachine();
    var engine = shard.engine();
    long mark = engine.durableMark();
    if (mark == 0 || mark == looked.getOrDefault(name, 0L) || !engine.isDeterministic()) {
      return;
    }
    looked.put(name, mark);
    if (shard.applied().configuration().witnesses().contains(node.replica().status().id())) {
      return;
    }
    var layout = engine.layout();
    var other = byMark.putIfAbsent(mark, new Told(name, layout));
    if (other != null && !other.name.equals(name)) {
      env.reached("sim/files-compared");
      Violation.unless(
          layout.equals(other.layout),
          AGREE,
          () ->
              "%s has %s after entry %d, and %s had %s"
                  .formatted(name, layout, mark, other.name, other.layout));
    }
    if (byMark.size() > REMEMBERED) {
      byMark.pollFirstEntry();
    }
  }
}
