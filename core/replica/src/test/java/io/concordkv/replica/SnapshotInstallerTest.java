package io.concordkv.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.raft.Configuration;
import io.concordkv.raft.ConfigurationEntry;
import io.concordkv.raft.Entry;
import io.concordkv.raft.Message;
import io.concordkv.raft.RaftConfig;
import io.concordkv.raft.RaftOptions;
import io.concordkv.raft.SnapshotMark;
import io.concordkv.replica.wire.MessageCodec;
import io.concordkv.replica.wire.StreamFrame;
import io.concordkv.replica.wire.StreamFrame.State;
import io.concordkv.replica.wire.StreamFrame.StreamId;
import io.concordkv.testkit.SimEnv;
import io.concordkv.transport.Transport;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// States that reach member 1 at a bad moment. The test sends for its leader 2 and for member 3.
final class SnapshotInstallerTest {
  private static final long GROUP = 7;
  private static final long TERM = 2;
  private static final Configuration VOTERS = Configuration.of(List.of(1L, 2L, 3L));

  private final TestCluster cluster = new TestCluster(1, 3);
  private final SimEnv peerEnv = cluster.simulation.env("peer");
  private final Transport peer = cluster.network.open(2, peerEnv);
  private final List<StreamFrame> received = new ArrayList<>();
  private final Map<StreamId, Transport> senders = new TreeMap<>();
  private TestCluster.Member member;

  SnapshotInstallerTest() {
    cluster.raft = config -> RaftConfig.of(config.id(), 1000, RaftOptions.DEFAULT);
    for (var each : List.of(peer, cluster.network.open(3, peerEnv))) {
      each.onFrame((_, frame) -> {
        if (frame.kind() >= StreamFrame.CHUNK && frame.kind() <= StreamFrame.REQUEST) {
          received.add(StreamFrame.decode(frame));
          senders.put(received.getLast().stream(), each);
        }
      });
    }
    member = cluster.start(1);
    settle();
    append(2, 5, 5);
  }

  private void settle() {
    cluster.simulation.runFor(Duration.ofMillis(100));
  }

  private static Entry entry(long index) {
    return index == 1
        ? new Entry(
            1, 1, Entry.Kind.CONFIGURATION, new ConfigurationEntry(VOTERS, Bytes.EMPTY).encode())
        : new Entry(index, TERM, Entry.Kind.COMMAND, Bytes.of("c" + index));
  }

  private static List<Entry> entries(long first, long last) {
    return LongStream.rangeClosed(first, last).mapToObj(SnapshotInstallerTest::entry).toList();
  }

  private void append(long first, long last, long commit) {
    var append =
        new Message.Append(2, 1, TERM, entry(first - 1).position(), entries(first, last), commit);
    peer.send(1, new MessageCodec(GROUP).encode(append));
    settle();
  }

  /// Sends the state after entry `index`, without a wait for its installation.
  private void stream(StreamId id, long index) {
    var mark = new SnapshotMark(entry(index).position(), VOTERS);
    var machine = new ListMachine(peerEnv, VOTERS);
    machine.apply(entries(1, index), mark, () -> {});
    var source = machine.snapshot(0, false);
    var content = Bytes.EMPTY;
    for (var part = source.next(); part != null; part = source.next()) {
      content = content.plus(part.content());
    }
    var sender = senders.getOrDefault(id, peer);
    sender.send(1, new StreamFrame.Chunk(id, 0, content).encode(GROUP));
    settle();
    sender.send(1, new StreamFrame.End(id, 1, mark).encode(GROUP));
  }

  /// Returns the last report about the stream.
  private State offer(StreamId id, long index) {
    stream(id, index);
    settle();
    return outcome(id);
  }

  private State outcome(StreamId id) {
    return received.stream()
        .filter(frame -> frame instanceof StreamFrame.Progress && frame.stream().equals(id))
        .map(frame -> ((StreamFrame.Progress) frame).state())
        .toList()
        .getLast();
  }

  /// Damages the state, and returns the stream that the member requests for its repair.
  private StreamId damage() {
    member.machine().commands().set(0, "damaged");
    assertThat(member.replica().renewState()).isTrue();
    settle();
    return lastRequest();
  }

  private StreamId lastRequest() {
    return received.stream()
        .filter(StreamFrame.Request.class::isInstance)
        .toList()
        .getLast()
        .stream();
  }

  /// The state has exactly the commands up to `index`, and the log continues it, also after a
  /// crash.
  private void assertContinuesFrom(long index) {
    for (long last = index; last < index + 2; last++) {
      assertThat(member.machine().commands())
          .isEqualTo(LongStream.rangeClosed(2, last).mapToObj(each -> "c" + each).toList());
      append(last + 1, last + 1, last + 1);
      cluster.simulation.powerCut(TestCluster.name(1));
      member = cluster.start(1);
      settle();
      append(last + 2, last + 1, last + 1);
    }
  }

  @ParameterizedTest
  @CsvSource({"2, 4", "2, 5", "1, 9"})
  void a_state_that_is_not_newer_or_comes_from_a_deposed_leader_is_discarded(
      long term, long index) {
    assertThat(offer(new StreamId(term, 1), index)).isEqualTo(State.INSTALLED);

    assertThat(member.machine().snapshotsInstalled).isZero();
    assertThat(member.machine().sinksAbandoned).isOne();
    assertContinuesFrom(5);
  }

