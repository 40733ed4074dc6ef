package io.concordkv.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.raft.Configuration;
import io.concordkv.raft.ConfigurationEntry;
import io.concordkv.raft.Entry;
import io.concordkv.raft.LogPosition;
import io.concordkv.raft.SnapshotMark;
import io.concordkv.testkit.Gen;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/// A snapshot with a wrong term or configuration would change the quorum of its receiver.
final class AppliedPositionsProperty {
  @Test
  void each_kept_position_has_its_term_and_configuration() {
    Gen.check(200, AppliedPositionsProperty::once);
  }

  private static Configuration configuration(Gen gen) {
    return Configuration.of(List.of(1L, (long) gen.between(2, 4)));
  }

  private static void once(Gen gen) {
    var last = new SnapshotMark(new LogPosition(1, 1), configuration(gen));
    var positions = new AppliedPositions(last);
    var model = new TreeMap<>(Map.of(1L, last));
    for (int step = 0; step < 40; step++) {
      var entries = new ArrayList<Entry>();
      for (int left = gen.below(4); left > 0; left--) {
        var at =
            new LogPosition(last.last().index() + 1, last.last().term() + (gen.oneIn(3) ? 1 : 0));
        boolean changes = gen.oneIn(3);
        var next = changes ? configuration(gen) : last.configuration();
        entries.add(
            changes
                ? new Entry(
                    at.index(),
                    at.term(),
                    Entry.Kind.CONFIGURATION,
                    new ConfigurationEntry(next, Bytes.EMPTY).encode())
                : new Entry(at.index(), at.term(), Entry.Kind.COMMAND, Bytes.EMPTY));
        last = new SnapshotMark(at, next);
        model.put(at.index(), last);
      }
      positions.add(entries);
      if (gen.oneIn(3)) {
        long first = gen.oneOf(List.copyOf(model.keySet()));
        positions.forgetBefore(first);
        model.headMap(first).clear();
      } else if (gen.oneIn(10)) {
        last =
            new SnapshotMark(
                new LogPosition(last.last().index() + 5, last.last().term() + 1),
                configuration(gen));
        positions.restart(last);
        model.clear();
        model.put(last.last().index(), last);
      }
      model.forEach((index, mark) -> assertThat(positions.at(index)).isEqualTo(mark));
    }
  }
}
