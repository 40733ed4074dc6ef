package io.concordkv.edge.keyspace;

import io.concordkv.base.ErrorCode;
import io.concordkv.base.budget.MemoryBudget;
import io.concordkv.edge.forward.ReplicaCalls;
import io.concordkv.edge.forward.ReplicaChoice;
import io.concordkv.edge.local.LocalMethods;
import io.concordkv.edge.memory.KeyspaceMemory;
import io.concordkv.edge.memory.PassedMemory;
import io.concordkv.edge.metrics.MetricSamples;
import io.concordkv.edge.metrics.MetricSource;
import io.concordkv.edge.wire.ErrorStatuses;
import io.concordkv.node.members.MemberCalls;
import io.grpc.Channel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Passes the calls to a keyspace on to a node that has a replica, streams included.
/// [ReplicaChoice] names that node.
///
/// A call is passed on at most twice, since the replica of the second node may not have arrived
/// yet. The headers [#PASSED] and [#PASSED_TWICE] mark it, so two nodes with different shard maps
/// cannot send a call back and forth. The value of the first one is the address that the client
/// called, if that selected the keyspace.
public final class RequestProxy implements MetricSource {
  static final Metadata.Key<String> PASSED =
      Metadata.Key.of("concord-passed-on", Metadata.ASCII_STRING_MARSHALLER);
  static final Metadata.Key<String> PASSED_TWICE =
      Metadata.Key.of("concord-passed-on-twice", Metadata.ASCII_STRING_MARSHALLER);

  private final ReplicaCalls replicas;
  private final MemoryBudget budget;
  private final BiConsumer<ServerCall<?, ?>, Metadata> describe;
  private final BiFunction<ServerServiceDefinition, String, ServerServiceDefinition> audited;
  private final LongAdder calls = new LongAdder();

  /// @param describe adds the client of a call to the headers for the next node
  /// @param audited adds the audit log to a service of a keyspace
  public RequestProxy(
      NodeChannels channels,
      MemoryBudget budget,
      BiConsumer<ServerCall<?, ?>, Metadata> describe,
      BiFunction<ServerServiceDefinition, String, ServerServiceDefinition> audited) {
    this(channels, null, budget, describe, audited);
  }

  /// Internal.
  ///
  /// @param frames carries small calls, or is null if gRPC carries all
  public RequestProxy(
      NodeChannels channels,
      @Nullable MemberCalls frames,
      MemoryBudget budget,
      BiConsumer<ServerCall<?, ?>, Metadata> describe,
      BiFunction<ServerServiceDefinition, String, ServerServiceDefinition> audited) {
    this.describe = describe;
    this.audited = audited;
    this.budget = budget;
    replicas =
        new ReplicaCalls(channels.liveness(), member -> channels.to(List.of(member)), frames);
  }

  /// The number of calls that this node has passed on.
  public long calls() {
    return calls.sum();
  }

  /// Returns the methods of `services`. Each passes its calls on to one of `nodes`.
  ///
  /// @param raw whether responses stay encoded; otherwise they are messages, as the JSON gateway
  ///   needs them
  public LocalMethods methods(
      Collection<ServerServiceDefinition> services,
      String keyspace,
      List<Long> nodes,
      boolean raw) {
    var choice = ReplicaChoice.among(nodes);
    return methodsOfShard(services, keyspace, () -> choice, raw);
  }

  /// Returns the methods of `services`. Each passes its calls on to the replica that the current
  /// `choice` selects.
  public LocalMethods methodsOfShard(
      Collection<ServerServiceDefinition> services,
      String keyspace,
      Supplier<ReplicaChoice> choice,
      boolean raw) {
    return new LocalMethods(
        services.stream().map(service -> passedOn(service, keyspace, choice, raw)).toList());
  }

  private ServerServiceDefinition passedOn(
      ServerServiceDefinition service,
      String keyspace,
      Supplier<ReplicaChoice> choice,
      boolean raw) {
    var definition = ServerServiceDefinition.builder(service.getServiceDescriptor().getName());
    for (var method : service.getMethods()) {
      if (raw) {
        var descriptor = method.getMethodDescriptor();
        definition.addMethod(
            passedOn(
                descriptor.toBuilder(PassedMessages.INSTANCE, PassedMessages.INSTANCE).build(),
                keyspace,
                choice));
      } else {
        definition.addMethod(withMessages(method, keyspace, choice));
      }
    }
    return audited.apply(definition.build(), keyspace);
  }

