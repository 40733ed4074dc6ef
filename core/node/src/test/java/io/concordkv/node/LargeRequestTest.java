package io.concordkv.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.Result;
import io.concordkv.mvcc.Span;
import io.concordkv.node.api.NodeConfig;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Requests of the largest size that a node can be told to take, among members that have other
/// limits of their own.
final class LargeRequestTest {
  private static final int LARGEST = NodeConfig.MAX_REQUEST_BYTES;
  private static final NodeConfig LARGE = NodeConfig.builder().acceptRequests(LARGEST, 128).build();

  private final TestNodes nodes = TestNodes.found(3, NodeConfig.DEFAULT);

  private void put(TestNodes.One at, int bytes) {
    var put =
        new Operation.Put(Bytes.of("key"), Bytes.wrap(new byte[bytes]), 0, false, false, false);
    nodes.<Result>ask(reply -> at.node().defaultShard().write(put, reply));
  }

  private int length(TestNodes.One at) {
    var query = RangeQuery.of(Span.of(Bytes.of("key")));
    var read =
        nodes.<Result.Ranged>ask(reply -> at.node().defaultShard().range(query, true, reply));
    return read.pairs().isEmpty() ? -1 : read.pairs().getFirst().value().length();
  }

  private void restart(String name, NodeConfig config) {
    nodes.stop(name);
    nodes.configs.put(name, config);
    nodes.start(name);
    nodes.settle();
  }

  @Test
  void a_request_above_the_limit_is_refused_where_it_is_made() {
    assertThatThrownBy(() -> put(nodes.leader(), 2 << 20))
        .isInstanceOfSatisfying(
            ConcordException.class,
            refused -> assertThat(refused.code()).isEqualTo(ErrorCode.REQUEST_TOO_LARGE));
  }

  @Tag("long")
  @Test
  void members_with_smaller_limits_store_the_largest_request_and_read_it_again() {
    restart("n0", LARGE);
    put(nodes.one("n0"), LARGEST);
    for (var name : List.of("n0", "n1", "n2")) {
      nodes.until("it is here", () -> length(nodes.one(name)) == LARGEST);
    }
    for (var name : List.of("n0", "n1", "n2")) {
      nodes.kill(name);
    }
    for (var name : List.of("n0", "n1", "n2")) {
      nodes.start(name);
    }
    nodes.leader();
    for (var name : List.of("n0", "n1", "n2")) {
      nodes.until("it is here again", () -> length(nodes.one(name)) == LARGEST);
    }
  }

  @Tag("long")
  @Test
  void a_member_that_joins_gets_the_largest_request() {
    restart("n0", LARGE);
    put(nodes.one("n0"), LARGEST);
    var _ = nodes.add(nodes.leader(), "n3", true);
    var joined = nodes.join("n3", nodes.leader());
    long revision = nodes.leader().node().defaultShard().stateMachine().store().revision();
    nodes.until(
        "it has all",
        () -> joined.node().defaultShard().stateMachine().store().revision() == revision);
    nodes.until(
        "it is whole", () -> !joined.node().defaultShard().stateMachine().store().reloading());
    assertThat(length(joined)).isEqualTo(LARGEST);
  }
}
