package io.concordkv.cli.overload;

import static io.concordkv.cli.overload.WorstCalls.text;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import io.concordkv.cli.cluster.Eventually;
import io.concordkv.cli.cluster.TestCluster;
import io.concordkv.cli.programs.ServerUnderTest;
import io.concordkv.proto.etcdserverpb.CompactionRequest;
import io.concordkv.proto.etcdserverpb.DeleteRangeRequest;
import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.concordkv.proto.etcdserverpb.PutRequest;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.transport.LoopbackPorts;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.jar.Attributes;
import java.util.jar.JarEntry;
import java.util.jar.JarOutputStream;
import java.util.jar.Manifest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// A member with the options of the launcher survives memory that its budget does not see.
@Tag("long")
final class CircuitBreakerIT {
  private static final int HEAP_MEBIBYTES = 256;

  /// With the member's own data of about 30 MiB, it fills nine tenths of the heap.
  private static final int BALLAST_MEBIBYTES = 204;

  private static final int VALUES = 60;
  private static final int VALUE_BYTES = 1_000_000;

  /// The budget has room for it, but not a heap with the ballast.
  private static final RangeRequest ALL = WorstCalls.everything().build();

  private final Path directory = TestCluster.fresh("circuit-breaker");
  private final Path ballast = directory.resolve("ballast");
  private final List<Integer> ports = LoopbackPorts.free(2);
  private final String url = "http://127.0.0.1:" + ports.getFirst();

  @Test
  void a_nearly_full_heap_stops_large_calls_and_no_others() throws IOException, Http2Exception {
    var member = start();
    try (var calls = connect(member);
        var slow = new RawFrames(ports.getFirst(), 0)) {
      for (int i = 0; i < VALUES; i++) {
        succeeds(calls, KVGrpc.getPutMethod(), put("large/" + i, VALUE_BYTES));
      }
      succeeds(calls, KVGrpc.getRangeMethod(), ALL);
      var part = RawFrames.message(ALL.toBuilder().setLimit(5).build());
      int unread = slow.call(RawFrames.headers("etcdserverpb.KV/Range"), part, true);
      slow.awaitHeaders(unread);
      assertThat(page("/metrics")).contains("\nconcordkv_memory_breaker_trips_total 0\n");

      Files.write(ballast, new byte[BALLAST_MEBIBYTES]);
      var _ =
          Eventually.until(
              () -> page("/metrics").contains("\nconcordkv_memory_breaker_tripped 1\n"), on -> on);
      assertThat(slow.outcome(unread)).isEqualTo("reset " + Http2Error.ENHANCE_YOUR_CALM.code());
      isRefused(calls.run("default", KVGrpc.getRangeMethod(), ALL));
      isRefused(calls.run("default", KVGrpc.getRangeStreamMethod(), ALL));
      isRefused(calls.run("default", KVGrpc.getPutMethod(), put("refused", VALUE_BYTES)));
      succeeds(calls, KVGrpc.getPutMethod(), put("small", 1000));
      var small = RangeRequest.newBuilder().setKey(text("small"));
      succeeds(calls, KVGrpc.getRangeMethod(), small.build());
      var some = DeleteRangeRequest.newBuilder().setKey(text("large/5")).setRangeEnd(text("m"));
      succeeds(calls, KVGrpc.getDeleteRangeMethod(), some.build());
      var compaction = CompactionRequest.newBuilder().setRevision(VALUES).setPhysical(true);
      succeeds(calls, KVGrpc.getCompactMethod(), compaction.build());
      assertThat(page("/readyz")).startsWith("ok");
      assertThat(page("/metrics")).contains("\nconcordkv_memory_breaker_cancelled_calls_total 1\n");
      assertThat(member.output()).contains("the circuit breaker rejects large calls");

      Files.write(ballast, new byte[0]);
      var _ =
          Eventually.until(
              () -> calls.run("default", KVGrpc.getRangeMethod(), ALL),
              outcome -> outcome.code() == Status.Code.OK);
    } finally {
      member.kill();
      assertThat(member.output()).doesNotContain("OutOfMemoryError");
    }
  }

  private RawCalls connect(ServerUnderTest member) {
    member.awaitReady(TestCluster.READY);
    return new RawCalls(ports.getFirst());
  }

  private ServerUnderTest start() throws IOException {
    var agent = directory.resolve("agent.jar");
    var manifest = new Manifest();
    manifest.getMainAttributes().put(Attributes.Name.MANIFEST_VERSION, "1.0");
    manifest.getMainAttributes().putValue("Premain-Class", HeapBallast.class.getName());
    var name = HeapBallast.class.getName().replace('.', '/') + ".class";
    try (var jar = new JarOutputStream(Files.newOutputStream(agent), manifest);
        var code = HeapBallast.class.getResourceAsStream("/" + name)) {
      jar.putNextEntry(new JarEntry(name));
      code.transferTo(jar);
    }
    Files.write(ballast, new byte[0]);
    return ServerUnderTest.start(
        directory.resolve("member.log"),
        List.of("_JAVA_OPTIONS=-Xmx%dm -javaagent:%s=%s".formatted(HEAP_MEBIBYTES, agent, ballast)),
        List.of(
            "server",
            "--data-dir=" + directory.resolve("data"),
            "--listen-client-urls=" + url,
            "--listen-peer-urls=http://127.0.0.1:" + ports.getLast()));
  }

  private static PutRequest put(String key, int valueBytes) {
    var value = ByteString.copyFrom(new byte[valueBytes]);
    return PutRequest.newBuilder().setKey(text(key)).setValue(value).build();
  }

  private static void succeeds(RawCalls calls, MethodDescriptor<?, ?> method, MessageLite request) {
    var outcome = calls.run("default", method, request);
    assertThat(outcome.code()).as(outcome.text()).isEqualTo(Status.Code.OK);
  }

  private static void isRefused(RawCalls.Outcome outcome) {
    assertThat(outcome.text()).contains("too many requests", "circuit breaker");
  }

  private String page(String path) {
    try (var page = URI.create(url + path).toURL().openStream()) {
      return new String(page.readAllBytes(), StandardCharsets.UTF_8);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
