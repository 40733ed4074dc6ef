package io.concordkv.bench.kubernetes;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.concordkv.bench.ParallelTasks;
import io.concordkv.proto.etcdserverpb.Compare;
import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.concordkv.proto.etcdserverpb.PutRequest;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.etcdserverpb.RequestOp;
import io.concordkv.proto.etcdserverpb.TxnRequest;
import io.concordkv.proto.mvccpb.KeyValue;
import io.grpc.Channel;
import java.nio.ByteBuffer;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLongArray;

/// The objects of one kind, such as pods. A value follows from its number and version, so each
/// response can be checked. It begins with the time of its write.
final class StoredResource {
  /// Values are windows of this, and compress to about a half.
  private static final ByteString CONTENT = content();

  private static final int DIGITS = 9;

  final ByteString prefix;
  final ByteString end;
  final int count;
  private final int valueBytes;
  private final Channel channel;
  private final AtomicLongArray revisions;
  private final AtomicLongArray versions;

  StoredResource(Channel channel, String kind, int count, int valueBytes) {
    this.channel = channel;
    this.count = count;
    this.valueBytes = valueBytes;
    prefix = ByteString.copyFromUtf8("/registry/" + kind + "/");
    end = ByteString.copyFromUtf8("/registry/" + kind + "0");
    revisions = new AtomicLongArray(count);
    versions = new AtomicLongArray(count);
  }

  private static ByteString content() {
    var bytes = new byte[64 << 20];
    new SplittableRandom(1).nextBytes(bytes);
    for (int at = 128; at < bytes.length; at += 128) {
      System.arraycopy(bytes, 0, bytes, at, 64);
    }
    return UnsafeByteOperations.unsafeWrap(bytes);
  }

  static void require(boolean holds, String rule) {
    if (!holds) {
      throw new IllegalStateException("an answer breaks this rule: " + rule);
    }
  }

  KVGrpc.KVBlockingStub kv() {
    return KVGrpc.newBlockingStub(channel).withDeadlineAfter(30, TimeUnit.MINUTES);
  }

  ByteString key(int number) {
    return prefix.concat(
        ByteString.copyFromUtf8("namespace/workload-6d4cf56db6-" + (100_000_000 + number)));
  }

  ByteString body(int number, long version) {
    int from = new SplittableRandom(version << 32 | number).nextInt(CONTENT.size() - valueBytes);
    return CONTENT.substring(from, from + valueBytes - Long.BYTES);
  }

  /// Returns the number of the object.
  int check(KeyValue pair) {
    int number =
        Integer.parseInt(pair.getKey().substring(pair.getKey().size() - DIGITS + 1).toStringUtf8());
    require(
        pair.getValue().substring(Long.BYTES).equals(body(number, pair.getVersion())),
        "a value is that of its version");
    return number;
  }

  /// Creates or updates an object with a guard. One thread at a time may write it.
  void write(int number) {
    var key = key(number);
    var time = ByteString.copyFrom(ByteBuffer.allocate(Long.BYTES).putLong(0, System.nanoTime()));
    var put =
        PutRequest.newBuilder()
            .setKey(key)
            .setValue(time.concat(body(number, versions.get(number) + 1)));
    var answer =
        kv().txn(
                TxnRequest.newBuilder()
                    .addCompare(
                        Compare.newBuilder()
                            .setKey(key)
                            .setTarget(Compare.CompareTarget.MOD)
                            .setModRevision(revisions.get(number)))
                    .addSuccess(RequestOp.newBuilder().setRequestPut(put))
                    .addFailure(
                        RequestOp.newBuilder()
                            .setRequestRange(RangeRequest.newBuilder().setKey(key)))
                    .build());
    require(answer.getSucceeded(), "the guard of the only writer holds");
    revisions.set(number, answer.getHeader().getRevision());
    versions.incrementAndGet(number);
  }

  /// Creates all objects, in a scattered order.
  void create() {
    ParallelTasks.run(count, 64, turn -> write((int) (turn * (long) Integer.MAX_VALUE % count)));
  }

  /// Returns the revision of the store.
  long get(int number) {
    long least = revisions.get(number);
    var answer = kv().range(RangeRequest.newBuilder().setKey(key(number)).build());
    require(
        check(answer.getKvs(0)) == number && answer.getKvs(0).getModRevision() >= least,
        "a get is not stale");
    return answer.getHeader().getRevision();
  }
}
