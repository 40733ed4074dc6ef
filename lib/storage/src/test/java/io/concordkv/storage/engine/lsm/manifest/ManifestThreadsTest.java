package io.concordkv.storage.engine.lsm.manifest;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.env.FileSystem;
import io.concordkv.base.real.RealEnv;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ManifestThreadsTest {
  /// The loop reads the size for each status, so a disk that hangs must not block that.
  @Test
  void the_size_is_readable_while_a_write_waits_for_the_disk(@TempDir Path directory) {
    var failures = new ConcurrentLinkedQueue<Throwable>();
    try (var env = RealEnv.open(directory, "threads", failures::add)) {
      var duringSync = new ArrayList<Runnable>();
      InvocationHandler handler =
          (_, method, arguments) -> {
            if (method.getName().equals("syncDirectory")) {
              duringSync.forEach(Runnable::run);
            }
            return method.invoke(env.files(), arguments);
          };
      var types = new Class<?>[] {FileSystem.class};
      var files = (FileSystem) Proxy.newProxyInstance(getClass().getClassLoader(), types, handler);
      try (var manifest = Manifest.openDeferred(files, "state")) {
        var size = new CompletableFuture<Long>();
        duringSync.add(() ->
            assertThat(size.completeAsync(manifest::bytes)).succeedsWithin(Duration.ofSeconds(20)));
        manifest.begin();
        assertThat(size).isCompletedWithValue(0L);
        assertThat(manifest.bytes()).isPositive();
      }
    }
    assertThat(failures).isEmpty();
  }
}
