package io.concordkv.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.raft.Configuration;
import io.concordkv.raft.Entry;
import io.concordkv.raft.Message;
import io.concordkv.raft.SnapshotMark;
import io.concordkv.replica.wire.StreamFrame;
import io.concordkv.replica.wire.StreamFrame.State;
import io.concordkv.testkit.Gen;
import io.concordkv.testkit.RareCases;
import io.concordkv.testkit.Simulation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Streams from member 1 to member 2 over a link that loses, repeats and reorders frames.
final class SnapshotStreamsProperty {
  private static final Configuration VOTERS = Configuration.of(List.of(1L, 2L, 3L));
  private static final int PATIENCE_TICKS = 2;
  private static final int GIVE_UP_TICKS = 61 * PATIENCE_TICKS;

  private record Sent(Side to, StreamFrame frame) {}

  /// One member. Its state is replaced as soon as a stream is complete.
  private static final class Side implements SnapshotStreams.Owner {
    final long id;
    final ListMachine machine;
    final SendBudget budget = new SendBudget(0, 1);
    final SnapshotStreams streams;
    final List<StreamFrame> sent = new ArrayList<>();
    final List<Boolean> reports = new ArrayList<>();

    Side(Simulation simulation, long id) {
      this.id = id;
      var env = simulation.env(TestCluster.name(id));
      machine = new ListMachine(env, VOTERS);
      streams =
          new SnapshotStreams(env, machine, budget, new SplittableRandom(id), PATIENCE_TICKS, this);
    }

    /// Applies commands. Those of both members are equal up to index 20.
    void grow(int commands) {
      for (int i = 0; i < commands; i++) {
        long index = machine.applied().last().index() + 1;
        var command = Bytes.of("command " + index + (index > 20 ? " of " + id : ""));
        var entry = new Entry(index, 1, Entry.Kind.COMMAND, command);
        machine.apply(List.of(entry), new SnapshotMark(entry.position(), VOTERS), () -> {});
      }
    }

    @Override
    public void send(long to, StreamFrame frame) {
      sent.add(frame);
    }

    @Override
    public boolean mayServe() {
      return true;
    }

    @Override
    public boolean connected(long member) {
      return true;
    }

    @Override
    public void delivered(long follower, boolean delivered) {
      reports.add(delivered);
    }

    @Override
    public void arrived(long from, StreamFrame.End end, SnapshotSink sink) {
      var state = new StateRenewal.Arrived(from, end, sink);
      sink.install(end.mark(), () -> streams.answer(state, State.INSTALLED));
    }
  }

  private static final class Link {
    final Gen gen;
    final Simulation simulation;
    final Side sender;
    final Side receiver;
    final List<Sent> inFlight = new ArrayList<>();

    Link(Gen gen, Simulation simulation) {
      this.gen = gen;
      this.simulation = simulation;
      sender = new Side(simulation, 1);
      receiver = new Side(simulation, 2);
      sender.grow(gen.between(30, 60));
      receiver.grow(gen.below(40));
    }

    void start() {
      sender.streams.start(new Message.InstallSnapshot(1, 2, 1, sender.machine.applied()));
    }

    void tick(int lostPercent, boolean disorder) {
      sender.sent.forEach(frame -> inFlight.add(new Sent(receiver, frame)));
      receiver.sent.forEach(frame -> inFlight.add(new Sent(sender, frame)));
      sender.sent.clear();
      receiver.sent.clear();
      while (!inFlight.isEmpty() && !(disorder && gen.oneIn(10))) {
        int at = disorder ? gen.below(inFlight.size()) : 0;
        var next = disorder && gen.oneIn(8) ? inFlight.get(at) : inFlight.remove(at);
        if (gen.below(100) >= lostPercent) {
          next.to.streams.receive(3 - next.to.id, next.frame);
        }
      }
      simulation.runFor(Duration.ofMillis(disorder && gen.flag() ? 0 : 100));
      sender.streams.tick();
      receiver.streams.tick();
    }

    void run(int ticks, int lostPercent) {
      for (int i = 0; i < ticks; i++) {
        tick(lostPercent, false);
      }
    }

