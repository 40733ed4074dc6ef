package io.concordkv.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.node.api.HistoryRetention;
import io.concordkv.node.api.NodeConfig;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/// Compactions that no client asks for, in virtual time.
final class AutoCompactionTest {
  private static final List<String> NAMES = List.of("n0", "n1", "n2");

  private @Nullable TestNodes founded;

  private void found(HistoryRetention retention) {
    var defaults = NodeConfig.DEFAULT;
    founded =
        TestNodes.found(
            3,
            defaults.toBuilder()
                .background(defaults.background().toBuilder().retention(retention).build())
                .build());
  }

  private TestNodes nodes() {
    return Objects.requireNonNull(founded);
  }

  private long compacted(String name) {
    return nodes().one(name).node().defaultShard().stateMachine().store().compactRevision();
  }

  private void put(int times) {
    for (int i = 0; i < times; i++) {
      nodes().put(nodes().leader(), "key");
    }
  }

  private long revision() {
    return nodes().leader().node().defaultShard().stateMachine().store().revision();
  }

  private void run(Duration time) {
    nodes().simulation.runFor(time);
  }

  @Test
  void revisions_older_than_the_period_are_compacted_on_all_members() {
    found(new HistoryRetention.Period(Duration.ofMinutes(5)));
    put(10);
    long old = revision();
    run(Duration.ofMinutes(4));
    assertThat(NAMES).allMatch(name -> compacted(name) == -1);
    run(Duration.ofMinutes(2));
    put(10);
    run(Duration.ofMinutes(5));
    assertThat(NAMES).allMatch(name -> compacted(name) == old);
    run(Duration.ofMinutes(5));
    assertThat(NAMES).allMatch(name -> compacted(name) == revision());
  }

  @Test
  void all_but_the_last_revisions_are_compacted() {
    found(new HistoryRetention.Revisions(15));
    put(10);
    run(Duration.ofMinutes(6));
    assertThat(NAMES).allMatch(name -> compacted(name) == -1);
    put(10);
    run(Duration.ofMinutes(5));
    assertThat(NAMES).allMatch(name -> compacted(name) == revision() - 15);
  }

  @Test
  void a_new_leader_goes_on_with_the_revisions_that_it_has_noted() {
    found(new HistoryRetention.Period(Duration.ofMinutes(5)));
    put(10);
    long old = revision();
    run(Duration.ofMinutes(6));
    nodes().kill(nodes().name(nodes().leader()));
    put(1);
    run(Duration.ofMinutes(2));
    assertThat(nodes().leader().node().defaultShard().stateMachine().store().compactRevision())
        .isEqualTo(old);
  }

  @Test
  void without_a_retention_nothing_is_compacted() {
    found(new HistoryRetention.All());
    put(10);
    run(Duration.ofMinutes(12));
    assertThat(NAMES).allMatch(name -> compacted(name) == -1);
  }
}
