package io.concordkv.cli.overload;

import static io.concordkv.cli.overload.RawFrames.compressed;
import static io.concordkv.cli.overload.RawFrames.headers;
import static io.concordkv.cli.overload.RawFrames.message;
import static io.concordkv.cli.overload.WorstCalls.text;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import io.concordkv.proto.etcdserverpb.DefragmentRequest;
import io.concordkv.proto.etcdserverpb.DeleteRangeRequest;
import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.concordkv.proto.etcdserverpb.MaintenanceGrpc;
import io.concordkv.proto.etcdserverpb.PutRequest;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.etcdserverpb.RequestOp;
import io.concordkv.proto.etcdserverpb.TxnRequest;
import io.concordkv.proto.etcdserverpb.WatchCreateRequest;
import io.concordkv.proto.etcdserverpb.WatchGrpc;
import io.concordkv.proto.etcdserverpb.WatchRequest;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Headers;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;

/// The data and the calls that a seed gives to a member. Each seed has every kind of load, with
/// other sizes and in another order.
final class GeneratedLoads implements AutoCloseable {
  static final int REQUEST_BYTES = 12_000_000;

  /// Two for each thread of the member.
  private static final int CONNECTIONS = 16;

  private static final int BLOCK_BYTES = 8 << 10;
  private static final int OPERATIONS = 128;
  private static final int WIDE_WINDOW = 1 << 30;
  private static final String PUT = KVGrpc.getPutMethod().getFullMethodName();
  private static final String WATCH = WatchGrpc.getWatchMethod().getFullMethodName();
  private static final String TXN = KVGrpc.getTxnMethod().getFullMethodName();

  interface Steps {
    void run() throws IOException, Http2Exception;
  }

  /// @param stores whether it only prepares the data
  record Load(String name, boolean stores, Steps steps) {
    Load(String name, Steps steps) {
      this(name, false, steps);
    }
  }

  /// Keys with a common prefix. The versions of a key are written one after the other.
  private record Shape(String name, int keys, int versions, int valueBytes) {
    RangeRequest.Builder range() {
      return RangeRequest.newBuilder().setKey(text(name + "/")).setRangeEnd(text(name + "0"));
    }
  }

  private final Random random;
  private final int port;
  private final RawCalls calls;
  private final List<RawFrames> open = new ArrayList<>();
  private long revision = 1;

  GeneratedLoads(long seed, int port) {
    random = new Random(seed * 0x9E3779B97F4A7C15L);
    this.port = port;
    calls = new RawCalls(port);
  }

  List<Load> all() {
    int small = random.nextInt(850, 1000);
    var shapes =
        List.of(
            new Shape("history", random.nextInt(7000, 8000), BLOCK_BYTES / small + 1, small),
            new Shape("many", random.nextInt(20_000, 30_000), 1, random.nextInt(40)),
            new Shape("large", random.nextInt(8, 16), 2, random.nextInt(100_000, 1_000_000)));
    var middle = new ArrayList<Load>();
    var loads = new ArrayList<Load>();
    for (var shape : shapes) {
      loads.add(new Load("puts of " + shape, true, () -> write(shape)));
      middle.add(new Load("ranges of " + shape, () -> read(shape)));
      middle.add(new Load("unread ranges of " + shape, () -> leaveUnread(shape)));
    }
    loads.add(new Load("flush", true, this::flush));
    middle.add(new Load("unread small events", () -> watchSlowly(random.nextInt(20), 150)));
    middle.add(new Load("unread large events", () -> watchSlowly(random.nextInt(300_000), 5)));
    middle.add(new Load("compressed requests", this::sendCompressed));
    middle.add(new Load("requests with many fields", this::sendManyFields));
    middle.add(new Load("many headers", this::sendManyHeaders));
    Collections.shuffle(middle, random);
    loads.addAll(middle);
    shapes.forEach(shape -> loads.add(new Load("deletion of " + shape, () -> delete(shape))));
    return loads;
  }

