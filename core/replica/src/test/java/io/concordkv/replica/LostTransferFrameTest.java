package io.concordkv.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.replica.wire.StreamFrame;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// A lost message of a state transfer delays it by some election timeouts, and not by the minutes
/// after which a silent member is abandoned.
final class LostTransferFrameTest {
  private static final Duration SOON = TestCluster.ELECTION_TIMEOUT.multipliedBy(6);

  /// Loses frames of `kind` from the `first`th on, two of them.
  private static void lose(TestCluster cluster, int kind, int first) {
    var seen = new AtomicInteger();
    cluster.network.drop =
        (_, frame) -> {
          int number = frame.kind() == kind ? seen.incrementAndGet() : 0;
          return number == first || number == first + 1;
        };
  }

  private static TestCluster.Member follower(TestCluster cluster) {
    return cluster.member(cluster.leader().id() % 3 + 1);
  }

  @ParameterizedTest
  @CsvSource({
    StreamFrame.REQUEST + ",1",
    StreamFrame.OFFER + ",1",
    StreamFrame.OFFER + ",7",
    StreamFrame.PROGRESS + ",1",
    StreamFrame.PROGRESS + ",7",
    StreamFrame.END + ",1"
  })
  void a_state_is_renewed_soon_although_messages_get_lost(int kind, int first) {
    for (int seed = 1; seed <= 10; seed++) {
      var cluster = new TestCluster(seed, 3).startAll();
      cluster.proposeMany("entry", 200);
      cluster.propose("last");
      cluster.awaitEverywhere("last");
      lose(cluster, kind, first);
      var renewed = follower(cluster).replica();
      assertThat(renewed.renewState()).isTrue();
      assertThat(cluster.simulation.runUntil(() -> !renewed.renewing(), SOON))
          .as("renewed under seed %d", seed)
          .isTrue();
    }
  }

  @ParameterizedTest
  @CsvSource({
    StreamFrame.OFFER + ",1",
    StreamFrame.CHUNK + ",1",
    StreamFrame.CHUNK + ",9",
    StreamFrame.PROGRESS + ",1",
    StreamFrame.PROGRESS + ",7",
    StreamFrame.END + ",1"
  })
  void a_state_in_place_of_the_log_comes_soon_although_messages_get_lost(int kind, int first) {
    for (int seed = 1; seed <= 10; seed++) {
      var cluster = new TestCluster(seed, 3);
      cluster.catchUpEntries = 20;
      cluster.snapshotEntries = 50;
      cluster.startAll();
      var straggler = follower(cluster);
      cluster.network.isolated.add(straggler.id());
      cluster.proposeMany("entry", 200);
      cluster.propose("last");
      lose(cluster, kind, first);
      cluster.network.isolated.clear();
      assertThat(
              cluster.simulation.runUntil(
                  () -> straggler.machine().commands().contains("last"), SOON))
          .as("installed under seed %d", seed)
          .isTrue();
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 5})
  void another_member_is_asked_soon_if_the_sender_ends(int parts) {
    var cluster = new TestCluster(3, 3).startAll();
    cluster.proposeMany("entry", 200);
    cluster.propose("last");
    cluster.awaitEverywhere("last");
    var seen = new AtomicInteger();
    var sender = new AtomicLong();
    var renewed = follower(cluster);
    var simulation = cluster.simulation;
    cluster.network.drop =
        (to, frame) -> {
          if (frame.kind() == StreamFrame.REQUEST) {
            sender.compareAndSet(0, to);
          } else if (frame.kind() == StreamFrame.OFFER && seen.incrementAndGet() == parts) {
            simulation.world().post(() -> simulation.kill(TestCluster.name(sender.get())));
          }
          return false;
        };
    assertThat(renewed.replica().renewState()).isTrue();
    assertThat(cluster.simulation.runUntil(() -> !renewed.replica().renewing(), SOON)).isTrue();
  }
}
