package io.concordkv.cli.local;

import java.io.Closeable;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PushbackInputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collection;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.LongFunction;

/// Forwards TCP connections on this machine as if they crossed the links between datacenters. It
/// delays data without limiting its rate. A cut holds data back, as a lost link does.
public final class SiteRelay implements AutoCloseable {
  /// The end of the sender's id in the greeting of a member (docs/formats/frame.md).
  private static final int GREETING_BYTES = 23;

  private static final int CHUNK_BYTES = 32 << 10;
  private static final int MAX_CHUNKS = 4096;
  private static final Duration CUT_POLL = Duration.ofMillis(20);

  private final long delayNanos;
  private final Set<Closeable> open = ConcurrentHashMap.newKeySet();
  private volatile Set<String> cut = Set.of();

  /// @param bytes are empty at the end of the stream
  @SuppressWarnings("ArrayRecordComponent") // Chunks are never compared.
  private record Chunk(byte[] bytes, long dueNanos) {}

  public SiteRelay(Duration roundTrip) {
    delayNanos = roundTrip.toNanos() / 2;
  }

  /// Sets the datacenters that are cut off from all others.
  public void cut(Collection<String> sites) {
    cut = Set.copyOf(sites);
  }

  /// Forwards the loopback port `port` to `target`, which is in `site`.
  ///
  /// @param senders gives the datacenter of a caller, by the member id in its greeting
  public void forward(int port, int target, String site, LongFunction<String> senders)
      throws IOException {
    var listener = new ServerSocket(port, 128, InetAddress.getLoopbackAddress());
    run(
        listener,
        () -> {
          while (!listener.isClosed()) {
            var caller = listener.accept();
            run(caller, () -> connect(caller, target, site, senders));
          }
        });
  }

  private void connect(Socket caller, int target, String site, LongFunction<String> senders)
      throws IOException, InterruptedException {
    var greeting = new byte[GREETING_BYTES];
    var in = new PushbackInputStream(caller.getInputStream(), GREETING_BYTES);
    new DataInputStream(in).readFully(greeting);
    in.unread(greeting);
    var from = senders.apply(ByteBuffer.wrap(greeting).getLong(GREETING_BYTES - Long.BYTES));
    if (isCut(from, site)) {
      return;
    }
    try (var callee = new Socket(InetAddress.getLoopbackAddress(), target)) {
      run(caller, () -> carry(callee.getInputStream(), caller, from, site));
      carry(in, callee, from, site);
    }
  }

  private boolean isCut(String one, String other) {
    return !one.equals(other) && (cut.contains(one) || cut.contains(other));
  }

  private void carry(InputStream in, Socket to, String one, String other)
      throws IOException, InterruptedException {
    to.setTcpNoDelay(true);
    var chunks = new LinkedBlockingQueue<Chunk>(MAX_CHUNKS);
    long nanos = one.equals(other) ? 0 : delayNanos;
    var reader =
        run(
            () -> {},
            () -> {
              var buffer = new byte[CHUNK_BYTES];
              int count;
              do {
                count = read(in, buffer);
                chunks.put(new Chunk(Arrays.copyOf(buffer, count), System.nanoTime() + nanos));
              } while (count > 0);
            });
    try {
      Chunk chunk;
      do {
        chunk = chunks.take();
        TimeUnit.NANOSECONDS.sleep(chunk.dueNanos - System.nanoTime());
        while (isCut(one, other)) {
          Thread.sleep(CUT_POLL);
        }
        to.getOutputStream().write(chunk.bytes);
      } while (chunk.bytes.length > 0);
    } finally {
      reader.interrupt();
    }
  }

  private static int read(InputStream in, byte[] buffer) {
    try {
      return Math.max(0, in.read(buffer));
    } catch (IOException broken) {
      return 0;
    }
  }

  private interface Work {
    void run() throws IOException, InterruptedException;
  }

  /// Runs `work` on a thread of its own, and then closes `resource`.
  private Thread run(Closeable resource, Work work) {
    open.add(resource);
    return Thread.startVirtualThread(() -> {
      try (resource) {
        work.run();
      } catch (IOException | InterruptedException ended) {
        // Both ends see the closed connection, and dial again.
      } finally {
        open.remove(resource);
      }
    });
  }

  @Override
  public void close() throws IOException {
    cut = Set.of();
    for (var resource : open) {
      resource.close();
    }
  }
}
