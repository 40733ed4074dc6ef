package io.concordkv.node.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.transport.Frame;
import io.concordkv.transport.Lane;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/// Older members and stored states have these numbers, so none may change.
class ReleasedNumbersTest {
  @Test
  void features_keep_their_levels_and_ascend() {
    assertThat(Stream.of(ClusterFeature.values()).map(each -> each.level() + " " + each))
        .startsWith(
            "1 BASE",
            "2 USERS",
            "3 KEYSPACES",
            "4 LEASE_TIMES",
            "5 TRANSACTIONS",
            "6 SHARDING",
            "7 CLOSED_KEYSPACES");
    assertThat(Stream.of(ClusterFeature.values()).map(ClusterFeature::level))
        .isSorted()
        .doesNotHaveDuplicates();
  }

  @Test
  void frames_keep_their_kinds() {
    var released =
        """
        64 FORWARD, 65 REFUSED, 66 ASK, 67 ANSWER, 68 ASK_HASH, 69 HASH,
        72 FORWARD_IN_TERM, 73 CHECKS_TERMS, 77 CAPACITY, 78 REMOVE_REPLICA, 79 REPLICA_REMOVED,
        80 LOAD, 81 LEVEL, 82 LEAD, 83 CARD, 84 PREPARE, 85 VOTE, 86 RESOLVE, 87 RESOLVED,
        88 STATUS_QUERY, 89 STATUS_REPLY, 90 ATTEMPT, 91 ATTEMPT_RESULT, 92 READ_BARRIER, 93 LOCK,
        94 LOCK_ANSWER, 95 KEEP_LOCKS, 96 RELEASE_LOCKS, 97 SEARCH_CYCLE, 98 ABORT_LOCK,
        99 ATTEMPT_LIMIT, 100 REVISIONS, 101 INQUIRY, 102 FINDINGS\
        """;
    assertThat(Stream.of(FrameKind.values()).map(each -> each.number() + " " + each))
        .contains(released.split(",\\s"));
  }

  @Test
  void a_frame_of_a_later_release_has_no_kind() {
    for (int number : List.of(-1, 255, 256)) {
      assertThat(FrameKind.of(new Frame(Lane.DATA, 1, number, Bytes.EMPTY))).isNull();
    }
  }
}
