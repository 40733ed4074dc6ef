package io.concordkv.sim.chaos;

import com.google.protobuf.ByteString;
import io.concordkv.client.ClientException;
import io.concordkv.client.ConcordClient;
import io.concordkv.proto.etcdserverpb.Compare;
import io.concordkv.proto.etcdserverpb.DeleteRangeRequest;
import io.concordkv.proto.etcdserverpb.PutRequest;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.etcdserverpb.RequestOp;
import io.concordkv.proto.etcdserverpb.TxnRequest;
import io.concordkv.proto.mvccpb.KeyValue;
import io.concordkv.sim.check.CallOutcome;
import io.concordkv.sim.check.KeyAction;
import io.concordkv.sim.check.RecordedCall;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;

/// Clients that read, write, delete and compare a few keys, and record each call with its result.
/// The keys change regularly, so the history of each key stays short enough for the check.
final class RegisterWorkload {
  private static final int KEYS = 3;
  private static final long GENERATION_NANOS = 1_000_000_000L;

  private final ConcurrentLinkedQueue<RecordedCall> calls = new ConcurrentLinkedQueue<>();
  private final AtomicLong numbers = new AtomicLong();
  private final long begun = System.nanoTime();

  /// Returns all calls made so far.
  List<RecordedCall> history() {
    return List.copyOf(calls);
  }

  /// A call that returns its result. It throws if the result is unknown.
  private interface Work {
    CallOutcome run();
  }

  /// Makes one call as client `number`.
  void act(int number, ConcordClient client, SplittableRandom chance) {
    long generation = (System.nanoTime() - begun) / GENERATION_NANOS;
    // One call in four uses the keys of the previous generation.
    long at = Math.max(0, generation - (chance.nextInt(4) == 0 ? 1 : 0));
    var key = "r/" + at + "/" + chance.nextInt(KEYS);
    var bytes = ByteString.copyFromUtf8(key);
    switch (chance.nextInt(8)) {
      case 0, 1, 2 -> record(number, key, new KeyAction.Get(), () -> saw(get(client, bytes)));
      case 3, 4 -> {
        long value = numbers.incrementAndGet();
        boolean previous = chance.nextBoolean();
        record(number, key, new KeyAction.Put(value), () -> put(client, bytes, value, previous));
      }
      case 5 -> record(number, key, new KeyAction.Delete(), () -> delete(client, bytes));
      default -> compareAndPut(number, client, key, bytes);
    }
  }

  private void record(int number, String key, KeyAction action, Work work) {
    long invoked = System.nanoTime() - begun;
    CallOutcome outcome;
    try {
      outcome = work.run();
    } catch (ClientException.Unreachable | ClientException.Rejected notDone) {
      return;
    } catch (ClientException unknown) {
      if (!(action instanceof KeyAction.Get)) {
        calls.add(
            new RecordedCall(
                number, key, action, new CallOutcome.Unknown(), invoked, RecordedCall.NEVER));
      }
      return;
    }
    calls.add(new RecordedCall(number, key, action, outcome, invoked, System.nanoTime() - begun));
  }

  private static List<KeyValue> get(ConcordClient client, ByteString key) {
    return client.kv().range(RangeRequest.newBuilder().setKey(key).build()).getKvsList();
  }

  private static CallOutcome saw(List<KeyValue> pairs) {
    return new CallOutcome.Saw(number(pairs));
  }

  private static long number(List<KeyValue> pairs) {
    return pairs.isEmpty()
        ? RecordedCall.ABSENT
        : Long.parseLong(pairs.getFirst().getValue().toStringUtf8());
  }

  private static PutRequest put(ByteString key, long value, boolean previous) {
    return PutRequest.newBuilder()
        .setKey(key)
        .setValue(ByteString.copyFromUtf8(Long.toString(value)))
        .setPrevKv(previous)
        .build();
  }

  private static CallOutcome put(
      ConcordClient client, ByteString key, long value, boolean previous) {
    var answer = client.kv().put(put(key, value, previous));
    return previous
        ? saw(answer.hasPrevKv() ? List.of(answer.getPrevKv()) : List.of())
        : new CallOutcome.Done();
  }

  private static CallOutcome delete(ConcordClient client, ByteString key) {
    return saw(
        client
            .kv()
            .delete(DeleteRangeRequest.newBuilder().setKey(key).setPrevKv(true).build())
            .getPrevKvsList());
  }

  private void compareAndPut(int number, ConcordClient client, String key, ByteString bytes) {
    long expected;
    try {
      expected = number(get(client, bytes));
    } catch (ClientException unanswered) {
      return;
    }
    long value = numbers.incrementAndGet();
    var compare = Compare.newBuilder().setKey(bytes);
    if (expected == RecordedCall.ABSENT) {
      compare.setTarget(Compare.CompareTarget.VERSION).setVersion(0);
    } else {
      compare
          .setTarget(Compare.CompareTarget.VALUE)
          .setValue(ByteString.copyFromUtf8(Long.toString(expected)));
    }
    var read = RangeRequest.newBuilder().setKey(bytes);
    var txn =
        TxnRequest.newBuilder()
            .addCompare(compare)
            .addSuccess(RequestOp.newBuilder().setRequestPut(put(bytes, value, false)))
            .addFailure(RequestOp.newBuilder().setRequestRange(read))
            .build();
    record(
        number,
        key,
        new KeyAction.CompareAndPut(expected, value),
        () -> {
          var answer = client.kv().txn(txn);
          return answer.getSucceeded()
              ? new CallOutcome.Done()
              : saw(answer.getResponses(0).getResponseRange().getKvsList());
        });
  }
}
