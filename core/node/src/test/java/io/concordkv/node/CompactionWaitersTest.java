package io.concordkv.node;

import static io.concordkv.base.ErrorCode.TIMEOUT;
import static io.concordkv.base.ErrorCode.TOO_MANY_REQUESTS;
import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.ConcordException;
import io.concordkv.mvcc.Result;
import io.concordkv.node.api.Answer;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.api.Reply;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Physical compactions: the time of their responses, and their failure without a leader.
final class CompactionWaitersTest {
  private static final int WRITES = 3000;
  private static final long FIRST_COMPACTION = WRITES - 100;

  private static final int MAX_PENDING = 8;

  private final TestNodes nodes = TestNodes.found(3, config());
  private final TestNodes.One asked = nodes.follower();
  private final List<Answer<Result>> done = new ArrayList<>();
  private final List<ConcordException> failed = new ArrayList<>();

  private static NodeConfig config() {
    return NodeConfig.builder().maxPending(MAX_PENDING).build();
  }

  private void compact() {
    var leader = nodes.leader();
    for (int i = 0; i < WRITES; i++) {
      nodes.put(leader, "key");
    }
    nodes.until(
        "all is here",
        () ->
            asked.node().defaultShard().stateMachine().store().revision()
                == leader.node().defaultShard().stateMachine().store().revision());
    asked.node().defaultShard().compact(FIRST_COMPACTION, true, Reply.from(done::add, failed::add));
    nodes.until(
        "it begins", () -> asked.node().defaultShard().stateMachine().store().purgeStep() != null);
  }

  @Test
  void a_physical_compaction_is_answered_after_all_deletions() {
    compact();
    assertThat(done).isEmpty();
    nodes.until("the answer", () -> !done.isEmpty());
    assertThat(asked.node().defaultShard().stateMachine().store().purgeStep()).isNull();
    assertThat(failed).isEmpty();
  }

  @Test
  void without_a_leader_a_compaction_fails_at_its_deadline() {
    compact();
    List.of("n0", "n1", "n2").stream()
        .filter(name -> !name.equals(nodes.name(asked)))
        .forEach(nodes::kill);
    nodes.until("the answer", () -> !failed.isEmpty());
    assertThat(failed.getFirst().code()).isEqualTo(TIMEOUT);
    assertThat(done).isEmpty();
    assertThat(asked.node().defaultShard().stateMachine().store().purgeStep()).isNotNull();
  }

  @Test
  void a_refused_compaction_compacts_nothing() {
    compact();
    long last = FIRST_COMPACTION + MAX_PENDING;
    for (long revision = FIRST_COMPACTION + 1; revision <= last; revision++) {
      asked.node().defaultShard().compact(revision, true, Reply.from(done::add, failed::add));
    }
    nodes.until("all are answered", () -> done.size() + failed.size() == MAX_PENDING + 1);
    assertThat(failed).extracting(ConcordException::code).containsExactly(TOO_MANY_REQUESTS);
    assertThat(asked.node().defaultShard().stateMachine().store().compactRevision())
        .isEqualTo(last - 1);
  }
}
