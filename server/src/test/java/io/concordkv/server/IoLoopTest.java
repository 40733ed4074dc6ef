package io.concordkv.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.transport.LoopbackPorts;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.FixedRecvByteBufAllocator;
import io.netty.channel.SimpleChannelInboundHandler;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class IoLoopTest {
  private final CompletableFuture<Throwable> fatal = new CompletableFuture<>();
  private final IoLoop loop = IoLoop.open(fatal::complete);

  @AfterEach
  void close() {
    loop.close();
  }

  private static void await(CountDownLatch latch) {
    try {
      assertThat(latch.await(60, TimeUnit.SECONDS)).isTrue();
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    }
  }

  @Test
  void tasks_of_all_threads_run_on_one_thread_in_the_order_of_posting() {
    var threads = new ConcurrentLinkedQueue<String>();
    var ran = new ArrayList<Integer>();
    var done = new CountDownLatch(1000);
    for (int i = 0; i < 1000; i++) {
      int number = i;
      loop.post(() -> {
        threads.add(Thread.currentThread().getName());
        ran.add(number);
        done.countDown();
      });
    }
    await(done);
    assertThat(ran).hasSize(1000).isSorted();
    assertThat(threads).containsOnly(threads.element());
  }

  @Test
  void timers_run_in_order_and_a_cancelled_timer_never_runs() {
    var ran = new ArrayList<String>();
    var done = new CountDownLatch(1);
    loop.post(() -> {
      loop.after(
          Duration.ofMillis(20),
          () -> {
            ran.add("later");
            done.countDown();
          });
      loop.after(Duration.ofMillis(1), () -> ran.add("cancelled")).cancel();
      loop.after(Duration.ofMillis(1), () -> ran.add("sooner"));
    });
    await(done);
    assertThat(ran).containsExactly("sooner", "later");
  }

  /// The time until the loop accepts a connection, while each task posts the next one.
  private Duration acceptanceDuringTasks() throws IOException {
    var address =
        new InetSocketAddress(InetAddress.getLoopbackAddress(), LoopbackPorts.free(1).getFirst());
    var accepted = new CountDownLatch(1);
    var end = new CompletableFuture<Duration>();
    var server =
        new ServerBootstrap()
            .group(loop.group())
            .channel(loop.channel(ListenAddress.plain(address)))
            .childHandler(
                new ChannelInitializer<>() {
                  @Override
                  protected void initChannel(Channel connection) {
                    accepted.countDown();
                  }
                })
            .bind(address)
            .syncUninterruptibly()
            .channel();
    try (var client = new Socket()) {
      loop.post(() -> {
        try {
          client.connect(address);
        } catch (IOException e) {
          throw new UncheckedIOException(e);
        }
        chain(accepted, System.nanoTime(), end);
      });
      return end.orTimeout(60, TimeUnit.SECONDS).join();
    } finally {
      server.close().syncUninterruptibly();
    }
  }

  private void chain(CountDownLatch accepted, long from, CompletableFuture<Duration> end) {
    if (accepted.getCount() == 0) {
      end.complete(Duration.ofNanos(System.nanoTime() - from));
    } else {
      loop.post(() -> chain(accepted, from, end));
    }
  }

  @Test
  void a_long_chain_of_tasks_does_not_keep_connections_waiting() throws IOException {
    // On a busy machine, one of several attempts is fast.
    var fastest = acceptanceDuringTasks();
    for (int i = 0; i < 10 && fastest.toMillis() >= 300; i++) {
      var next = acceptanceDuringTasks();
      fastest = next.compareTo(fastest) < 0 ? next : fastest;
    }
    assertThat(fastest).isLessThan(Duration.ofMillis(300));
  }

  /// Keeps the thread busy for at least this time.
  private static void work(long micros) {
    for (long start = System.nanoTime(); System.nanoTime() - start < micros * 1000; ) {
      Thread.onSpinWait();
    }
  }

  @Test
  void long_reads_do_not_add_tasks_faster_than_they_run() throws IOException {
    int reads = 8;
    int tasksPerRead = 200;
    var waiting = new AtomicInteger();
    var most = new AtomicInteger();
    var done = new CountDownLatch(reads);
    var address =
        new InetSocketAddress(InetAddress.getLoopbackAddress(), LoopbackPorts.free(1).getFirst());
    var reader =
        new SimpleChannelInboundHandler<Object>() {
          @Override
          protected void channelRead0(ChannelHandlerContext context, Object oneByte) {
            work(12_000);
            most.accumulateAndGet(waiting.addAndGet(tasksPerRead), Math::max);
            for (int i = 0; i < tasksPerRead; i++) {
              loop.post(() -> {
                work(200);
                waiting.decrementAndGet();
              });
            }
            done.countDown();
          }
        };
    var server =
        new ServerBootstrap()
            .group(loop.group())
            .channel(loop.channel(ListenAddress.plain(address)))
            .childOption(
                ChannelOption.RECVBUF_ALLOCATOR,
                new FixedRecvByteBufAllocator(1).maxMessagesPerRead(1))
            .childHandler(reader)
            .bind(address)
            .syncUninterruptibly()
            .channel();

    try (var client = new Socket(address.getAddress(), address.getPort())) {
      client.getOutputStream().write(new byte[reads]);
      await(done);
    } finally {
      server.close().syncUninterruptibly();
    }

    assertThat(most).hasValueLessThanOrEqualTo(2 * tasksPerRead);
  }

  @Test
  void an_exception_from_a_task_or_timer_is_fatal() {
    loop.post(() -> {
      throw new IllegalStateException("broken task");
    });
    assertThat(fatal.orTimeout(60, TimeUnit.SECONDS).join()).hasMessage("broken task");
    var late = new CompletableFuture<Throwable>();
    try (var other = IoLoop.open(late::complete)) {
      other.post(() ->
          other.after(
              Duration.ofMillis(1),
              () -> {
                throw new IllegalStateException("broken timer");
              }));
      assertThat(late.orTimeout(60, TimeUnit.SECONDS).join()).hasMessage("broken timer");
    }
  }

  @Test
  void closing_runs_posted_tasks_and_drops_later_ones() {
    var ran = new ArrayList<String>();
    var gate = new CountDownLatch(1);
    loop.post(() -> await(gate));
    loop.post(() -> ran.add("before"));
    gate.countDown();
    loop.close();
    loop.post(() -> ran.add("behind"));
    assertThat(ran).containsExactly("before");
    assertThat(fatal).isNotDone();
  }
}
