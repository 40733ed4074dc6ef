package io.concordkv.edge.call;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.concordkv.base.budget.MemoryAccount;
import io.concordkv.base.budget.MemoryBudget;
import io.concordkv.base.budget.MemoryReservation;
import io.concordkv.base.budget.MemoryUse;
import io.concordkv.edge.arrival.ReservedRequest;
import io.concordkv.edge.local.ParsedRequest;
import io.concordkv.edge.memory.LimitTrailer;
import io.concordkv.proto.etcdserverpb.Compare;
import io.concordkv.proto.etcdserverpb.PutRequest;
import io.concordkv.proto.etcdserverpb.TxnRequest;
import io.grpc.KnownLength;
import io.grpc.Status;
import java.io.ByteArrayInputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;

final class RequestParserTest {
  private static final int LIMIT = 100;
  private static final MemoryAccount MEMORY =
      MemoryBudget.ofHeap(128 << 20).account(MemoryUse.REQUESTS, "default");

  private final RequestParser<PutRequest> inbound =
      new RequestParser<>(PutRequest.parser(), PutRequest::getDescriptor, LIMIT, MEMORY, true);

  @Test
  void a_message_is_read_with_its_size() {
    var put = put(10);
    assertThat(inbound.parse(new Whole(put)))
        .isEqualTo(new ReceivedMessage.Message<>(parsed(put), put.length, put.length));
  }

  @Test
  void a_small_message_of_too_many_objects_is_refused_before_it_is_parsed() {
    var parser =
        new RequestParser<>(TxnRequest.parser(), TxnRequest::getDescriptor, 2 << 20, MEMORY, true);
    var compares = Collections.nCopies(1_000_000, Compare.getDefaultInstance());
    var txn = TxnRequest.newBuilder().addAllCompare(compares).build().toByteArray();
    assertThat(parser.parse(new Whole(txn)))
        .isInstanceOfSatisfying(
            ReceivedMessage.Refused.class,
            refused -> {
              assertThat(refused.why().getDescription()).isEqualTo("etcdserver: too many requests");
              assertThat(LimitTrailer.of(refused.why())).contains("the limit for requests");
            });
  }

  @Test
  void a_large_request_is_reserved_before_the_transport_frees_its_bytes() {
    var put = put(100_000);
    var held = new ArrayList<MemoryReservation>();
    final class Arrived extends ByteArrayInputStream implements KnownLength, ReservedRequest {
      Arrived() {
        super(put);
      }

      @Override
      public void replaceReservation(MemoryReservation parsed, boolean wholeCall) {
        assertThat(parsed.bytes()).isGreaterThan(put.length);
        held.add(parsed);
      }
    }
    for (boolean wholeCall : List.of(true, false)) {
      var parser =
          new RequestParser<>(
              PutRequest.parser(), PutRequest::getDescriptor, 2 << 20, MEMORY, wholeCall);
      var received = parser.parse(new Arrived());
      try (var reserved = held.removeLast()) {
        long left = wholeCall ? 0 : reserved.bytes();
        assertThat(received)
            .isEqualTo(new ReceivedMessage.Message<>(parsed(put), put.length, left));
      }
      assertThat(parser.parse(new Whole(put))).isInstanceOf(ReceivedMessage.Message.class);
      assertThat(MEMORY.heldBytes()).isZero();
    }
  }

  @Test
  void a_message_at_the_limit_is_read_and_one_above_it_refused() {
    assertThat(inbound.parse(new Whole(put(LIMIT - 5))))
        .isInstanceOf(ReceivedMessage.Message.class);
    refused(
        Status.Code.RESOURCE_EXHAUSTED,
        "grpc: received message larger than max (101 vs. 100)",
        inbound.parse(new Whole(put(LIMIT - 4))));
  }

  @Test
  void a_stream_of_unknown_length_is_read_up_to_the_limit() {
    var compressed = new ByteArrayInputStream(put(1000));
    refused(
        Status.Code.RESOURCE_EXHAUSTED,
        "grpc: received message larger than max (101 vs. 100)",
        inbound.parse(compressed));
    assertThat(inbound.parse(new ByteArrayInputStream(put(10))))
        .isInstanceOf(ReceivedMessage.Message.class);
  }

  @Test
  void a_local_request_is_not_parsed_again_but_has_the_same_limit() {
    var put = parsed(put(10));

    assertThat(inbound.parse(new ParsedRequest(put))).extracting("value").isSameAs(put);
    assertThat(new ParsedRequest(put)).hasBinaryContent(put(10));
    assertThat(inbound.parse(new ParsedRequest(parsed(put(LIMIT)))))
        .isInstanceOf(ReceivedMessage.Refused.class);
  }

  @Test
  void a_truncated_field_is_refused() {
    var put = put(10);
    refused(
        Status.Code.INTERNAL,
        "grpc: error unmarshalling request: proto: cannot parse invalid wire-format data",
        inbound.parse(new Whole(Arrays.copyOf(put, put.length - 1))));
  }

  private static void refused(Status.Code code, String text, ReceivedMessage<PutRequest> received) {
    assertThat(received)
        .isInstanceOfSatisfying(
            ReceivedMessage.Refused.class,
            refused -> {
              assertThat(refused.why().getCode()).isEqualTo(code);
              assertThat(refused.why().getDescription()).isEqualTo(text);
            });
  }

  /// Encodes a put with a value of `value` bytes. The message is five bytes larger.
  private static byte[] put(int value) {
    return PutRequest.newBuilder()
        .setKey(ByteString.copyFromUtf8("k"))
        .setValue(ByteString.copyFrom(new byte[value]))
        .build()
        .toByteArray();
  }

  private static PutRequest parsed(byte[] put) {
    try {
      return PutRequest.parseFrom(put);
    } catch (com.google.protobuf.InvalidProtocolBufferException e) {
      throw new IllegalStateException(e);
    }
  }

  /// Like the streams of grpc-java for uncompressed messages.
  private static final class Whole extends ByteArrayInputStream implements KnownLength {
    Whole(byte[] bytes) {
      super(bytes);
    }
  }
}
