package io.concordkv.node.join;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.node.Node;
import io.concordkv.node.TestNodes;
import io.concordkv.node.api.Reply;
import io.concordkv.node.command.MemberType;
import io.concordkv.node.join.ClusterFounding.Outcome;
import io.concordkv.node.join.JoiningMachines.Machine;
import io.concordkv.node.members.MemberIdentity;
import io.concordkv.node.table.Member;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("heavy")
final class JoinTest {
  private static final Duration WHILE = Duration.ofSeconds(12);

  private final JoiningMachines world = new JoiningMachines(1, 3);

  private Machine at(int index) {
    return world.all.get(index);
  }

  private Node node(int index) {
    return requireNonNull(at(index).node);
  }

  private List<Member> members() {
    return node(0).defaultShard().stateMachine().members();
  }

  private void found() {
    world.all.forEach(Machine::start);
    assertThat(world.init()).isInstanceOf(Outcome.Sent.class);
    world.run(WHILE);
  }

  @Test
  void silence_founds_no_cluster_and_neither_does_a_part_of_the_members() {
    at(0).start();
    at(1).start();
    world.run(WHILE);
    assertThat(requireNonNull(at(0).empty).reason()).contains("concord cluster init");
    var outcome =
        ClusterFounding.attempt(
            List.of(at(0).url), 0, (url, request) -> world.call(null, url, request));
    assertThat(outcome).isEqualTo(new Outcome.Incomplete("no response from " + at(2).url));
    world.run(WHILE);
    assertThat(world.all).allMatch(each -> each.node == null);
  }

  @Test
  void a_name_for_several_members_needs_their_number() {
    var own = List.of("http://all:2380");
    var empty =
        IntStream.of(1, 2)
            .mapToObj(i -> new JoinCandidate(i, "n" + i, List.of("http://n" + i + ":2380"), own))
            .map(each -> new EmptyMember(each, List.of()))
            .toList();
    var outcomes = new ArrayList<Class<?>>();
    for (int expected : new int[] {0, 3, 1, 2}) {
      assertThat(empty).allMatch(each -> each.bootstrap() == null);
      outcomes.add(
          ClusterFounding.attempt(
                  own,
                  expected,
                  (_, request) -> empty.stream().map(each -> each.answer(request)).toList())
              .getClass());
    }
    assertThat(outcomes)
        .containsExactly(
            Outcome.Invalid.class,
            Outcome.Incomplete.class,
            Outcome.Incomplete.class,
            Outcome.Sent.class);
  }

  @Test
  void a_survey_that_spans_another_founding_founds_nothing() {
    world.all.forEach(Machine::start);
    var outcome =
        ClusterFounding.attempt(
            world.joinUrls,
            0,
            (url, request) -> {
              if (url.equals(at(2).url) && at(0).member == 0) {
                // The first two serve without n1, and one of them loses its disk.
                var _ =
                    ClusterFounding.attempt(
                        world.joinUrls,
                        0,
                        (to, other) -> {
                          at(1).cut = other instanceof JoinMessage.Found;
                          return world.call(null, to, other);
                        });
                world.run(WHILE);
                at(1).cut = false;
                at(2).wipe();
                at(2).start();
              }
              return world.call(null, url, request);
            });
    assertThat(outcome).isInstanceOf(Outcome.Incomplete.class);
    assertThat(world.acknowledged).hasSize(1);
  }

  @Test
  void two_lost_disks_beside_a_stopped_member_found_no_empty_cluster() {
    found();
    at(0).kill();
    List.of(at(1), at(2))
        .forEach(each -> {
          each.wipe();
          each.start();
        });
    assertThat(world.init()).isInstanceOf(Outcome.Incomplete.class);
    at(0).start();
    world.run(WHILE);
    assertThat(world.init()).matches(it -> it instanceof Outcome.Exists(var serves, _) && !serves);
    assertThat(requireNonNull(at(1).empty).reason())
        .contains("no leader")
        .containsOnlyOnce("#lost-quorum");

    // The two have met the cluster, which may have further members.
    at(0).wipe();
    at(0).start();
    assertThat(world.init()).isInstanceOf(Outcome.Exists.class);
    assertThat(world.all).allMatch(each -> each.node == null);
  }

  @Test
  void a_member_that_has_met_a_cluster_names_the_runbook_when_that_falls_silent() {
    found();
    at(1).wipe();
    at(1).start();
    var waiting = requireNonNull(at(1).empty);
    waiting.receive(
        new JoinMessage.Pending("the cluster is replacing this member", List.of(at(0).url)));
    List.of(at(0), at(2)).forEach(Machine::kill);
    world.run(WHILE);
    assertThat(waiting.reason()).containsOnlyOnce("docs/operate/recovery.md#lost-quorum");
  }

