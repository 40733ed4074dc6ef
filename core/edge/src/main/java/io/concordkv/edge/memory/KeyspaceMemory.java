package io.concordkv.edge.memory;

import io.concordkv.base.budget.MemoryAccount;
import io.concordkv.base.budget.MemoryBudget;
import io.concordkv.base.budget.MemoryUse;
import io.concordkv.edge.spec.MethodSpec;
import io.concordkv.edge.spec.MethodTrait;
import io.grpc.InternalMetadata;
import io.grpc.Metadata;

/// The accounts from which the calls to one keyspace reserve. Any thread may call it.
public final class KeyspaceMemory {
  /// Estimated memory of a call without its headers and its request, with a small response.
  public static final long CALL_BYTES = 8 << 10;

  /// The same for an idle stream, and for a virtual thread that waits.
  public static final long STREAM_BYTES = 4 << 10;

  /// Overhead of an unsent message: its buffer, its promise and its place in the queues.
  public static final long MESSAGE_BYTES = 320;

  /// Overhead of the name or the value of a header.
  private static final int HEADER_BYTES = 24;

  private final MemoryBudget budget;
  private final String keyspace;
  private final MemoryAccount requests;
  private final MemoryAccount answers;
  private final MemoryAccount watches;
  private final MemoryAccount keepAlives;

  /// @param keyspace its name, also for the calls to one of its shards
  public KeyspaceMemory(MemoryBudget budget, String keyspace) {
    this.budget = budget;
    this.keyspace = keyspace;
    requests = budget.account(MemoryUse.REQUESTS, keyspace);
    answers = budget.account(MemoryUse.ANSWERS, keyspace);
    watches = budget.account(MemoryUse.WATCHES, keyspace);
    // Too many watches must not end the leases.
    keepAlives = budget.account(MemoryUse.WATCHES, keyspace + " leases");
  }

  /// Separate accounts for the calls of operators, which pass while clients overload the member.
  public KeyspaceMemory ofOperators() {
    return new KeyspaceMemory(budget, keyspace + " operators");
  }

  public String keyspace() {
    return keyspace;
  }

  public MemoryAccount requests() {
    return requests;
  }

  /// For calls with [MethodTrait#RELEASES] while other calls have exhausted [#requests].
  public MemoryAccount releases() {
    return budget.account(MemoryUse.REQUESTS, keyspace + " releases");
  }

  public MemoryAccount answers() {
    return answers;
  }

  public MemoryAccount watches() {
    return watches;
  }

  /// The account for the open calls of a method.
  public MemoryAccount of(MethodSpec<?, ?> method) {
    if (method.has(MethodTrait.RENEWS_LEASES)) {
      return keepAlives;
    }
    return method.has(MethodTrait.WAITS) ? watches : requests;
  }

  /// The memory of the headers of a call.
  public static long bytes(Metadata headers) {
    long bytes = 0;
    for (var part : InternalMetadata.serialize(headers)) {
      bytes += HEADER_BYTES + part.length;
    }
    return bytes;
  }
}
