package io.concordkv.sim.shadow;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.mvcc.KeyValue;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.Result;
import io.concordkv.mvcc.Span;
import io.concordkv.node.HostedShard;
import io.concordkv.node.api.Answer;
import io.concordkv.node.api.Reply;
import io.concordkv.node.command.ShadowCommand;
import io.concordkv.proto.etcdserverpb.AlarmMember;
import io.concordkv.proto.v1.ShadowStatus;
import io.concordkv.shadow.ShadowMessages;
import io.concordkv.shadow.ShadowObstacle;
import io.concordkv.shadow.ShadowStore;
import io.concordkv.sim.standby.SimSite;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Predicate;

/// The default keyspace of simulated members, as one process reaches it.
///
/// @param losesResponse whether the process gets no response to a command
record SiteKeyspace(SimProcess process, SimSite site, Predicate<ShadowCommand> losesResponse)
    implements ShadowStore {
  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  private <T> T call(BiConsumer<HostedShard, Reply<T>> request) {
    return process.call(
        site.name,
        TIMEOUT,
        response ->
            site.any()
                .ifPresentOrElse(
                    node ->
                        request.accept(
                            node.defaultShard(),
                            Reply.from(response::complete, response::completeExceptionally)),
                    () -> response.completeExceptionally(new SimProcess.NoResponse(site.name))));
  }

  static Operation.Put put(String key) {
    return new Operation.Put(Bytes.of(key), Bytes.EMPTY, 0, false, false, false);
  }

  /// The key of each revision from 2 on. The member may lag.
  List<String> keys() {
    var all = RangeQuery.of(Span.prefix(Bytes.EMPTY));
    return this.<Answer<Result.Ranged>>call((shard, reply) -> shard.range(all, true, reply))
        .value()
        .pairs()
        .stream()
        .sorted(Comparator.comparingLong(KeyValue::modRevision))
        .map(pair -> StandardCharsets.UTF_8.decode(pair.key().toByteBuffer()).toString())
        .toList();
  }

  /// The keys up to `revision`, which the keyspace has.
  List<String> keys(long revision) {
    var keys = keys();
    if (keys.size() + 1 < revision) {
      throw new ShadowObstacle("a member lags");
    }
    return keys.subList(0, (int) revision - 1);
  }

  @Override
  public ShadowStatus status() {
    return ShadowMessages.status(call((shard, reply) -> shard.shadow().status(reply)));
  }

  @Override
  public ShadowStatus apply(ShadowCommand command) {
    boolean lost = losesResponse.test(command);
    var after = ShadowMessages.status(call((shard, reply) -> shard.shadow().apply(command, reply)));
    if (lost) {
      throw new SimProcess.NoResponse(site.name);
    }
    return after;
  }

  /// No run fills or damages the keyspace.
  @Override
  public List<AlarmMember> alarms() {
    return List.of();
  }

  @Override
  public Failure classify(RuntimeException failure) {
    return switch (failure) {
      case ConcordException refusal when refusal.code() == ErrorCode.SHADOW_CHANGED ->
          Failure.CONFLICT;
      case ConcordException _, SimProcess.NoResponse _ -> Failure.UNAVAILABLE;
      default -> Failure.OTHER;
    };
  }
}