  @Test
  void a_state_waits_for_the_running_batch_and_replaces_the_waiting_entries() {
    member.machine().stuck = true;
    append(6, 6, 6);
    append(7, 8, 7);
    var id = new StreamId(TERM, 1);

    assertThat(offer(id, 10)).isEqualTo(State.GOING_ON);
    assertThat(member.machine().snapshotsInstalled).isZero();
    member.machine().stuck = false;
    settle();

    assertThat(outcome(id)).isEqualTo(State.INSTALLED);
    append(11, 11, 11);
    assertContinuesFrom(11);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_member_that_closes_during_an_installation_confirms_nothing(boolean requested) {
    var id = requested ? damage() : new StreamId(TERM, 1);
    append(6, requested ? 9 : 6, requested ? 9 : 6);
    stream(id, 9);
    cluster.await("the installation", () -> member.machine().snapshotsInstalled == 1);
    member.host().close();
    settle();

    assertThat(outcome(id)).isEqualTo(State.GOING_ON);
    member = cluster.start(1);
    settle();
    assertContinuesFrom(9);
  }

  @ParameterizedTest
  @CsvSource({"4, FAILED", "5, INSTALLED", "6, INSTALLED", "7, INSTALLED"})
  void a_repair_takes_only_a_state_with_all_applied_entries(long index, State expected) {
    var id = damage();
    append(6, 7, 7);

    assertThat(offer(id, index)).isEqualTo(expected);

    assertThat(member.replica().renewing()).isEqualTo(expected == State.FAILED);
    if (expected == State.INSTALLED) {
      assertContinuesFrom(7);
    }
  }

  @Test
  void a_repair_waits_until_the_entries_of_the_state_are_committed_here() {
    var id = damage();
    append(6, 8, 6);
    assertThat(offer(id, 7)).isEqualTo(State.GOING_ON);

    append(9, 9, 9);

    assertThat(outcome(id)).isEqualTo(State.INSTALLED);
    assertContinuesFrom(9);
  }

  @Test
  void the_state_of_the_leader_ends_a_repair_whose_state_waits() {
    var _ = offer(damage(), 7);

    assertThat(offer(new StreamId(TERM, 1), 9)).isEqualTo(State.INSTALLED);

    assertThat(member.replica().renewing()).isFalse();
    assertThat(member.machine().sinksAbandoned).isOne();
    assertContinuesFrom(9);
  }

  @Test
  void a_repair_refuses_a_state_that_the_running_batch_overtakes() {
    member.machine().stuck = true;
    append(6, 7, 7);
    var repair = damage();

    var _ = offer(repair, 6);
    member.machine().stuck = false;
    settle();

    assertThat(outcome(repair)).isEqualTo(State.FAILED);
    assertThat(offer(lastRequest(), 7)).isEqualTo(State.INSTALLED);
    assertContinuesFrom(7);
  }

  /// A new repair applies entries until its first request, so they may overtake the late state.
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_late_state_for_an_ended_repair_is_refused(boolean damagedAgain) {
    var late = damage();
    var _ = offer(new StreamId(TERM, 1), 9);
    if (damagedAgain) {
      assertThat(member.replica().renewState()).isTrue();
    }

    var _ = offer(late, 10);
    append(10, 11, 9);
    append(12, 11, 11);

    assertThat(outcome(late)).isEqualTo(State.FAILED);
    if (damagedAgain) {
      assertThat(offer(lastRequest(), 10)).isEqualTo(State.INSTALLED);
    }
    assertContinuesFrom(11);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void only_an_intact_state_is_sent_to_a_peer(boolean damaged) {
    if (damaged) {
      var _ = damage();
    }

    peer.send(1, new StreamFrame.Request(StreamId.requested(1), 5).encode(GROUP));
    settle();

    assertThat(member.machine().snapshotsTaken).isEqualTo(damaged ? 0 : 1);
  }

  @ParameterizedTest
  @ValueSource(longs = {6, 7})
  void a_state_replaces_the_rest_of_a_batch_that_meets_damage_while_it_waits(long damagedAt) {
    member.machine().stuck = true;
    member.machine().damagedAt = damagedAt;
    append(6, 8, 8);
    var id = new StreamId(TERM, 1);
    assertThat(offer(id, 10)).isEqualTo(State.GOING_ON);

    member.machine().stuck = false;
    settle();

    assertThat(outcome(id)).isEqualTo(State.INSTALLED);
    append(11, 11, 11);
    assertContinuesFrom(11);
  }

  @Test
  void a_state_that_becomes_complete_during_a_repair_is_discarded_and_can_be_sent_again() {
    var repair = damage();
    assertThat(offer(repair, 7)).isEqualTo(State.GOING_ON);
    var late = new StreamId(TERM, 1);
    stream(late, 12);
    member.machine().slowInstall = true;
    member.env().stallBackground(Duration.ofMillis(150));
    settle();

    append(6, 7, 7);

    assertThat(outcome(repair)).isEqualTo(State.INSTALLED);
    assertThat(outcome(late)).isEqualTo(State.GOING_ON);
    assertThat(member.machine().sinksAbandoned).isOne();
    assertContinuesFrom(7);
    assertThat(offer(new StreamId(TERM, 2), 12)).isEqualTo(State.INSTALLED);
    assertContinuesFrom(12);
  }

  @Test
  void the_entries_of_an_interrupted_batch_do_not_take_the_applied_index_back() {
    var machine = new ListMachine(peerEnv, VOTERS);
    var applied = new ArrayList<Entry>();
    var applier = new EntryApplier(machine, 0, (batch, _, _) -> applied.addAll(batch));
    machine.slow = true;
    machine.damagedAt = 3;
    applier.add(entries(1, 4));

    applier.pause(() -> applier.resume(new SnapshotMark(entry(10).position(), VOTERS)));
    settle();

    assertThat(applier.reported()).isEqualTo(10);
    assertThat(applied).isEmpty();
  }
}
