package io.concordkv.transport.tcp;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.base.Bytes;
import io.concordkv.base.budget.FileBudget;
import io.concordkv.transport.Frame;
import io.concordkv.transport.Lane;
import io.concordkv.transport.TestLoop;
import io.concordkv.transport.peer.PeerConfig;
import io.concordkv.transport.peer.PeerTransport;
import io.concordkv.transport.peer.Roster;
import io.concordkv.transport.peer.Sockets;
import io.netty.channel.SingleThreadEventLoop;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/// A transport whose sockets share their thread with the node.
final class SharedThreadIT {
  private static final InetSocketAddress ANY =
      new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);

  private final Sockets owner = new Sockets();
  private final Sockets shared = new Sockets((SingleThreadEventLoop) owner.thread());

  @AfterEach
  void stop() {
    owner.close();
  }

  private PeerTransport open(long node, InetSocketAddress listen) {
    var config =
        PeerConfig.of(node, 42, 0, "", List.of(listen), new SplittableRandom(node), _ -> {});
    return CompletableFuture.supplyAsync(
            () ->
                PeerTransport.open(
                    owner, config, shared, new TcpWire(shared, config), FileBudget.unlimited()),
            owner.thread())
        .join();
  }

  @Test
  void it_opens_and_closes_on_that_thread_and_sends_its_last_frames() {
    try (var first = open(1, ANY);
        var second = open(2, ANY)) {
      var received = new CompletableFuture<Frame>();
      second.onFrame((_, frame) -> received.complete(frame));
      first.roster(Roster.of(new TreeMap<>(Map.of(2L, second.localAddress()))));
      new TestLoop().runUntil(() -> first.connected(2));
      var frame = new Frame(Lane.DATA, 1, 1, Bytes.of("entry"));
      owner.post(() -> {
        first.send(2, frame);
        first.close();
      });
      assertThat(received).succeedsWithin(Duration.ofSeconds(30)).isEqualTo(frame);
      assertThat(first.connected(2)).isFalse();
      assertThat(owner.thread().isShuttingDown()).isFalse();
    }
  }

  @Test
  void a_port_in_use_fails_the_start() {
    try (var first = open(1, ANY)) {
      assertThatThrownBy(() -> open(2, first.localAddress()))
          .hasMessageContaining("cannot listen for peers");
    }
  }

  @Test
  void its_tasks_run_although_other_tasks_never_run_out() {
    var sent = new CompletableFuture<Boolean>();
    owner.post(() -> {
      flood(sent);
      shared.post(() -> sent.complete(true));
    });
    assertThat(sent).succeedsWithin(Duration.ofMinutes(1));
  }

  private void flood(CompletableFuture<?> until) {
    if (!until.isDone()) {
      owner.post(() -> flood(until));
    }
  }
}
