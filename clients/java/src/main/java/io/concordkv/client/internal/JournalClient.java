package io.concordkv.client.internal;

import io.concordkv.proto.v1.JournalRequest;
import io.concordkv.proto.v1.JournalResponse;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/// The service `Journals`, on which backups and standby clusters are built. It needs the role
/// `root` of the default keyspace.
public interface JournalClient {
  /// Sends a call. A write is executed at most once.
  ///
  /// @param timeout replaces that of the client
  CompletableFuture<JournalResponse> send(JournalRequest request, boolean writes, Duration timeout);
}
