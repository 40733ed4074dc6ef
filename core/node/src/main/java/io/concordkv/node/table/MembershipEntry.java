package io.concordkv.node.table;

import io.concordkv.base.ErrorCode;
import io.concordkv.node.command.CommandEnvelope;
import io.concordkv.node.command.EnvelopeCodec;
import io.concordkv.raft.Configuration;
import io.concordkv.raft.ConfigurationEntry;
import io.concordkv.storage.engine.WriteBatch;
import org.jspecify.annotations.Nullable;

/// An entry about members: a command, a configuration that takes effect, or both.
public record MembershipEntry(
    long index, @Nullable CommandEnvelope envelope, @Nullable Configuration configuration) {
  public static MembershipEntry of(long index, ConfigurationEntry entry) {
    var context = entry.context();
    return new MembershipEntry(
        index, context.isEmpty() ? null : EnvelopeCodec.decode(context), entry.next());
  }

  /// Returns the reason why the command was refused, or null if it was applied or the entry has
  /// none.
  public @Nullable ErrorCode apply(ShardTables tables, WriteBatch batch) {
    var refused = envelope == null ? null : tables.apply(envelope, index, batch);
    if (configuration != null) {
      tables.members().follow(configuration, batch);
    }
    return refused;
  }
}