  @Test
  void an_empty_member_replaces_itself_and_a_new_one_becomes_a_voter() {
    found();
    long lost = at(1).member;
    at(1).wipe();
    at(1).start();
    world.add("n3").start();
    world.add("n4").start();
    world.run(WHILE.multipliedBy(3));
    assertThat(members())
        .noneMatch(each -> each.id() == lost || each.learner())
        .extracting(Member::name)
        .containsExactlyInAnyOrder("n0", "n1", "n2", "n3", "n4");
  }

  @Test
  void a_second_machine_with_the_name_of_a_running_member_is_rejected() {
    found();
    var before = members();
    for (int i = 0; i < 3; i++) {
      var twin = world.add("n" + i);
      twin.start();
      world.run(Duration.ofSeconds(2));
      assertThat(twin.rejection).contains(at(i).url, "--name");
    }
    assertThat(members()).isEqualTo(before);
  }

  /// Asks all members, but never starts.
  private List<JoinMessage> ask(JoinCandidate candidate) {
    world.run(Duration.ofSeconds(7));
    return world.joinUrls.stream()
        .flatMap(url -> world.call(null, url, new JoinMessage.Admit(candidate)).stream())
        .toList();
  }

  @Test
  void a_successor_that_has_not_started_holds_its_name_until_it_is_replaced() {
    found();
    at(2).wipe();
    var silent = new JoinCandidate(1, "n2", List.of(at(2).url), List.of());
    var _ = ask(silent);
    assertThat(ask(silent)).allMatch(JoinMessage.Admitted.class::isInstance);
    var twin = new JoinCandidate(2, "n2", List.of("http://twin:2380"), List.of());
    assertThat(ask(twin).toString()).contains("has yet to start");

    at(2).start();
    world.run(WHILE);
    assertThat(members()).anyMatch(each -> each.id() == at(2).member).hasSize(3);
    assertThat(ask(silent).toString()).contains("removed before it started");
  }

  @Test
  void a_member_with_data_announces_its_new_address() {
    found();
    at(2).move();
    at(2).start();
    world.run(WHILE);
    assertThat(members()).anyMatch(each -> each.peerUrls().equals(List.of(at(2).url)));
  }

  @Test
  void members_that_all_move_at_once_find_each_other() {
    found();
    world.add("n3").start();
    world.run(WHILE);
    world.all.forEach(Machine::move);
    world.all.forEach(Machine::start);
    world.run(WHILE);
    assertThat(members())
        .flatExtracting(Member::peerUrls)
        .containsExactlyInAnyOrderElementsOf(world.all.stream().map(each -> each.url).toList());
  }

  @Test
  void a_reported_url_follows_the_stored_ones_and_never_turns_off_tls() {
    var stored = List.of(member(1, "https://a:1"), member(2, "http://b:1"));
    var reported =
        List.of(
            member(1, "http://c:1", "https://d:1"),
            member(2, "http://e:1", "https://b:1"),
            member(3, "http://f:1", "https://g:1"));
    assertThat(ReturningMember.dialable(stored, reported, List.of("https://own:1")).values())
        .containsExactly(
            List.of("https://a:1", "https://d:1"),
            List.of("http://b:1", "http://e:1"),
            List.of("https://g:1"));
  }

  private static Member member(long id, String... urls) {
    return Member.unstarted(id, List.of(urls), MemberType.VOTER);
  }

  @Test
  void a_copy_of_a_running_member_is_rejected_before_it_opens() {
    found();
    world.add("n3").start();
    world.run(WHILE);
    for (var original : world.all) {
      var copy = original.copy();
      copy.start();
      assertThat(copy.rejection).contains("which runs at " + original.url);
    }
  }

  @Test
  void a_copy_that_has_opened_is_rejected_by_its_original_and_never_the_reverse() {
    found();
    world.add("n3").start();
    world.run(WHILE);
    var identity = MemberIdentity.read(node(3).env().files());
    var copy = new ReturningMember(identity, List.of("http://copy:2380"), world.joinUrls);
    Runnable round =
        () ->
            copy.targets()
                .forEach(url -> world.call(null, url, copy.request(true)).forEach(copy::receive));
    round.run();
    assertThatThrownBy(round::run).hasMessageContaining("which runs at " + at(3).url);

    var original = new JoinMessage.Locate(at(3).cluster, at(3).member, List.of(at(3).url), true);
    assertThat(JoiningMachines.admissionAt(node(3), "http://copy:2380").answer(original))
        .isInstanceOf(JoinMessage.Located.class);
  }

