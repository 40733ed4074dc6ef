package io.concordkv.replica.timing;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.replica.wire.MessageCodec;
import io.concordkv.transport.Frame;
import io.concordkv.transport.Lane;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class EarlyVotesTest {
  private final EarlyVotes votes = new EarlyVotes();

  private static Frame frame(int kind, long group) {
    return new Frame(Lane.CONTROL, group, kind, Bytes.EMPTY);
  }

  private List<Long> senders(long group) {
    var senders = new ArrayList<Long>();
    votes.take(group, (from, _) -> senders.add(from));
    return senders;
  }

  @Test
  void a_group_gets_its_requests_for_votes_once() {
    votes.add(1, frame(MessageCodec.VOTE, 7));
    votes.add(2, frame(MessageCodec.VOTE, 7));
    votes.add(3, frame(MessageCodec.VOTE, 8));
    votes.add(4, frame(MessageCodec.APPEND, 7));
    assertThat(senders(7)).containsExactly(1L, 2L);
    assertThat(senders(7)).isEmpty();
    assertThat(senders(8)).containsExactly(3L);
  }

  @Test
  void the_oldest_requests_give_way() {
    for (long group = 1; group <= 10_000; group++) {
      for (long from = 1; from <= 9; from++) {
        votes.add(from, frame(MessageCodec.VOTE, group));
      }
    }
    assertThat(senders(1)).isEmpty();
    assertThat(senders(10_000)).containsExactly(6L, 7L, 8L, 9L);
  }
}
