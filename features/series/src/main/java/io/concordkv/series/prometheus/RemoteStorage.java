package io.concordkv.series.prometheus;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Descriptors.Descriptor;
import io.airlift.compress.v3.snappy.SnappyJavaDecompressor;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.edge.feature.ServerFeature;
import io.concordkv.edge.gateway.GatewayRequest;
import io.concordkv.edge.gateway.GatewayResponse;
import io.concordkv.edge.gateway.JsonGateway;
import io.concordkv.edge.memory.MessageWeight;
import io.concordkv.edge.metrics.MetricSamples;
import io.concordkv.edge.metrics.MetricSource;
import io.concordkv.edge.wire.ErrorStatuses;
import io.concordkv.proto.v1.RemoteReadRequest;
import io.concordkv.proto.v1.RemoteSeriesList;
import io.concordkv.series.points.DroppedData;
import io.concordkv.series.points.SeriesName;
import io.grpc.Status;
import io.grpc.StatusException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.Map;
import java.util.WeakHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.slf4j.LoggerFactory;

/// Serves the two HTTP paths. Any thread may call it.
///
/// A sender drops a request after a status 4xx and repeats it after 5xx. So each failure that can
/// pass, also a full quota, has the status 503.
public final class RemoteStorage implements MetricSource {
  /// The begin of both paths.
  public static final String PATHS = "/api/v1/";

  private static final String WRITE = PATHS + "write";
  private static final String READ = PATHS + "read";
  private static final int MAX_BODY_BYTES = 32 << 20;

  /// Limit of the running writes of a keyspace. A sender that is behind opens hundreds of
  /// connections. Their parsed requests would take all memory, and delay other virtual threads.
  private static final int MAX_WRITES = 4 * Runtime.getRuntime().availableProcessors();

  private static final long PATIENCE_SECONDS = 10;

  private final Map<JsonGateway, Semaphore> turns =
      Collections.synchronizedMap(new WeakHashMap<>());
  private final DroppedData dropped;

  public RemoteStorage(DroppedData dropped) {
    this.dropped = dropped;
  }

  public static boolean has(String path) {
    return path.equals(WRITE) || path.equals(READ);
  }

  /// The two paths for one keyspace, with its logins.
  public ServerFeature.HttpCalls ofKeyspace() {
    var logins = new BasicLogins();
    return new ServerFeature.HttpCalls() {
      @Override
      public boolean has(String path) {
        return RemoteStorage.has(path);
      }

      @Override
      public void serve(
          JsonGateway gateway, GatewayRequest request, byte[] body, GatewayResponse response) {
        RemoteStorage.this.serve(gateway, logins, request, body, response);
      }
    };
  }

  /// Returns at once.
  ///
  /// @param gateway has the methods and the memory of the selected keyspace
  public void serve(
      JsonGateway gateway,
      BasicLogins logins,
      GatewayRequest request,
      byte[] body,
      GatewayResponse response) {
    var _ =
        Thread.startVirtualThread(() -> {
          try (var calls = new RemoteCalls(gateway, request, logins)) {
            response.whenGone(calls::cancel);
            serve(gateway, calls, request, body, response);
          } catch (StatusException e) {
            fail(response, e.getStatus());
          } catch (ConcordException e) {
            fail(response, ErrorStatuses.of(e));
          } catch (IOException | io.airlift.compress.v3.MalformedInputException _) {
            fail(response, 400, "the body is not a protobuf message in Snappy's block format");
          } catch (RuntimeException e) {
            LoggerFactory.getLogger(RemoteStorage.class)
                .error("request failed path={}", request.path(), e);
            fail(response, 500, "the request failed: see the log of the member");
          }
        });
  }

  private void serve(
      JsonGateway gateway,
      RemoteCalls calls,
      GatewayRequest request,
      byte[] body,
      GatewayResponse response)
      throws IOException, StatusException {
    var type = calls.header("Content-Type");
    var encoding = calls.header("Content-Encoding");
    if (!request.method().equals("POST")) {
      response.answer(405, Map.of("Allow", "POST"), new byte[0]);
    } else if ((type.contains("proto=") && !type.contains("prometheus.WriteRequest"))
        || !(encoding.isEmpty() || encoding.equalsIgnoreCase("snappy"))) {
      fail(
          response, 415, "use remote write 1.0 (prometheus.WriteRequest) with the encoding snappy");
    } else if (request.path().equals(WRITE)) {
      write(turns.computeIfAbsent(gateway, _ -> new Semaphore(MAX_WRITES, true)), body, calls);
      response.answer(200, Map.of(), new byte[0]);
    } else {

      RemoteRead.run(
          RemoteReadRequest.parseFrom(decompress(body, RemoteReadRequest.getDescriptor(), calls)),
          calls,
          response);
    }
  }

  private void write(Semaphore turn, byte[] body, RemoteCalls calls)
      throws IOException, StatusException {
    try {
      if (!turn.tryAcquire(PATIENCE_SECONDS, TimeUnit.SECONDS)) {
        throw new ConcordException(ErrorCode.TOO_MANY_REQUESTS);
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      throw new ConcordException(ErrorCode.STOPPED);
    }
    try {
      RemoteWrite.run(decompress(body, RemoteSeriesList.getDescriptor(), calls), calls, dropped);
    } finally {
      turn.release();
    }
  }

  /// Also reserves the memory of the parsed message.
  private static byte[] decompress(byte[] body, Descriptor type, RemoteCalls calls)
      throws IOException {
    long size = CodedInputStream.newInstance(body).readRawVarint64();
    if (size < 0 || size > MAX_BODY_BYTES) {
      throw SeriesName.invalid(
          "a request may have at most 32 MiB before compression: lower max_samples_per_send");
    }
    calls.reserve(size);
    var plain = new byte[(int) size];
    var _ = new SnappyJavaDecompressor().decompress(body, 0, body.length, plain, 0, plain.length);
    calls.reserve(MessageWeight.of(plain, type));
    return plain;
  }

  private static void fail(GatewayResponse response, Status status) {
    var text = String.valueOf(status.getDescription());
    var error = ErrorStatuses.codeOf(status);
    boolean unknown = error == ErrorCode.USER_EMPTY || error == ErrorCode.LOGIN_FAILED;
    int code =
        switch (status.getCode()) {
          case INVALID_ARGUMENT -> unknown ? 401 : error == ErrorCode.AUTH_REVISION_OLD ? 503 : 400;
          case UNAUTHENTICATED -> 401;
          case PERMISSION_DENIED -> 403;
          case NOT_FOUND -> 404;
          default -> 503;
        };
    fail(response, code, text);
  }

  private static void fail(GatewayResponse response, int code, String text) {
    response.answer(code, Map.of(), (text + "\n").getBytes(StandardCharsets.UTF_8));
  }

  @Override
  public void collect(MetricSamples samples) {
    dropped.collect(samples);
  }
}