  private void remove(Machine machine) {
    node(0).defaultShard().membership().remove(machine.member, Reply.ofCluster(_ -> {}, _ -> {}));
    world.run(WHILE);
  }

  @Test
  void a_removed_member_that_knows_no_current_address_rejoins() {
    found();
    world.rejoins = true;
    at(2).kill();
    long old = at(2).member;
    remove(at(2));
    var stranger = new JoinMessage.Locate(at(0).cluster + 1, old, List.of(at(2).url), false);
    assertThat(world.call(null, at(0).url, stranger))
        .allMatch(JoinMessage.Pending.class::isInstance);
    List.of(at(0), at(1)).forEach(Machine::move);
    List.of(at(0), at(1)).forEach(Machine::start);
    world.run(WHILE);
    at(2).start();
    world.run(WHILE);
    assertThat(members()).hasSize(3).noneMatch(each -> each.id() == old || each.learner());
  }

  @Test
  void a_member_that_has_stored_its_removal_moves_its_data_aside_without_the_cluster() {
    found();
    world.rejoins = true;
    var removed = MemberIdentity.read(node(2).env().files());
    remove(at(2));
    assertThat(at(2).idles).isTrue();
    // A member seldom gets the entry of its own release, so it takes the state of another one.
    node(1).env().loop().post(node(1).defaultShard().stateMachine()::flushAlone);
    world.run(WHILE);
    removed.write(node(1).env().files());
    at(1).kill();
    at(1).cut = true;
    at(1).start();
    assertThat(at(1).empty).isNotNull();
  }

  private List<Long> currentVoters() {
    world.run(Duration.ofSeconds(3));
    var found = new ArrayList<List<Long>>();
    var placement = node(0).placement();
    placement.shards(
        Reply.ofCluster(
            _ -> found.add(requireNonNull(placement.voters().get(Node.GROUP)).current()), _ -> {}));
    assertThat(world.simulation.runUntil(() -> !found.isEmpty(), WHILE)).isTrue();
    return found.getFirst();
  }

  @Test
  void voters_that_cannot_reach_each_other_do_not_permit_a_stop() {
    found();
    assertThat(currentVoters()).hasSize(3);
    at(1).apart = at(2);
    world.run(WHILE);
    assertThat(currentVoters()).containsExactly(at(0).member);
    at(2).kill();
    world.run(WHILE);
    assertThat(currentVoters()).containsExactlyInAnyOrder(at(0).member, at(1).member);
  }

  private String problem(ReplicaCatchUp catchUp) {
    var answers = new ArrayList<String>();
    catchUp.check(answers::add);
    assertThat(world.simulation.runUntil(() -> !answers.isEmpty(), WHILE)).isTrue();
    return answers.getFirst();
  }

  private void create(String name, int... on) {
    var ids = IntStream.of(on).mapToObj(i -> at(i).member).sorted().toList();
    TestNodes.create(node(0), name, ids, Reply.ofCluster(_ -> {}, _ -> {}));
    world.run(Duration.ofSeconds(3));
  }

  @Test
  void a_successor_is_ready_only_when_it_votes_in_all_its_keyspaces() {
    found();
    create("shop", 0, 1, 2);
    at(2).wipe();
    at(2).start();
    while (at(2).node == null) {
      world.round();
    }
    var catchUp = at(2).catchUp();
    for (int i = 0; !problem(catchUp).isEmpty(); i++) {
      assertThat(i).isLessThan(25);
    }
    assertThat(node(2).hosted())
        .hasSize(2)
        .allMatch(each -> each.replica().status().configuration().voters().contains(at(2).member));
  }

  @Test
  void a_dropped_keyspace_does_not_delay_the_readiness() {
    found();
    create("shop", 0, 1, 2);
    at(2).kill();
    at(2).start();
    var catchUp = at(2).catchUp();
    node(0).keyspaces().drop("shop", Reply.ofCluster(_ -> {}, _ -> {}));
    world.run(WHILE);
    assertThat(node(2).hosted()).hasSize(1);
    assertThat(problem(catchUp)).isEmpty();
  }

  @Test
  void a_keyspace_without_a_quorum_delays_the_readiness_only_for_a_while() {
    found();
    create("pair", 0, 1);
    at(1).kill();
    at(0).kill();
    at(0).start();
    var catchUp = at(0).catchUp();
    world.run(WHILE);
    assertThat(problem(catchUp)).endsWith("catching up: pair");
    world.run(WHILE.multipliedBy(2));
    assertThat(problem(catchUp)).isEmpty();
  }
}
