package io.concordkv.sim.net;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.node.command.MemberType;
import io.concordkv.node.members.MemberCalls;
import io.concordkv.node.members.MemberCalls.Outcome;
import io.concordkv.node.protocol.FrameKind;
import io.concordkv.node.table.Member;
import io.concordkv.testkit.SimEnv;
import io.concordkv.testkit.Simulation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/// Member 1 calls member 2, whose server responds when the test tells it to.
@SuppressWarnings("NullAway.Init") // each test starts its own network
final class MemberCallsTest {
  private static final Outcome DECLINED = new Outcome.Declined();
  private static final Outcome LOST = new Outcome.Lost();
  private static final NetworkFault DEAF =
      new NetworkFault.Deaf(LinkSet.ALL, List.of(FrameKind.CALL.number()));

  private Simulation simulation;
  private SimNetwork network;
  private MemberCalls caller;
  private MemberCalls server;
  private String peerScheme = "http";
  private String clientScheme = "http";
  private boolean trusted = true;
  private final List<String> ran = new ArrayList<>();
  private final Map<String, Consumer<Bytes>> running = new HashMap<>();
  private final Map<String, Outcome> outcomes = new HashMap<>();

  private void start(long seed) {
    simulation = new Simulation(seed).withoutFaultSites();
    network = new SimNetwork(simulation, (_, _, _) -> {});
    caller = open(1);
    server = open(2);
    pass(1);
  }

  private MemberCalls open(long id) {
    simulation.kill("n" + id);
    var env = simulation.env("n" + id);
    var transport = network.attach(env, id);
    var calls = new MemberCalls(env, transport, () -> List.of(member(1), member(2)), _ -> trusted);
    transport.onFrame(calls::receive);
    calls.serve((request, respond) -> {
      ran.add(request.toUtf8());
      running.put(request.toUtf8(), respond);
      return () -> running.remove(request.toUtf8());
    });
    env.loop().post(() -> sweep(env, calls));
    return calls;
  }

  private Member member(long id) {
    var peers = List.of(peerScheme + "://peer");
    return new Member(id, "n", peers, List.of(clientScheme + "://client"), MemberType.VOTER, id);
  }

  private static void sweep(SimEnv env, MemberCalls calls) {
    calls.sweep();
    env.loop().after(Duration.ofMillis(100), () -> sweep(env, calls));
  }

  private void pass(double seconds) {
    simulation.runFor(Duration.ofMillis((long) (1000 * seconds)));
  }

  private Runnable call(String name, int responseBytes) {
    var cancel =
        caller.call(
            2,
            Bytes.of(name),
            responseBytes,
            outcome -> assertThat(outcomes.put(name, outcome)).isNull());
    pass(0.01);
    return cancel;
  }

  private Runnable call(String name) {
    return call(name, 0);
  }

  private void respond(String name) {
    Objects.requireNonNull(running.remove(name)).accept(Bytes.of(name));
    pass(0.01);
  }

  private static Outcome response(String name) {
    return new Outcome.Response(Bytes.of(name));
  }

  @Test
  void a_call_may_take_minutes() {
    start(1);
    call("a");
    pass(120);
    respond("a");
    assertThat(outcomes).containsEntry("a", response("a"));
  }

  @Test
  void a_lost_request_is_noticed_after_a_second() {
    start(1);
    network.add(DEAF);
    call("a");
    network.heal();
    pass(1.2);
    assertThat(outcomes).containsEntry("a", LOST);
  }

  @Test
  void a_lost_connection_ends_the_call_at_once_and_later_ones_are_not_sent() {
    start(1);
    call("a");
    network.add(new NetworkFault.Cut(LinkSet.ALL));
    pass(0.2);
    call("b");
    assertThat(outcomes).isEqualTo(Map.of("a", LOST, "b", DECLINED));
  }

