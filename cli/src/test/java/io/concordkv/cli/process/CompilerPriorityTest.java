package io.concordkv.cli.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

@EnabledOnOs(OS.LINUX)
class CompilerPriorityTest {
  private static final int LOWEST = 19;

  @Test
  void only_the_named_thread_gets_a_lower_priority() throws Exception {
    var done = new CountDownLatch(1);
    var first = new Thread(() -> await(done), "first-sample");
    var second = new Thread(() -> await(done), "second-sample");
    first.start();
    second.start();
    try {
      long before = niceOf("second-sample");
      assertThat(niceOf("first-sample")).isEqualTo(before);
      CompilerPriority.setNice("first-sample", LOWEST);
      assertThat(niceOf("first-sample")).isEqualTo(LOWEST);
      assertThat(niceOf("second-sample")).isEqualTo(before);
    } finally {
      done.countDown();
      first.join();
      second.join();
    }
  }

  @Test
  void the_optimizing_compiler_yields_although_the_server_never_gets_ready() throws Exception {
    var done = new CountDownLatch(1);
    var compiler = new Thread(() -> await(done), "C2 CompilerThread");
    compiler.start();
    try {
      CompilerPriority.lowerWhen(new CountDownLatch(1)).join();
      assertThat(niceOf("C2 CompilerThre")).isGreaterThanOrEqualTo(10);
    } finally {
      done.countDown();
      compiler.join();
    }
  }

  private static void await(CountDownLatch done) {
    try {
      done.await();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /// Field 19 of proc(5). The JVM names a thread after its start.
  private static long niceOf(String name) throws IOException {
    while (true) {
      try (var threads = Files.newDirectoryStream(Path.of("/proc/self/task"))) {
        for (var thread : threads) {
          if (CompilerPriority.nameOf(thread).equals(name)) {
            var stat = Files.readString(thread.resolve("stat"));
            return Long.parseLong(stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1)[16]);
          }
        }
      }
    }
  }
}
