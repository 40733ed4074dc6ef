package io.concordkv.server.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.UnsafeByteOperations;
import io.concordkv.base.Bytes;
import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.concordkv.proto.etcdserverpb.RangeResponse;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusException;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Lists and watch events on their way from the arrays of their values into frames.
final class SlicedResponsesTest {
  private final WiredClient client = new WiredClient();
  private final Random random = new Random(1);

  @AfterEach
  void close() {
    client.close();
  }

  private WiredClient.Served open(int stream) {
    var served = client.start(stream, WiredClient.headers("Stream"), 1);
    served.call.sendHeaders(new Metadata());
    client.data(stream, new byte[0], true);
    var _ = client.frames();
    return served;
  }

  private byte[] value(int length) {
    var value = new byte[length];
    random.nextBytes(value);
    return value;
  }

  /// The slices of a list whose 1,000 values are the start of `array`.
  private List<Bytes> slicesOfList(byte[] array, int valueBytes) throws StatusException {
    var list = RangeResponse.newBuilder();
    for (int i = 0; i < 1000; i++) {
      list.addKvsBuilder().setValue(UnsafeByteOperations.unsafeWrap(array, 0, valueBytes));
    }
    var parts = AnswerBuffers.encode(KVGrpc.getRangeMethod(), list.build(), client.server.alloc());
    parts.forEach(AnswerPart::release);
    return ((AnswerPart.Slices) parts.getFirst()).slices();
  }

  @Test
  @SuppressWarnings("ReferenceEquality") // the same array shows that the value was not copied
  void a_list_refers_to_its_values() throws StatusException {
    var array = value(2072);
    assertThat(slicesOfList(array, 2048).stream().filter(slice -> slice.sharedArray() == array))
        .hasSize(1000);
  }

  @ParameterizedTest
  @ValueSource(ints = {50, 1000})
  void small_values_and_small_parts_of_arrays_retain_little_heap(int valueBytes)
      throws StatusException {
    var slices = slicesOfList(value(4096), valueBytes);
    assertThat(slices.stream().mapToInt(slice -> slice.sharedArray().length).sum())
        .isLessThan(1000 * valueBytes / 4);
  }

  @ParameterizedTest
  @ValueSource(ints = {20, 300, 5000, 70_000})
  void any_windows_deliver_the_exact_bytes_before_the_status(int maxValueBytes) {
    var served = open(1);
    var expected = new ByteArrayOutputStream();
    while (expected.size() < 500_000) {
      var values = random.ints(random.nextInt(30), 0, maxValueBytes).mapToObj(this::value);
      expected.writeBytes(WiredClient.framed(0, served.sendEvents(values.toArray(byte[][]::new))));
    }
    served.call.close(Status.OK, new Metadata());
    var frames = new ArrayList<>(client.frames());
    for (int window = 65_535; window < expected.size(); ) {
      assertThat(client.data.size()).isEqualTo(window);
      assertThat(served.events).doesNotContain("complete");
      int more = 1 + random.nextInt(random.nextBoolean() ? 20 : 150_000);
      window += more;
      client.window(1, more);
      frames.addAll(client.frames());
    }
    assertThat(client.data.toByteArray()).isEqualTo(expected.toByteArray());
    assertThat(frames.getLast()).isEqualTo("1 trailers grpc-status=0");
    assertThat(served.events).endsWith("complete");
  }

  @Test
  void the_events_of_many_streams_leave_in_one_buffer_of_their_size() {
    var streams = List.of(open(1), open(3), open(5));
    streams.forEach(served -> served.sendEvents(value(2048)));
    client.server.runPendingTasks();
    assertThat(client.server.outboundMessages())
        .singleElement()
        .isInstanceOfSatisfying(
            ByteBuf.class, buffer -> assertThat(buffer.capacity()).isLessThan(7000));
    assertThat(client.frames()).containsExactly("1 data 2062", "3 data 2062", "5 data 2062");
  }

  @Test
  void a_stream_becomes_ready_only_when_the_socket_has_taken_its_events() {
    var served = open(1);
    client.reading = false;
    served.sendEvents(value(40_000));
    assertThat(client.frames()).isEmpty();
    assertThat(served.call.isReady()).isFalse();
    client.reading = true;
    client.server.flush();
    assertThat(served.events).endsWith("ready");
  }

  @Test
  void a_response_retains_no_huge_array() throws StatusException {
    var list = RangeResponse.newBuilder();
    list.addKvsBuilder().setValue(UnsafeByteOperations.unsafeWrap(value(530_000)));
    var parts = AnswerBuffers.encode(KVGrpc.getRangeMethod(), list.build(), client.server.alloc());
    parts.forEach(AnswerPart::release);
    assertThat(parts)
        .filteredOn(AnswerPart.Slices.class::isInstance)
        .allMatch(part -> part.bytes() < 1000);
  }

  @Test
  void a_failed_write_closes_the_connection() {
    var served = open(1);
    var failing =
        new ChannelOutboundHandlerAdapter() {
          @Override
          public void write(ChannelHandlerContext context, Object frames, ChannelPromise promise) {
            ((ByteBuf) frames).release();
            context.pipeline().remove(this);
            promise.setFailure(new IOException("on purpose"));
          }
        };
    client.server.pipeline().addFirst(failing);
    served.sendEvents(value(200_000));
    assertThat(client.frames()).isEmpty();
    assertThat(client.server.isOpen()).isFalse();
  }
}
