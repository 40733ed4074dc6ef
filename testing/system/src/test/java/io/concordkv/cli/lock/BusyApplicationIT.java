package io.concordkv.cli.lock;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.cli.cluster.TestCluster;
import io.concordkv.client.ClientOptions;
import io.concordkv.client.ConcordClient;
import io.concordkv.client.coordination.Locks;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// The Java client in a process whose application occupies all threads that it shares.
final class BusyApplicationIT {
  @RegisterExtension static final TestCluster NODE = TestCluster.of("busy-application", 1);

  @Test
  void a_busy_application_keeps_its_lock_and_learns_of_a_loss() throws Exception {
    var process =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:ActiveProcessorCount=1",
                "-XX:TieredStopAtLevel=1",
                "-Djdk.virtualThreadScheduler.maxPoolSize=1",
                "-cp",
                System.getProperty("java.class.path"),
                Application.class.getName(),
                NODE.address(0))
            .redirectErrorStream(true)
            .start();
    try {
      assertThat(process.inputReader().readAllAsString()).contains("held=true lost=true");
    } finally {
      process.destroyForcibly();
    }
  }

  static final class Application {
    private static final Duration TTL = Duration.ofSeconds(5);
    private static final CountDownLatch OCCUPIED = new CountDownLatch(4);

    /// A virtual thread keeps its carrier while it initializes a class, as if it computed.
    private static final class Pinning {
      static final boolean DONE = block();
    }

    private static boolean block() {
      OCCUPIED.countDown();
      while (!Thread.interrupted()) {
        LockSupport.park();
      }
      return true;
    }

    static void main(String[] endpoints) throws Exception {
      try {
        run(
            ConcordClient.open(
                ClientOptions.of(endpoints[0]).withCallTimeout(Duration.ofSeconds(30))));
      } catch (Exception failure) {
        IO.println(failure);
      }
      Runtime.getRuntime().halt(0);
    }

    private static void run(ConcordClient client) throws Exception {
      var first = new Locks(client).acquire("first", Duration.ofMinutes(1));
      var _ = first.lost().thenRun(Application::block);
      client.kv().delete(first.key());
      var _ = Thread.startVirtualThread(() -> IO.println(Pinning.DONE));
      ForkJoinPool.commonPool().execute(Application::block);
      var timed = new CompletableFuture<Boolean>();
      var _ = timed.thenRun(Application::block);
      var _ = timed.completeOnTimeout(true, 1, TimeUnit.MILLISECONDS);
      if (!OCCUPIED.await(30, TimeUnit.SECONDS)) {
        throw new IllegalStateException("a thread is still free");
      }

      var lock = new Locks(client).acquire("second", TTL);
      Thread.sleep(TTL.plusSeconds(1));
      boolean held = lock.held() && client.kv().get(lock.key()).isPresent();
      client.kv().delete(lock.key());
      var lost = lock.lost().get(30, TimeUnit.SECONDS);
      IO.println("held=" + held + " lost=" + lost.toString().contains("was deleted"));
    }
  }
}
