package io.concordkv.server.keyspace;

import io.concordkv.base.ErrorCode;
import io.concordkv.base.budget.MemoryBudget;
import io.concordkv.server.local.LocalMethods;
import io.concordkv.server.memory.KeyspaceMemory;
import io.concordkv.server.memory.PassedMemory;
import io.concordkv.server.metrics.MetricSamples;
import io.concordkv.server.metrics.MetricSource;
import io.concordkv.server.wire.ErrorStatuses;
import io.grpc.Channel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/// Passes the calls to a keyspace on to a node that has a replica, streams included.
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

  private final NodeChannels channels;
  private final MemoryBudget budget;
  private final BiConsumer<ServerCall<?, ?>, Metadata> describe;
  private final BiFunction<ServerServiceDefinition, String, ServerServiceDefinition> audited;
  private final LongAdder calls = new LongAdder();

  /// With a budget of its own, for the whole heap.
  ///
  /// @deprecated use the constructor with a memory budget
  @Deprecated
  @SuppressWarnings("InlineMeSuggester")
  public RequestProxy(NodeChannels channels) {
    this(channels, MemoryBudget.ofHeap(Runtime.getRuntime().maxMemory()));
  }

  public RequestProxy(NodeChannels channels, MemoryBudget budget) {
    this(channels, budget, (_, _) -> {}, (service, _) -> service);
  }

  /// @param describe adds the client of a call to the headers for the next node
  /// @param audited adds the audit log to a service of a keyspace
  public RequestProxy(
      NodeChannels channels,
      MemoryBudget budget,
      BiConsumer<ServerCall<?, ?>, Metadata> describe,
      BiFunction<ServerServiceDefinition, String, ServerServiceDefinition> audited) {
    this.describe = describe;
    this.audited = audited;
    this.budget = budget;
    this.channels = channels;
  }

  /// The number of calls that this node has passed on.
  public long calls() {
    return calls.sum();
  }

  /// Returns the methods of `services`. Each passes its calls on to one of `nodes`.
  ///
  /// @param raw whether answers stay encoded; otherwise they are messages, as the JSON gateway
  ///   needs them
  public LocalMethods methods(
      Collection<ServerServiceDefinition> services,
      String keyspace,
      List<Long> nodes,
      boolean raw) {
    return new LocalMethods(
        services.stream().map(service -> passedOn(service, keyspace, nodes, raw)).toList());
  }

  private ServerServiceDefinition passedOn(
      ServerServiceDefinition service, String keyspace, List<Long> nodes, boolean raw) {
    var definition = ServerServiceDefinition.builder(service.getServiceDescriptor().getName());
    for (var method : service.getMethods()) {
      if (raw) {
        var descriptor = method.getMethodDescriptor();
        definition.addMethod(
            passedOn(
                descriptor.toBuilder(PassedMessages.INSTANCE, PassedMessages.INSTANCE).build(),
                keyspace,
                nodes));
      } else {
        definition.addMethod(withMessages(method, keyspace, nodes));
      }
    }
    return audited.apply(definition.build(), keyspace);
  }

  /// As [#passedOn(MethodDescriptor, String, List)], with answers as messages.
  private <A> ServerMethodDefinition<byte[], A> withMessages(
      ServerMethodDefinition<?, A> method, String keyspace, List<Long> nodes) {
    var descriptor = method.getMethodDescriptor();
    return passedOn(
        descriptor.toBuilder(PassedMessages.INSTANCE, descriptor.getResponseMarshaller()).build(),
        keyspace,
        nodes);
  }

  private <A> ServerMethodDefinition<byte[], A> passedOn(
      MethodDescriptor<byte[], A> method, String keyspace, List<Long> nodes) {
    return ServerMethodDefinition.create(
        method,
        (call, headers) -> {
          var channel = headers.containsKey(PASSED_TWICE) ? null : channels.to(nodes);
          return channel == null ? refuse(call) : pass(method, call, headers, keyspace, channel);
        });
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
        .start(
            UnsentCalls.explained(channel),
            headers,
            onward -> new PassedCall<>(call, onward).start(headers));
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
  }
}
