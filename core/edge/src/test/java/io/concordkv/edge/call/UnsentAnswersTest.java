package io.concordkv.edge.call;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.budget.MemoryBudget;
import io.concordkv.base.budget.MemoryUse;
import io.grpc.Attributes;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.Status;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class UnsentAnswersTest {
  private final List<SocketAddress> closed = new ArrayList<>();
  private final List<String> resumed = new ArrayList<>();
  private final MemoryBudget budget = MemoryBudget.ofHeap(128 << 20);

  /// A hundredth of the limit of a keyspace.
  private final long percent = budget.limitBytes(MemoryUse.WATCHES) / 400;

  private long now;
  private final UnsentAnswers unsent = new UnsentAnswers(budget, () -> now, closed::add);
  private final Client slow = new Client(1);
  private final Client quick = new Client(2);

  @Test
  void streams_pause_until_there_is_room_again() {
    unsent.add("a", slow, 60 * percent);
    assertThat(unsent.full("a", quick, () -> resumed.add("quick"))).isFalse();
    unsent.add("a", slow, 60 * percent);
    assertThat(unsent.full("a", quick, () -> resumed.add("quick"))).isTrue();
    assertThat(resumed).isEmpty();
    assertThat(unsent.full("other", quick, () -> {})).isFalse();
    unsent.remove("a", slow);
    assertThat(resumed).containsExactly("quick");
    assertThat(budget.usedBytes(MemoryUse.WATCHES)).isZero();
    assertThat(unsent.full("a", quick, () -> {})).isFalse();
  }

  @Test
  void an_answer_counts_with_its_estimate_until_it_is_encoded() {
    unsent.add("a", slow, 200 * percent);
    assertThat(unsent.full("a", quick, () -> {})).isTrue();
    unsent.replace("a", slow, 200 * percent, percent);
    assertThat(budget.usedBytes(MemoryUse.WATCHES)).isEqualTo(percent);
  }

  @Test
  void a_client_that_does_not_read_is_disconnected_when_memory_is_short() {
    unsent.add("a", slow, 90 * percent);
    now += Duration.ofMinutes(2).toNanos();
    unsent.tick();
    assertThat(closed).isEmpty();
    unsent.add("a", quick, 95 * percent);
    unsent.tick();
    assertThat(closed).containsExactly(slow.address);
  }

  /// A call whose client never reads.
  private static final class Client extends ServerCall<String, String> {
    private final SocketAddress address;

    Client(int port) {
      address = new InetSocketAddress(InetAddress.getLoopbackAddress(), port);
    }

    @Override
    public Attributes getAttributes() {
      return Attributes.newBuilder().set(Grpc.TRANSPORT_ATTR_REMOTE_ADDR, address).build();
    }

    @Override
    public void request(int messages) {}

    @Override
    public void sendHeaders(Metadata headers) {}

    @Override
    public void sendMessage(String message) {}

    @Override
    public void close(Status status, Metadata trailers) {}

    @Override
    public boolean isCancelled() {
      return false;
    }

    @Override
    public MethodDescriptor<String, String> getMethodDescriptor() {
      throw new UnsupportedOperationException();
    }
  }
}
