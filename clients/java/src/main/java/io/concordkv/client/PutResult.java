package io.concordkv.client;

import java.util.Optional;

/// The result of one put of [KvClient#putAll].
///
/// @param revision the revision of the put in its key's shard; 0 after a failure
/// @param failure the exception that a single put would have thrown. After
///   [ClientException.OutcomeUnknown], the put may have been applied
public record PutResult(long revision, Optional<ClientException> failure) {
  /// Whether the put is committed.
  public boolean succeeded() {
    return failure.isEmpty();
  }
}
