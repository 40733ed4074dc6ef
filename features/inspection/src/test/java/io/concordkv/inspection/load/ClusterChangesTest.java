package io.concordkv.inspection.load;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.node.command.Alarm;
import io.concordkv.node.command.MemberType;
import io.concordkv.proto.v1.ClusterEvent;
import io.concordkv.proto.v1.EventsRequest;
import io.concordkv.proto.v1.EventsResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/// Events from the views of a member, and their merge over members.
final class ClusterChangesTest {
  private static ClusterChanges.View view(Set<Long> connected, ShardFacts shard) {
    return new ClusterChanges.View(
        Map.of(1L, "a", 2L, "b"), connected, Set.of(), Map.of(7L, shard));
  }

  @Test
  void each_change_and_its_end_have_one_event() {
    var two = Map.of(1L, MemberType.VOTER, 2L, MemberType.VOTER);
    var one = Map.of(1L, MemberType.VOTER);
    var full = List.of(new Alarm(1, Alarm.NO_SPACE));
    var well = new ShardFacts("k", false, 2, 3, 0, two, List.of(), List.of());
    var ill = new ShardFacts("k", false, 0, 3, 0, two, full, List.of("bad block"));
    var healed = new ShardFacts("k", false, 1, 4, 9, one, List.of(), List.of());
    var messages = new ArrayList<String>();
    var changes = new ClusterChanges(1, event -> messages.add(event.getMessage()));
    List.of(
            view(Set.of(), well),
            view(Set.of(2L), well),
            view(Set.of(), ill),
            view(Set.of(), ill),
            view(Set.of(2L), healed))
        .forEach(changes::see);
    assertThat(messages)
        .containsExactly(
            "Member a has started.",
            "The connection to b is lost.",
            "The alarm NOSPACE of keyspace k on a is raised.",
            "Data of keyspace k on a is damaged: bad block",
            "No leader is known for keyspace k.",
            "b is connected again.",
            "a leads keyspace k in term 4.",
            "The history of keyspace k is compacted to revision 9.",
            "b has left keyspace k.",
            "The alarm NOSPACE of keyspace k on a is disarmed.",
            "The data of keyspace k on a is repaired.");
  }

  private static ShardFacts led(long leader, long term, long... members) {
    var voters = new TreeMap<Long, MemberType>();
    LongStream.of(members).forEach(each -> voters.put(each, MemberType.VOTER));
    return new ShardFacts("k", false, leader, term, 0, voters, List.of(), List.of());
  }

  private static List<String> messages(ClusterChanges.View... views) {
    var messages = new ArrayList<String>();
    List.of(views).forEach(new ClusterChanges(1, event -> messages.add(event.getMessage()))::see);
    return messages.subList(1, messages.size());
  }

  private static ClusterChanges.View named(
      Map<Long, String> names, ShardFacts shard, String... keyspaces) {
    return new ClusterChanges.View(names, Set.of(), Set.of(keyspaces), Map.of(7L, shard));
  }

  @Test
  void a_replacement_has_the_names_of_both_members() {
    assertThat(
            messages(
                named(Map.of(1L, "a", 2L, "b"), led(1, 2, 1, 2)),
                named(Map.of(1L, "a", 3L, ""), led(1, 2, 1, 2)),
                named(Map.of(1L, "a", 3L, "b"), led(1, 2, 1, 2)),
                named(Map.of(1L, "a", 3L, "b"), led(1, 2, 1, 3))))
        .containsExactly(
            "The new member b has started, and replaces the removed member 2.",
            "b has joined keyspace k as a voter.",
            "b (removed) has left keyspace k.");
  }

  @Test
  void a_replayed_log_a_transfer_and_a_copy_in_progress_are_no_events() {
    var names = Map.of(1L, "a", 2L, "b", 3L, "c");
    assertThat(
            messages(
                named(names, led(2, 2, 2), "k"),
                named(names, led(2, 2, 1, 2, 3), "k", "k~restoring-1.3"),
                named(names, led(0, 3, 1, 2, 3), "k", "k~replaced-2"),
                named(names, led(1, 3, 1, 2, 3), "k")))
        .containsExactly(
            "Keyspace k was replaced, and has lost its former contents.",
            "a leads keyspace k in term 3.");
  }

  private static EventsResponse seen(EventsRequest request, long observer, long... times) {
    var ring = new EventRing();
    for (long millis : times) {
      ring.add(ClusterEvent.newBuilder().setObserver(observer).setTimeMillis(millis).build());
    }
    return ring.read(request);
  }

  @Test
  void an_event_of_several_members_appears_once_and_a_repeated_one_twice() {
    var all = EventsRequest.getDefaultInstance();
    var parts = List.of(seen(all, 1, 1000, 4000), seen(all, 2, 2000, 5000));
    assertThat(EventRing.ofCluster(all, parts).getEventsList())
        .extracting(ClusterEvent::getTimeMillis)
        .containsExactly(4000L, 1000L);
    var later = EventsRequest.newBuilder().setAfterMillis(1000).build();
    assertThat(
            EventRing.ofCluster(later, List.of(seen(later, 1, 1000), seen(later, 2, 2000)))
                .getEventsList())
        .isEmpty();
  }
}
