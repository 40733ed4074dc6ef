package io.concordkv.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.concordkv.proto.etcdserverpb.MaintenanceGrpc;
import io.concordkv.proto.etcdserverpb.SnapshotRequest;
import io.concordkv.proto.etcdserverpb.SnapshotResponse;
import io.grpc.Server;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.security.MessageDigest;
import java.util.List;
import org.junit.jupiter.api.Test;

/// The stream of a snapshot: complete, damaged or cut off.
final class SnapshotStreamTest {
  private static final ByteString CONTENT = ByteString.copyFromUtf8("0123456789".repeat(1000));

  /// A gRPC server in this process that sends the given parts.
  private static Server sending(List<ByteString> parts) throws IOException {
    var service =
        new MaintenanceGrpc.MaintenanceImplBase() {
          @Override
          public void snapshot(SnapshotRequest request, StreamObserver<SnapshotResponse> observer) {
            long remaining = parts.stream().mapToLong(ByteString::size).sum();
            for (var part : parts) {
              remaining -= part.size();
              observer.onNext(
                  SnapshotResponse.newBuilder()
                      .setBlob(part)
                      .setRemainingBytes(remaining)
                      .setVersion("3.7.0")
                      .build());
            }
            observer.onCompleted();
          }
        };
    return NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
        .addService(service)
        .build()
        .start();
  }

  private static ByteString read(List<ByteString> parts) throws Exception {
    var server = sending(parts);
    try (var client = ConcordClient.open("127.0.0.1:" + server.getPort());
        var stream = client.maintenance().snapshot(client.maintenance().endpoints().get(0))) {
      var all = ByteString.EMPTY;
      for (var next = stream.next(); next != null; next = stream.next()) {
        all = all.concat(next);
        assertThat(stream.receivedBytes()).isEqualTo(all.size());
      }
      assertThat(stream.totalBytes()).isEqualTo(all.size());
      assertThat(stream.version()).isEqualTo("3.7.0");
      return all;
    } finally {
      server.shutdownNow().awaitTermination();
    }
  }

  private static ByteString checksum() throws Exception {
    return ByteString.copyFrom(MessageDigest.getInstance("SHA-256").digest(CONTENT.toByteArray()));
  }

  @Test
  void a_complete_snapshot_ends_with_its_checksum() throws Exception {
    var whole = CONTENT.concat(checksum());
    assertThat(read(List.of(CONTENT, checksum()))).isEqualTo(whole);
    // The checksum may begin in one message and end in the next.
    int middle = whole.size() - 10;
    assertThat(
            read(
                List.of(
                    whole.substring(0, 7), whole.substring(7, middle), whole.substring(middle))))
        .isEqualTo(whole);
  }

  @Test
  void a_damaged_or_incomplete_snapshot_is_refused() throws Exception {
    var damaged = ByteString.copyFromUtf8("x").concat(CONTENT.substring(1)).concat(checksum());
    for (var parts : List.of(List.of(damaged), List.of(CONTENT), List.<ByteString>of())) {
      assertThatThrownBy(() -> read(parts))
          .isInstanceOf(ClientException.Rejected.class)
          .hasMessageContaining("damaged or incomplete");
    }
  }
}
