package io.concordkv.server.call;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import io.concordkv.server.auth.CallPermission;
import io.concordkv.server.auth.CallPermissions;
import io.concordkv.server.memory.KeyspaceMemory;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCallHandler;
import io.grpc.ServerServiceDefinition;
import java.util.function.Consumer;

/// Builds a service definition from its methods. Each method keeps its name and the encoding of its
/// answers; [RequestParser] parses its requests.
public final class ServiceBuilder {
  private final ServerServiceDefinition.Builder service;
  private final LeaderRule leaderRule;
  private final MemberTypeRule memberTypeRule;
  private final PermissionRule permissionRule;
  private final KeyspaceMemory memory;
  private final SlowCalls slowCalls;
  private final int limitBytes;

  public ServiceBuilder(
      String name,
      LeaderRule leaderRule,
      MemberTypeRule memberTypeRule,
      PermissionRule permissionRule,
      KeyspaceMemory memory,
      SlowCalls slowCalls,
      int limitBytes) {
    this.service = ServerServiceDefinition.builder(name);
    this.leaderRule = leaderRule;
    this.memberTypeRule = memberTypeRule;
    this.permissionRule = permissionRule;
    this.memory = memory;
    this.slowCalls = slowCalls;
    this.limitBytes = limitBytes;
  }

  public <Q extends MessageLite, A> ServiceBuilder unary(
      MethodDescriptor<Q, A> method, Parser<Q> parser, UnaryMethod.Method<Q, A> run) {
    return unary(method, parser, _ -> {}, run);
  }

  /// As [#unary(MethodDescriptor, Parser, Unary.Method)]. `check` throws
  /// [io.concordkv.base.ConcordException] to refuse a request before its sender is known.
  public <Q extends MessageLite, A> ServiceBuilder unary(
      MethodDescriptor<Q, A> method,
      Parser<Q> parser,
      Consumer<Q> check,
      UnaryMethod.Method<Q, A> run) {
    return add(
        method,
        parser,
        new UnaryMethod<>(
            run,
            leaderRule,
            memberTypeRule,
            permissionRule,
            permission(method),
            check,
            memory,
            slowCalls));
  }

  private static CallPermission permission(MethodDescriptor<?, ?> method) {
    return CallPermissions.of(method.getFullMethodName());
  }

  public <Q extends MessageLite, A> ServiceBuilder stream(
      MethodDescriptor<Q, A> method,
      Parser<Q> parser,
      ServerCallHandler<ReceivedMessage<Q>, A> handler) {
    return add(method, parser, memberTypeRule.guard(guarded(method, handler), false));
  }

  /// As [#stream], for a stream that learners serve, too.
  public <Q extends MessageLite, A> ServiceBuilder learnerStream(
      MethodDescriptor<Q, A> method,
      Parser<Q> parser,
      ServerCallHandler<ReceivedMessage<Q>, A> handler) {
    return add(method, parser, memberTypeRule.guard(guarded(method, handler), true));
  }

  private <Q, A> ServerCallHandler<ReceivedMessage<Q>, A> guarded(
      MethodDescriptor<Q, A> method, ServerCallHandler<ReceivedMessage<Q>, A> handler) {
    return new StreamMemory<>(memory.of(method), permissionRule.guard(permission(method), handler));
  }

  private <Q extends MessageLite, A> ServiceBuilder add(
      MethodDescriptor<Q, A> method,
      Parser<Q> parser,
      ServerCallHandler<ReceivedMessage<Q>, A> handler) {
    var requests = new RequestParser<>(parser, type(parser), limitBytes, memory.requests());
    service.addMethod(method.toBuilder(requests, method.getResponseMarshaller()).build(), handler);
    return this;
  }

  private static Descriptor type(Parser<?> parser) {
    try {
      return ((com.google.protobuf.Message) parser.parseFrom(ByteString.EMPTY))
          .getDescriptorForType();
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException("the empty message is valid for every type", e);
    }
  }

  public ServerServiceDefinition build() {
    return service.build();
  }
}
