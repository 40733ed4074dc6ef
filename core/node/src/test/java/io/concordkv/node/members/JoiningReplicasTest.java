package io.concordkv.node.members;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.raft.Configuration;
import io.concordkv.raft.HardState;
import io.concordkv.raft.LogPosition;
import io.concordkv.raft.RaftStatus;
import io.concordkv.raft.Role;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class JoiningReplicasTest {
  @ParameterizedTest(name = "{0}")
  @CsvSource({
    "new replica, 0, 0, 0, false, 0, true",
    "new replica on a damaged node, 0, 0, 0, true, 0, true",
    "returning replica, 0, 6, 0, true, 5, true",
    "member, 9, 2, 0, false, 0, false",
    "founder that lost its entries, 0, 1, 0, true, 0, false",
    "voter that lost its entries, 0, 2, 7, true, 0, false",
    "returned member that lost its entries in its first term, 0, 6, 7, true, 5, false",
    "returned member that lost its entries in a later term, 0, 7, 0, true, 5, false"
  })
  void only_a_replica_without_a_past_waits(
      String name, long last, long term, long vote, boolean suspect, long removed, boolean waits) {
    var status =
        new RaftStatus(
            1,
            Role.FOLLOWER,
            0,
            new HardState(term, vote, 0),
            1,
            last == 0 ? LogPosition.START : new LogPosition(last, term),
            0,
            suspect,
            Configuration.EMPTY,
            RaftStatus.NO_FOLLOWERS);

    assertThat(JoiningReplicas.waits(status, removed)).as(name).isEqualTo(waits);
  }
}
