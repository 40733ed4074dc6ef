package io.concordkv.edge.call;

import com.google.protobuf.Message;
import io.concordkv.edge.memory.KeyspaceMemory;
import io.concordkv.edge.spec.MethodSpec;
import io.concordkv.edge.spec.MethodTrait;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.ServerCallHandler;
import io.grpc.ServerServiceDefinition;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Builds a service definition from the description and the handler of each method. A method keeps
/// its name and the encoding of its responses; [RequestParser] parses its requests.
public final class ServiceBuilder {
  private final ServerServiceDefinition.Builder service;
  private final LeaderRule leaderRule;
  private final MemberTypeRule memberTypeRule;
  private final PermissionRule permissionRule;
  private final @Nullable RateRule rateRule;
  private final KeyspaceMemory memory;
  private final SlowCalls slowCalls;
  private final int limitBytes;

  /// @param rateRule null for a whole sharded keyspace, whose shards apply the rate limit
  public ServiceBuilder(
      String name,
      LeaderRule leaderRule,
      MemberTypeRule memberTypeRule,
      PermissionRule permissionRule,
      @Nullable RateRule rateRule,
      KeyspaceMemory memory,
      SlowCalls slowCalls,
      int limitBytes) {
    this.service = ServerServiceDefinition.builder(name);
    this.leaderRule = leaderRule;
    this.memberTypeRule = memberTypeRule;
    this.permissionRule = permissionRule;
    this.rateRule = rateRule;
    this.memory = memory;
    this.slowCalls = slowCalls;
    this.limitBytes = limitBytes;
  }

  public <Q extends Message, A> ServiceBuilder unary(
      MethodSpec<Q, A> spec, UnaryMethod.Method<Q, A> run) {
    return unary(spec, _ -> {}, run);
  }

  /// Adds a unary method. `check` throws [io.concordkv.base.ConcordException] to refuse a request
  /// before its sender is known.
  public <Q extends Message, A> ServiceBuilder unary(
      MethodSpec<Q, A> spec, Consumer<Q> check, UnaryMethod.Method<Q, A> run) {
    var limited = rateRule == null ? run : rateRule.guard(spec, run);
    return add(
        spec,
        new UnaryMethod<>(
            spec, limited, leaderRule, memberTypeRule, permissionRule, check, memory, slowCalls));
  }

  public <Q extends Message, A> ServiceBuilder stream(
      MethodSpec<Q, A> spec, ServerCallHandler<ReceivedMessage<Q>, A> handler) {
    var guarded = new StreamMemory<>(memory.of(spec), permissionRule.guard(spec, handler));
    return add(spec, slowCalls.traced(memberTypeRule.guard(spec.members(), guarded)));
  }

  private <Q extends Message, A> ServiceBuilder add(
      MethodSpec<Q, A> spec, ServerCallHandler<ReceivedMessage<Q>, A> handler) {
    var requests =
        new RequestParser<>(
            spec.parser(),
            spec.emptyRequest()::getDescriptorForType,
            limitBytes,
            memory.requests(),
            spec.method().getType() == MethodType.UNARY && !spec.has(MethodTrait.WAITS));
    var method = spec.method().toBuilder(requests, spec.method().getResponseMarshaller());
    service.addMethod(method.setSchemaDescriptor(spec).build(), handler);
    return this;
  }

  public ServerServiceDefinition build() {
    return service.build();
  }
}
