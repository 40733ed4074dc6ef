package io.concordkv.transport.peer;

import static io.concordkv.stress.Stress.shared;
import static io.concordkv.stress.Stress.together;

import io.concordkv.base.Bytes;
import io.concordkv.base.Check;
import io.concordkv.base.budget.FileBudget;
import io.concordkv.base.env.Timer;
import io.concordkv.stress.KeptLoop;
import io.concordkv.stress.Stress;
import io.concordkv.transport.Frame;
import io.concordkv.transport.FrameCodec;
import io.concordkv.transport.Inbox;
import io.concordkv.transport.Lane;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("long")
final class IncomingStressTest {
  private static final Bytes FRAME =
      FrameCodec.encode(new Frame(Lane.DATA, 1, 1, Bytes.of("some")));

  /// The limit pauses a sender until its frame is handled.
  private static final PeerConfig CONFIG =
      new PeerConfig(
          1,
          7,
          1,
          "",
          List.of(new InetSocketAddress(0)),
          new TreeMap<>(),
          1 << 10,
          16,
          1,
          Duration.ofSeconds(1),
          Duration.ofSeconds(1),
          Duration.ofSeconds(1),
          new SplittableRandom(1),
          _ -> {});

  private static final Bytes HELLO =
      Handshake.write(new Handshake.Hello(Handshake.VERSION, Lane.DATA, 7, 2, 1, 1, ""));

  private static final class Held implements Incoming.Source {
    private boolean paused;

    @Override
    public void close() {}

    @Override
    public void pause(boolean paused) {
      this.paused = paused;
    }

    @Override
    public String remote() {
      return "a peer";
    }
  }

  private record KeptHost(KeptLoop thread) implements PeerHost {
    @Override
    public void post(Runnable task) {
      thread.post(task);
    }

    @Override
    public Timer after(Duration delay, Runnable task) {
      throw new UnsupportedOperationException();
    }

    @Override
    public void resolve(
        InetSocketAddress address,
        Consumer<List<InetSocketAddress>> found,
        Consumer<String> failed) {
      throw new UnsupportedOperationException();
    }

    @Override
    public void await(Runnable task) {
      throw new UnsupportedOperationException();
    }

    @Override
    public void close() {}
  }

  @Test
  void a_paused_connection_resumes_when_the_loop_has_caught_up() {
    try (var sockets = new Sockets()) {
      Stress.modelCheck(
          () -> {
            var loop = shared(new KeptLoop());
            var thread = shared(new KeptLoop());
            var inbox = shared(new Inbox(loop));
            var source = shared(new Held());
            var accepted = new Accepted(CONFIG, sockets, inbox, FileBudget.unlimited(), _ -> {});
            var incoming =
                shared(new Incoming(accepted, CONFIG, new KeptHost(thread), inbox, source));
            Check.that(incoming.greet(HELLO) == Handshake.Answer.WELCOME, "the peer is accepted");
            incoming.read(FRAME.toByteBuffer());
            together(incoming::handOver, loop::runAll);
            loop.runAll();
            thread.runAll();
            Check.that(!source.paused, "the connection is not paused without a reason");
          },
          FrameCodec.class,
          Handshake.class);
    }
  }
}