    void assertEnded() {
      assertThat(List.of(sender, receiver)).allMatch(side -> side.streams.idle());
      assertThat(sender.budget.beginStream(2)).as("a free place").isTrue();
      assertThat(sender.budget.beginStream(2)).as("a second place").isFalse();
    }
  }

  private static Link calm() {
    return new Link(new Gen(1), new Simulation(1).withoutFaultSites());
  }

  @Test
  void an_installed_state_is_one_that_the_sender_had() {
    RareCases.check(
        60,
        (gen, cases) -> {
          var link = new Link(gen, new Simulation(gen.seed()));
          var sender = link.sender;
          var received = link.receiver.machine;
          var before = received.applied();
          var own = List.copyOf(received.commands());
          int lostPercent = gen.oneOf(0, 10, 30);
          for (int step = 0; step < 150; step++) {
            switch (gen.weighted(50, 3, 2, 1, 1)) {
              case 0 -> link.tick(lostPercent, true);
              case 1 -> link.start();
              case 2 -> sender.grow(3);
              case 3 -> link.receiver.streams.ask(1, 0);
              default -> sender.streams.stopSending();
            }
            var expected =
                sender
                    .machine
                    .commands()
                    .subList(
                        0,
                        (int)
                            Math.min(
                                received.applied().last().index(),
                                sender.machine.commands().size()));
            assertThat(
                    received.commands().equals(expected)
                        || (received.applied().equals(before) && received.commands().equals(own)))
                .as("%s", received.commands())
                .isTrue();
            if (sender.reports.contains(true)) {
              assertThat(received.commands()).isEqualTo(expected);
            }
          }
          link.run(2 * GIVE_UP_TICKS, 0);
          link.assertEnded();
          cases.cover("a delivery", sender.reports.contains(true));
          cases.cover("a failure", sender.reports.contains(false));
          cases.cover("a kept part", received.partsKept > 0);
          cases.cover(
              "an abandoned stream", link.simulation.marks().contains("fault/snapshot/given-up"));
        });
  }

  @Test
  void both_ends_give_up_a_silent_stream_and_the_next_one_starts_anew() {
    var link = calm();
    link.start();
    link.run(4, 0);
    assertThat(link.receiver.streams.receiving()).isTrue();

    link.run(GIVE_UP_TICKS / 2, 100);
    link.start();
    assertThat(link.sender.machine.snapshotsTaken).isOne();
    link.run(GIVE_UP_TICKS / 2, 100);

    assertThat(link.sender.reports).containsExactly(false);
    assertThat(link.receiver.machine.sinksAbandoned).isOne();
    link.start();
    link.run(50, 0);
    assertThat(link.sender.reports).containsExactly(false, true);
    assertThat(link.receiver.machine.commands()).isEqualTo(link.sender.machine.commands());
    link.assertEnded();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_requested_stream_outlasts_the_leadership_but_yields_to_a_stream_of_raft(boolean yields) {
    var link = calm();
    link.receiver.streams.ask(1, 0);
    link.run(4, 0);
    var requested = List.copyOf(link.sender.machine.commands());
    link.sender.grow(5);

    link.sender.streams.stopSending();
    if (yields) {
      link.start();
    }
    link.run(50, 0);

    assertThat(link.receiver.machine.commands())
        .isEqualTo(yields ? link.sender.machine.commands() : requested);
    assertThat(link.sender.reports).isEqualTo(yields ? List.of(true) : List.of());
    link.assertEnded();
  }

  @Test
  void a_stream_waits_for_a_place_and_frees_none_if_it_never_got_one() {
    var link = calm();
    assertThat(link.sender.budget.beginStream(2)).isTrue();
    link.start();
    link.sender.streams.stopSending();
    link.start();
    link.run(10, 0);
    assertThat(link.sender.machine.partsRead).isZero();

    link.sender.budget.endStream(2);
    link.run(50, 0);

    assertThat(link.sender.reports).containsExactly(true);
    link.assertEnded();
  }
}
