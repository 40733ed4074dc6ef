package io.concordkv.node.keyed;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.Result;
import io.concordkv.node.HostedShard;
import io.concordkv.node.TestNodes;
import io.concordkv.node.api.Answer;
import io.concordkv.node.api.Caller;
import io.concordkv.node.api.IdempotencyKey;
import io.concordkv.node.api.Reply;
import java.util.ArrayList;
import java.util.List;

/// A request with an idempotency key.
final class KeyedCaller extends Caller implements Reply<Answer<Result>> {
  private final IdempotencyKey key;

  /// Its result, or the code of its error.
  final List<Object> outcome = new ArrayList<>();

  KeyedCaller(String key, long ageMillis) {
    this(IdempotencyKey.parse(Bytes.of(key), ageMillis));
  }

  KeyedCaller(IdempotencyKey key) {
    this.key = key;
  }

  static KeyedCaller first(String key) {
    return new KeyedCaller(key, IdempotencyKey.FIRST);
  }

  static String generated(long slot, long sequence) {
    return "concord.%032x.%d".formatted(slot, sequence);
  }

  KeyedCaller send(HostedShard shard, Mutation write) {
    shard.write(write, this);
    return this;
  }

  Object await(TestNodes nodes) {
    nodes.until("the write ends", () -> !outcome.isEmpty());
    return outcome.getFirst();
  }

  @Override
  public IdempotencyKey idempotencyKey() {
    return key;
  }

  @Override
  public Caller caller() {
    return this;
  }

  @Override
  public void done(Answer<Result> answer) {
    outcome.add(answer.value());
  }

  @Override
  public void failed(ConcordException error) {
    outcome.add(error.code());
  }
}
