package io.concordkv.bench;

import com.google.protobuf.ByteString;
import io.concordkv.proto.etcdserverpb.Compare;
import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.concordkv.proto.etcdserverpb.LeaseGrantRequest;
import io.concordkv.proto.etcdserverpb.LeaseGrpc;
import io.concordkv.proto.etcdserverpb.PutRequest;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.etcdserverpb.RequestOp;
import io.concordkv.proto.etcdserverpb.TxnRequest;
import io.grpc.Channel;
import io.grpc.MethodDescriptor;
import java.util.Arrays;
import java.util.SplittableRandom;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/// What clients ask for. Keys are drawn evenly from [#KEYS].
public enum ClientWorkload {
  PUT("put"),
  /// As our clients send it. Only on request, since etcd ignores the key.
  KEYED_PUT("keyed-put"),
  GET("get"),
  GET_SERIALIZABLE("get-serializable"),
  RANGE("range-100"),
  TXN("txn"),
  WATCH("watch"),
  WATCHED("put-10000-watchers"),
  GRANT("lease-grant"),
  LEASE("lease-keepalive");

  static final int KEYS = 10_000;
  private static final int VALUE_BYTES = 256;
  private static final int RANGE_KEYS = 100;

  static final String ALL =
      Arrays.stream(values()).map(workload -> workload.label).collect(Collectors.joining(","));

  private static final ByteString VALUE = value();

  private static final LeaseGrantRequest GRANT_REQUEST =
      LeaseGrantRequest.newBuilder().setTTL(600).build();

  final String label;

  ClientWorkload(String label) {
    this.label = label;
  }

  static ClientWorkload named(String label) {
    return Arrays.stream(values())
        .filter(workload -> workload.label.equals(label))
        .findFirst()
        .orElseThrow(
            () -> new IllegalArgumentException("no workload " + label + "; there are " + ALL));
  }

  /// Returns clients that use keys below `prefix`, ready to start. May block.
  ClientLoad load(ClientChannels channels, String prefix, AnswerCounter tally, int clients) {
    return switch (this) {
      case PUT -> unary(channels, clients, KVGrpc.getPutMethod(), i -> put(prefix, i)).load(tally);
      case KEYED_PUT ->
          unary(channels, clients, KVGrpc.getPutMethod(), i -> put(prefix, i)).keyed().load(tally);
      case GET ->
          unary(channels, clients, KVGrpc.getRangeMethod(), i -> get(prefix, i, false)).load(tally);
      case GET_SERIALIZABLE ->
          unary(channels, clients, KVGrpc.getRangeMethod(), i -> get(prefix, i, true)).load(tally);
      case RANGE ->
          unary(channels, clients, KVGrpc.getRangeMethod(), i -> range(prefix, i)).load(tally);
      case TXN -> unary(channels, clients, KVGrpc.getTxnMethod(), i -> txn(prefix, i)).load(tally);
      case WATCH ->
          new WatchLoad(channels, tally, clients, ByteString.copyFromUtf8(prefix + "seen"), VALUE);
      case WATCHED ->
          new WatchedPutLoad(
              channels,
              tally,
              clients,
              IntStream.range(0, KEYS).mapToObj(i -> key(prefix, i)).toList(),
              anyOf(i -> put(prefix, i)));
      case GRANT ->
          unary(channels, clients, LeaseGrpc.getLeaseGrantMethod(), _ -> GRANT_REQUEST).load(tally);
      case LEASE -> new LeaseLoad(channels, tally, clients);
    };
  }

  /// Writes every key and checks that the responses are right, since the loads do not look at
  /// responses.
  static void prepare(ClientChannels channels, String prefix) {
    var kv = KVGrpc.newBlockingStub((Channel) channels.get(0));
    for (int number = 0; number < KEYS; ) {
      var many = TxnRequest.newBuilder();
      for (int i = 0; i < 100; i++) {
        many.addSuccess(RequestOp.newBuilder().setRequestPut(put(prefix, number++)));
      }
      expect(kv.txn(many.build()).getSucceeded(), "keys are written");
    }
    expect(
        kv.range(get(prefix, 7, false)).getKvs(0).getValue().equals(VALUE),
        "a get finds its value");
    expect(kv.range(get(prefix, 7, true)).getKvsCount() == 1, "a serializable get finds its value");
    expect(kv.range(range(prefix, KEYS - 1)).getKvsCount() == RANGE_KEYS, "a range finds its keys");
    expect(kv.txn(txn(prefix, 7)).getSucceeded(), "a txn's comparison holds");
  }

  private static void expect(boolean holds, String what) {
    if (!holds) {
      throw new IllegalStateException("not so: " + what);
    }
  }

  private static UnaryCalls unary(
      ClientChannels channels,
      int clients,
      MethodDescriptor<?, ?> method,
      IntFunction<com.google.protobuf.MessageLite> request) {
    return new UnaryCalls(channels, clients, method, anyOf(request));
  }

  /// Requests for keys that are drawn at random.
  private static Supplier<byte[]> anyOf(IntFunction<com.google.protobuf.MessageLite> request) {
    var requests = new byte[KEYS][];
    Arrays.setAll(requests, number -> request.apply(number).toByteArray());
    var random = new SplittableRandom(1);
    return () -> requests[random.nextInt(requests.length)];
  }

  /// Clients that together put `count` new keys, in order.
  static ClientLoad newKeys(ClientChannels channels, AnswerCounter tally, int clients, int count) {
    var numbers = IntStream.range(0, count).iterator();
    return new UnaryCalls(
            channels,
            clients,
            KVGrpc.getPutMethod(),
            () -> put("", numbers.nextInt()).toByteArray())
        .load(tally)
        .limit(count);
  }

  private static ByteString key(String prefix, int number) {
    return ByteString.copyFromUtf8(prefix + "key-%06d".formatted(number));
  }

  private static PutRequest put(String prefix, int number) {
    return PutRequest.newBuilder().setKey(key(prefix, number)).setValue(VALUE).build();
  }

  private static RangeRequest get(String prefix, int number, boolean serializable) {
    return RangeRequest.newBuilder()
        .setKey(key(prefix, number))
        .setSerializable(serializable)
        .build();
  }

  private static RangeRequest range(String prefix, int number) {
    int from = Math.min(number, KEYS - RANGE_KEYS);
    return RangeRequest.newBuilder()
        .setKey(key(prefix, from))
        .setRangeEnd(key(prefix, from + RANGE_KEYS))
        .build();
  }

  private static TxnRequest txn(String prefix, int number) {
    return TxnRequest.newBuilder()
        .addCompare(
            Compare.newBuilder()
                .setKey(key(prefix, number))
                .setTarget(Compare.CompareTarget.VERSION)
                .setResult(Compare.CompareResult.GREATER)
                .setVersion(0))
        .addSuccess(RequestOp.newBuilder().setRequestPut(put(prefix, number)))
        .build();
  }

  private static ByteString value() {
    var bytes = new byte[VALUE_BYTES];
    new SplittableRandom(256).nextBytes(bytes);
    return ByteString.copyFrom(bytes);
  }
}
