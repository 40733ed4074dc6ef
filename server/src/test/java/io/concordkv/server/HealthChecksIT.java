package io.concordkv.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.env.FileSystem;
import io.concordkv.base.real.RealEnv;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.server.recorded.HttpConversation;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The HTTP paths that report the health of a member.
final class HealthChecksIT {
  private static final String PUT = "{\"key\":\"YQ==\"}";

  @TempDir Path directory;

  @Test
  void probes_need_no_user() throws IOException {
    try (var server = LiveServer.open(directory, NodeConfig.DEFAULT, UnaryOperator.identity())) {
      succeeds(server, "POST", "/v3/auth/user/add", "{\"name\":\"root\",\"password\":\"p\"}");
      succeeds(server, "POST", "/v3/auth/role/add", "{\"name\":\"root\"}");
      succeeds(server, "POST", "/v3/auth/user/grant", "{\"user\":\"root\",\"role\":\"root\"}");
      succeeds(server, "POST", "/v3/auth/enable", "{}");
      for (var path :
          new String[] {"/health", "/health?serializable=true", "/livez", "/readyz", "/metrics"}) {
        succeeds(server, "GET", path, "");
      }
    }
  }

  private static String call(LiveServer server, String method, String path, String body) {
    var bytes = body.getBytes(StandardCharsets.UTF_8);
    try (var answer = HttpConversation.open(server.port(), method, path, Map.of(), bytes).begin()) {
      return answer.status() + " " + answer.body();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static String get(LiveServer server, String path) {
    return call(server, "GET", path, "");
  }

  private static String alarms(LiveServer server) {
    return call(server, "POST", "/v3/maintenance/alarm", "{}");
  }

  private static String diagnosis(LiveServer server) {
    return call(server, "POST", "/v3/concordkv/inspection/diagnose", "{}");
  }

  private static void awaitCondition(LiveServer server, String kind, int value) {
    var line = "concordkv_node_condition{condition=\"%s\"} %d".formatted(kind, value);
    long deadline = System.nanoTime() + Duration.ofMinutes(1).toNanos();
    while (!get(server, "/metrics").contains(line)) {
      assertThat(System.nanoTime() - deadline).as(line).isNegative();
      LockSupport.parkNanos(Duration.ofMillis(100).toNanos());
    }
  }

  @Test
  void a_member_without_its_log_is_alive_but_not_ready() throws IOException {
    try (var server = LiveServer.open(directory, NodeConfig.DEFAULT, UnaryOperator.identity())) {
      Files.delete(directory.resolve("wal/acked"));
      awaitCondition(server, "files_lost", 1);
      var text = "wal/acked was deleted";
      assertThat(get(server, "/health")).startsWith("503").contains(text);
      assertThat(get(server, "/readyz")).startsWith("503").contains(text);
      assertThat(alarms(server)).startsWith("503").contains(text);
      assertThat(call(server, "POST", "/v3/kv/put", PUT)).startsWith("503").contains(text);
      assertThat(diagnosis(server)).contains("files-lost", text, "Do not stop it yet");
      assertThat(get(server, "/livez")).startsWith("200");
      assertThat(get(server, "/health?serializable=true")).startsWith("200");
    }
  }

  @Test
  void a_disk_that_another_program_fills_is_named_and_leaves_the_member_ready() {
    var free = new AtomicLong(300 << 20);
    RealEnv.layerFiles(directory, files -> withFreeSpace(files, free));
    try (var server = LiveServer.open(directory, NodeConfig.DEFAULT, UnaryOperator.identity())) {
      free.set(server.node().shards().diskReserveBytes() + (1 << 20));
      awaitCondition(server, "disk_low", 1);
      assertThat(get(server, "/health")).startsWith("200").contains("disk_low");
      assertThat(get(server, "/readyz/disk_space")).startsWith("503");
      free.set(0);
      awaitCondition(server, "disk_full", 1);
      assertThat(get(server, "/health")).startsWith("503").contains("ALARM NOSPACE");
      assertThat(get(server, "/health?exclude=NOSPACE")).startsWith("200");
      assertThat(get(server, "/readyz?verbose")).startsWith("200").contains("disk_full");
      assertThat(alarms(server)).contains("NOSPACE");
      assertThat(diagnosis(server)).contains("disk-full").doesNotContain("low-disk");
      free.set(1L << 40);
      awaitCondition(server, "disk_full", 0);
      assertThat(alarms(server)).doesNotContain("NOSPACE");
      assertThat(call(server, "POST", "/v3/kv/put", PUT)).startsWith("200");
    }
  }

  private static FileSystem withFreeSpace(FileSystem files, AtomicLong free) {
    InvocationHandler calls =
        (_, method, arguments) -> {
          try {
            return method.getName().equals("usableSpace")
                ? free.get()
                : method.invoke(files, arguments);
          } catch (InvocationTargetException e) {
            throw e.getCause();
          }
        };
    return (FileSystem)
        Proxy.newProxyInstance(
            FileSystem.class.getClassLoader(), new Class<?>[] {FileSystem.class}, calls);
  }

  private static void succeeds(LiveServer server, String method, String path, String body)
      throws IOException {
    var bytes = body.getBytes(StandardCharsets.UTF_8);
    try (var answer = HttpConversation.open(server.port(), method, path, Map.of(), bytes).begin()) {
      assertThat(answer.status()).as(path).isEqualTo(200);
    }
  }
}
