package io.concordkv.server.grpc;

import static io.concordkv.server.grpc.WiredClient.framed;
import static io.concordkv.server.grpc.WiredClient.headers;
import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.edge.wire.ErrorStatuses;
import io.concordkv.node.admission.FairAdmission;
import io.grpc.Metadata;
import io.netty.handler.codec.http2.Http2Headers;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/// The rejection of a flood before its requests are parsed.
final class FloodGateTest {
  private static final int LARGE = 2000;

  private final WiredClient client = new WiredClient();
  private int stream = -1;

  @AfterEach
  void close() {
    client.close();
  }

  private WiredClient.Served send(Http2Headers headers, int bytes) {
    stream += 2;
    var served = client.start(stream, headers, 2);
    client.data(stream, framed(0, new byte[bytes]), true);
    return served;
  }

  private void reject(Http2Headers headers, String reason) {
    send(headers, LARGE)
        .call
        .close(
            ErrorStatuses.of(new ConcordException(ErrorCode.TOO_MANY_REQUESTS, reason)),
            new Metadata());
    assertThat(client.frames()).hasSize(1);
  }

  @Test
  void only_large_requests_to_the_flooded_target_are_rejected_and_only_briefly() {
    reject(headers("Unary"), FairAdmission.CONNECTION_BACKLOG);
    client.server.advanceTimeBy(60, TimeUnit.MILLISECONDS);

    assertThat(send(headers("Unary"), LARGE).events).containsExactly("cancel");
    assertThat(client.frames())
        .singleElement()
        .asString()
        .contains("grpc-status=8", "the connection sends more");
    assertThat(client.reservedBytes()).isZero();
    assertThat(send(headers("Unary"), 100).messages).hasSize(1);
    assertThat(send(headers("OtherUnary"), LARGE).messages).hasSize(1);
    assertThat(send(headers("Unary").add("concord-keyspace", "other"), LARGE).messages).hasSize(1);

    client.server.advanceTimeBy(60, TimeUnit.MILLISECONDS);
    assertThat(send(headers("Unary"), LARGE).messages).hasSize(1);
  }

  @Test
  void other_limits_and_forwarded_calls_leave_the_gate_open() {
    reject(headers("Unary"), "concordkv: the keyspace exceeds its rate limit");
    reject(headers("Unary").add("concord-passed-on", ""), FairAdmission.CONNECTION_BACKLOG);

    assertThat(send(headers("Unary"), LARGE).messages).hasSize(1);
  }
}