  /// Returns a method that passes encoded requests on, and responds with messages.
  private <A> ServerMethodDefinition<byte[], A> withMessages(
      ServerMethodDefinition<?, A> method, String keyspace, Supplier<ReplicaChoice> choice) {
    var descriptor = method.getMethodDescriptor();
    return passedOn(
        descriptor.toBuilder(PassedMessages.INSTANCE, descriptor.getResponseMarshaller()).build(),
        keyspace,
        choice);
  }

  private <A> ServerMethodDefinition<byte[], A> passedOn(
      MethodDescriptor<byte[], A> method, String keyspace, Supplier<ReplicaChoice> choice) {
    return ServerMethodDefinition.create(
        method,
        (call, headers) -> {
          if (headers.containsKey(PASSED_TWICE)) {
            return refuse(call);
          }
          var channel = replicas.to(choice.get(), () -> probeHeaders(keyspace));
          return pass(method, call, headers, keyspace, channel);
        });
  }

  private static Metadata probeHeaders(String keyspace) {
    var headers = selecting(new Metadata(), keyspace);
    headers.put(PASSED, "");
    headers.put(PASSED_TWICE, "");
    return headers;
  }

  /// Returns the address with which a client selected the keyspace; null if it sent the header.
  ///
  /// @param authority the address in the call, which may come from another node
  public static @Nullable String address(Metadata headers, @Nullable String authority) {
    var passed = headers.get(PASSED);
    if (passed != null) {
      return passed.isEmpty() ? null : passed;
    }
    return headers.containsKey(SelectedKeyspace.HEADER) ? null : authority;
  }

  private static <A> ServerCall.Listener<byte[]> refuse(ServerCall<byte[], A> call) {
    call.close(ErrorStatuses.of(ErrorCode.NO_REPLICA_HERE), new Metadata());
    return new ServerCall.Listener<>() {};
  }

  /// Returns a copy of `received` that selects a keyspace or shard by its name.
  static Metadata selecting(Metadata received, String keyspace) {
    var headers = new Metadata();
    headers.merge(received);
    headers.discardAll(SelectedKeyspace.HEADER);
    headers.discardAll(ShardName.KEY);
    var name = ShardName.parse(keyspace);
    headers.put(SelectedKeyspace.HEADER, name.keyspace());
    if (name.shard() != null) {
      headers.put(ShardName.KEY, name.shard());
    }
    return headers;
  }

  private <A> ServerCall.Listener<byte[]> pass(
      MethodDescriptor<byte[], A> method,
      ServerCall<byte[], A> call,
      Metadata received,
      String keyspace,
      Channel channel) {
    calls.increment();
    var address = address(received, call.getAuthority());
    var headers = selecting(received, keyspace);
    headers.put(
        received.containsKey(PASSED) ? PASSED_TWICE : PASSED, address == null ? "" : address);
    describe.accept(call, headers);
    boolean raw = method.getResponseMarshaller() instanceof PassedMessages;
    return new PassedMemory<>(
            new KeyspaceMemory(budget, ShardName.parse(keyspace).keyspace()), method, call, raw)
        .start(channel, headers, onward -> new PassedCall<>(call, onward).start(headers));
  }

  /// Whether the member that got a forwarded call has stopped, or lost its connection. Internal.
  public static boolean isLost(Status status) {
    return Objects.equals(PassedCall.LOST.getDescription(), status.getDescription());
  }

  /// Whether another member has passed on the call with these headers.
  public static boolean isPassed(Metadata headers) {
    return headers.containsKey(PASSED);
  }

  @Override
  public void collect(MetricSamples out) {
    out.counter(
        "concordkv_server_proxied_calls_total",
        "Calls forwarded to a member with a replica.",
        calls());
    out.counter(
        "concordkv_server_framed_calls_total",
        "Forwarded calls that used the peer connection instead of gRPC.",
        replicas.framedCalls());
  }
}