  private RawCalls.Outcome succeeds(MethodDescriptor<?, ?> method, MessageLite request) {
    var outcome = calls.run("default", method, request);
    assertThat(outcome.code()).as(outcome.text()).isEqualTo(Status.Code.OK);
    return outcome;
  }

  private void change(MethodDescriptor<?, ?> method, MessageLite request) {
    var _ = succeeds(method, request);
    revision++;
  }

  private static PutRequest put(String key, int valueBytes) {
    var value = ByteString.copyFrom(new byte[valueBytes]);
    return PutRequest.newBuilder().setKey(text(key)).setValue(value).build();
  }

  private void write(Shape shape) {
    int step = Math.clamp(1_000_000 / (shape.valueBytes + 1), 1, OPERATIONS);
    for (int first = 0; first < shape.keys; first += step) {
      var puts = TxnRequest.newBuilder();
      for (int key = first; key < Math.min(shape.keys, first + step); key++) {
        puts.addSuccessBuilder().setRequestPut(put(shape.name + "/" + key, shape.valueBytes));
      }
      var request = puts.build();
      for (int version = 0; version < shape.versions; version++) {
        change(KVGrpc.getTxnMethod(), request);
      }
    }
  }

  private void flush() {
    var _ = succeeds(MaintenanceGrpc.getDefragmentMethod(), DefragmentRequest.getDefaultInstance());
  }

  private RangeRequest.Builder anyRange(Shape shape) {
    return shape
        .range()
        .setRevision(random.nextBoolean() ? 0 : revision - 1)
        .setLimit(random.nextInt(3) == 0 ? random.nextInt(shape.keys) : 0)
        .setKeysOnly(random.nextInt(5) == 0);
  }

  private void read(Shape shape) {
    assertThat(succeeds(KVGrpc.getRangeMethod(), shape.range().build()).bytes())
        .isGreaterThan((long) shape.keys * shape.valueBytes);
    var sorted =
        anyRange(shape)
            .setSortTargetValue(random.nextInt(5))
            .setSortOrder(RangeRequest.SortOrder.DESCEND);
    var _ = calls.run(random.nextInt(1, 4), "default", KVGrpc.getRangeMethod(), one(sorted));
    var _ = calls.run(2, "default", KVGrpc.getRangeStreamMethod(), one(anyRange(shape)));
    var txn = TxnRequest.newBuilder();
    txn.addSuccessBuilder().setRequestRange(anyRange(shape));
    var _ = succeeds(KVGrpc.getTxnMethod(), txn.build());
    txn.addSuccessBuilder().setRequestPut(put("other", 1));
    change(KVGrpc.getTxnMethod(), txn.build());
  }

  private static List<MessageLite> one(MessageLite.Builder request) {
    return List.of(request.build());
  }

  private RawFrames connect(int windowBytes) throws IOException {
    open.add(new RawFrames(port, windowBytes));
    return open.getLast();
  }

  private void leaveUnread(Shape shape) throws IOException, Http2Exception {
    for (int i = random.nextInt(3, 7); i > 0; i--) {
      var method = random.nextBoolean() ? KVGrpc.getRangeMethod() : KVGrpc.getRangeStreamMethod();
      var client = connect(0);
      var request = message(anyRange(shape).build());
      client.awaitHeaders(client.call(headers(method.getFullMethodName()), request, true));
    }
  }

  /// The window of a stream has room for the responses that confirm its watches.
  private void watchSlowly(int valueBytes, int puts) throws IOException, Http2Exception {
    int watches = random.nextInt(40, 80);
    var create = message(watch(WatchCreateRequest.newBuilder().setKey(text("watched"))));
    for (int i = random.nextInt(100, 150); i > 0; i--) {
      var client = connect(100 * watches);
      int stream = client.begin(headers(WATCH), false);
      for (int watch = 0; watch < watches; watch++) {
        client.send(stream, create, create.length, false);
      }
      client.awaitHeaders(stream);
    }
    var put = put("watched", valueBytes);
    for (int i = 0; i < puts; i++) {
      change(KVGrpc.getPutMethod(), put);
    }
  }

