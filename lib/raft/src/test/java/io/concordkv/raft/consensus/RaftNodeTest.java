package io.concordkv.raft.consensus;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.raft.Configuration;
import io.concordkv.raft.Entry;
import io.concordkv.raft.HardState;
import io.concordkv.raft.LogPosition;
import io.concordkv.raft.Message;
import io.concordkv.raft.RaftConfig;
import io.concordkv.raft.SnapshotMark;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Messages that member 1 of three must refuse or ignore.
final class RaftNodeTest {
  private static final int MAX_WAITING_READS = 1 << 16;

  private final List<Message> sent = new ArrayList<>();

  private static RaftNode node(RaftConfig config) {
    var start = new SnapshotMark(LogPosition.START, Configuration.of(List.of(1L, 2L, 3L)));
    return new RaftNode(config, new SplittableRandom(1), start, List.of(), HardState.START, 0);
  }

  /// Stores and sends the output of a step, but applies no entry.
  private void step(RaftNode node, Message message) {
    node.step(message);
    while (node.hasReady()) {
      var ready = node.ready();
      sent.addAll(ready.messages());
      sent.addAll(ready.messagesAfterPersist());
      node.persisted(ready);
    }
  }

  /// The leader of term 2, whose first entry is committed.
  private RaftNode leader() {
    var node = node(RaftConfig.of(1));
    step(node, new Message.Heartbeat(2, 1, 1, 0, 0));
    step(node, new Message.TimeoutNow(2, 1, 1));
    step(node, new Message.VoteReply(2, 1, 2, true, false, LogPosition.START));
    step(node, new Message.AppendReply(2, 1, 2, 1, true, LogPosition.START, false));
    assertThat(node.status().hardState()).isEqualTo(new HardState(2, 1, 1));
    sent.clear();
    return node;
  }

  private List<Message.ReadIndexReply> readReplies() {
    return sent.stream()
        .filter(Message.ReadIndexReply.class::isInstance)
        .map(Message.ReadIndexReply.class::cast)
        .toList();
  }

  @Test
  void a_leader_with_too_many_reads_refuses_the_next_one_and_confirms_the_others() {
    var node = leader();
    for (long token = 0; token < MAX_WAITING_READS; token++) {
      node.step(new Message.ReadIndex(3, 1, 0, token));
    }

    step(node, new Message.ReadIndex(3, 1, 0, -1));
    assertThat(readReplies()).containsExactly(new Message.ReadIndexReply(1, 3, 2, -1, 0));

    long context =
        sent.stream()
            .mapToLong(each -> each instanceof Message.Heartbeat beat ? beat.context() : 0)
            .max()
            .orElseThrow();
    sent.clear();
    step(node, new Message.HeartbeatReply(2, 1, 2, context, 0, 0));
    assertThat(readReplies())
        .hasSize(MAX_WAITING_READS)
        .allMatch(reply -> reply.index() == 1 && reply.token() >= 0);
  }

  @ParameterizedTest
  @CsvSource({"2, 3", "1, 1"})
  void a_message_for_another_member_or_from_itself_changes_nothing(long from, long to) {
    var node = leader();

    step(node, new Message.Heartbeat(from, to, 9, 0, 0));

    assertThat(node.status().hardState().term()).isEqualTo(2);
    assertThat(sent).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void only_a_leader_appends_a_forwarded_proposal(boolean leads) {
    var node = leads ? leader() : node(RaftConfig.of(1));

    step(node, new Message.Propose(2, 1, List.of(Bytes.of("a"))));

    assertThat(node.entry(2))
        .isEqualTo(leads ? new Entry(2, 2, Entry.Kind.COMMAND, Bytes.of("a")) : null);
    assertThat(node.lastIndex()).isEqualTo(leads ? 2 : 0);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_suspect_member_neither_quiesces_nor_takes_over(boolean suspect) {
    var node = node(RaftConfig.of(1).withSuspect(suspect));
    step(node, new Message.Heartbeat(2, 1, 1, 0, 0));
    assertThat(node.follows(2, 1, 0)).isEqualTo(!suspect);

    step(node, new Message.TimeoutNow(2, 1, 1));

    assertThat(node.status().hardState().term()).isEqualTo(suspect ? 1 : 2);
  }

  @Test
  void a_full_follower_acknowledges_no_entry_until_it_has_applied_or_needs_more() {
    var node =
        node(new RaftConfig(1, 10, 1, 100, 8, 100, 100, 100, 1, 0, true, true, false, 10, 0, 0));
    var acknowledged = new ArrayList<Long>();
    for (int step = 0; step < 5; step++) {
      if (step == 2) {
        node.applied(1);
      } else if (step == 4) {
        node.needs(3);
      }
      var previous = node.status().last();
      var entry = new Entry(previous.index() + 1, 1, Entry.Kind.COMMAND, Bytes.of("a"));
      sent.clear();
      step(node, new Message.Append(2, 1, 1, previous, List.of(entry), entry.index()));
      acknowledged.add(sent.isEmpty() ? 0 : ((Message.AppendReply) sent.getLast()).index());
    }

    assertThat(acknowledged).containsExactly(1L, 0L, 2L, 0L, 3L);
    assertThat(node.lastIndex()).isEqualTo(3);
  }
}