  @Test
  void silence_ends_the_call_on_both_sides() {
    start(1);
    call("a");
    network.add(DEAF);
    pass(12);
    assertThat(outcomes).isEmpty();
    pass(2);
    assertThat(outcomes).containsEntry("a", LOST);
    assertThat(running).isEmpty();
  }

  @Test
  void a_cancellation_reaches_the_server() {
    start(1);
    call("a").run();
    pass(0.01);
    assertThat(running).isEmpty();
    pass(20);
    assertThat(outcomes).isEmpty();
  }

  @Test
  void a_response_for_an_earlier_process_matches_no_call() {
    start(1);
    call("a");
    caller = open(1);
    pass(0.2);
    call("b");
    respond("a");
    assertThat(outcomes).isEmpty();
  }

  @Test
  void a_stopping_member_finishes_its_calls_and_gets_no_more() {
    start(1);
    call("a");
    var drained = new ArrayList<Boolean>();
    server.drain(() -> drained.add(true));
    call("racing");
    assertThat(drained).isEmpty();
    respond("a");
    assertThat(drained).hasSize(1);
    assertThat(outcomes).isEqualTo(Map.of("a", response("a"), "racing", DECLINED));
  }

  @Test
  void a_stopping_member_warns_idle_callers() {
    start(1);
    server.drain(() -> {});
    pass(0.01);
    network.add(DEAF);
    call("a");
    assertThat(outcomes).containsEntry("a", DECLINED);
  }

  @Test
  void an_unknown_member_is_not_served() {
    trusted = false;
    start(1);
    call("a");
    assertThat(outcomes).containsEntry("a", DECLINED);
    assertThat(ran).isEmpty();
  }

  @Test
  void open_calls_are_limited_by_their_bytes() {
    start(1);
    call("a", 3 << 20);
    call("b", 3 << 20);
    respond("a");
    call("c", 3 << 20);
    assertThat(outcomes).containsEntry("b", DECLINED);
    assertThat(ran).containsExactly("a", "c");
  }

  @ParameterizedTest
  @CsvSource({"http, http, 1", "https, https, 1", "https, http, 1", "http, https, 0"})
  void calls_never_lose_their_encryption(String peers, String clients, int runs) {

    peerScheme = peers;
    clientScheme = clients;
    start(1);
    call("a");
    assertThat(ran).hasSize(runs);
  }

  static LongStream seeds() {
    return LongStream.rangeClosed(1, 20);
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void under_faults_each_call_ends_with_a_true_outcome_and_runs_at_most_once(long seed) {
    start(seed);
    var random = simulation.random("test");
    var weather = new NetworkQuality(100, 100, 20, 100, 5000, 100, 2_000_000, true);
    int calls = 500;
    for (int i = 0; i < calls; i++) {
      call("call " + i);
      switch (random.nextInt(60)) {
        case 0 -> network.add(new NetworkFault.Foul(LinkSet.ALL, weather));
        case 1 -> network.reset(LinkSet.ALL);
        case 2 -> network.add(new NetworkFault.Cut(LinkSet.link(2, 1)));
        case 3, 4, 5 -> network.heal();
        case 6 -> {
          running.clear();
          server = open(2);
        }
        case 7 -> pass(random.nextInt(15));
        default -> running.keySet().stream().sorted().findFirst().ifPresent(this::respond);
      }
    }
    network.heal();
    pass(15);
    running.keySet().stream().sorted().toList().forEach(this::respond);
    pass(15);

    assertThat(ran).doesNotHaveDuplicates();
    assertThat(outcomes).hasSize(calls);
    outcomes.forEach((name, outcome) -> {
      if (outcome.equals(DECLINED)) {
        assertThat(ran).doesNotContain(name);
      } else {
        assertThat(outcome).isIn(LOST, response(name));
      }
    });
    assertThat(outcomes.values()).contains(LOST).hasAtLeastOneElementOfType(Outcome.Response.class);
  }
}