  private static WatchRequest watch(WatchCreateRequest.Builder watch) {
    return WatchRequest.newBuilder().setCreateRequest(watch).build();
  }

  /// The member refuses these puts for their size, or for their unknown lease.
  private void sendCompressed() throws IOException, Http2Exception {
    for (int excess : List.of(-1_000_000, 1_000_000)) {
      var put = put("compressed", REQUEST_BYTES + excess).toBuilder().setLease(1);
      var request = excess < 0 ? put.clearKey() : put;
      sendAtOnce(headers(PUT).add("grpc-encoding", "gzip"), compressed(request.build()));
    }
  }

  private void sendManyFields() throws IOException, Http2Exception {
    var read = RequestOp.newBuilder().setRequestRange(RangeRequest.getDefaultInstance()).build();
    var reads = Collections.nCopies(random.nextInt(100_000, 150_000), read);
    sendAtOnce(headers(TXN), message(TxnRequest.newBuilder().addAllSuccess(reads).build()));
  }

  /// HPACK encodes a repeated header in one byte.
  private void sendManyHeaders() throws IOException, Http2Exception {
    for (int count : List.of(random.nextInt(1000, 30_000), random.nextInt(250_000, 300_000))) {
      var headers = headers(PUT);
      for (int i = 0; i < count; i++) {
        headers.add("a", "b");
      }
      sendAtOnce(headers, message(PutRequest.getDefaultInstance()));
    }
  }

  /// A client keeps small requests until it is asked for its state, so they leave together.
  private void sendAtOnce(Http2Headers headers, byte[] request) throws IOException, Http2Exception {
    var clients = new ArrayList<RawFrames>();
    for (int i = 0; i < CONNECTIONS; i++) {
      clients.add(connect(WIDE_WINDOW));
      var _ = clients.getLast().call(headers, request, true);
    }
    for (var client : clients) {
      var _ = client.isConnected();
    }
    for (var client : clients) {
      assertThat(client.outcome(1)).doesNotStartWith("0 ");
    }
  }

  /// The deleted pairs go to the caller, to watchers, and many times to a transaction.
  private void delete(Shape shape) throws IOException, Http2Exception {
    var range = shape.range();
    var watch =
        WatchCreateRequest.newBuilder()
            .setKey(range.getKey())
            .setRangeEnd(range.getRangeEnd())
            .setStartRevision(revision + 1)
            .setPrevKv(true);
    for (int i = random.nextInt(40, 60); i > 0; i--) {
      var client = connect(100);
      client.awaitHeaders(client.call(headers(WATCH), message(watch(watch)), false));
    }
    change(
        KVGrpc.getDeleteRangeMethod(),
        DeleteRangeRequest.newBuilder()
            .setKey(range.getKey())
            .setRangeEnd(range.getRangeEnd())
            .setPrevKv(true)
            .build());
    var past = RequestOp.newBuilder().setRequestRange(range.setRevision(revision - 1)).build();
    var txn =
        TxnRequest.newBuilder().addAllSuccess(Collections.nCopies(random.nextInt(30, 60), past));
    txn.addSuccessBuilder().setRequestPut(put("other", 1));
    var outcome = calls.run("default", KVGrpc.getTxnMethod(), txn.build());
    assertThat(outcome.code()).as(outcome.text()).isIn(Status.Code.OK, Status.Code.UNKNOWN);
    revision++;
    disconnect();
    // The client waits for a response to each request, and the second response has the events.
    var requests = List.of(watch(watch), WatchRequest.getDefaultInstance());
    assertThat(calls.run(1, "default", WatchGrpc.getWatchMethod(), requests).getFirst().answers())
        .isGreaterThanOrEqualTo(2);
  }

  /// Closes the connections of the latest load.
  void disconnect() throws IOException {
    for (var client : open) {
      client.close();
    }
    open.clear();
  }

  @Override
  public void close() throws IOException {
    disconnect();
    calls.close();
  }
}
