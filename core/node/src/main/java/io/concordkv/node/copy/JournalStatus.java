package io.concordkv.node.copy;

import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.node.command.Alarm;
import io.concordkv.node.command.ShardRole;
import io.concordkv.node.command.StoredNames;
import io.concordkv.node.shard.ShardStateMachine;

/// The state of a shard at its leader, for copies.
///
/// @param replayed the number of applied items
/// @param records the number of transaction records, without copies
/// @param corrupt whether it has this alarm
/// @param shadow whether it is a shadow whose clients use etcd, or are returning there
public record JournalStatus(
    ShardRole role,
    long position,
    long revision,
    long replayed,
    long intents,
    long records,
    boolean corrupt,
    boolean shadow) {
  static JournalStatus of(ShardStateMachine shard) {
    var journal = shard.journal();
    return new JournalStatus(
        journal.role(),
        journal.position(),
        shard.store().revision(),
        journal.replayed(),
        shard.transactions().intents().size(),
        shard.transactions().records().size(),
        shard.notices().alarms().stream().anyMatch(alarm -> alarm.type() == Alarm.CORRUPT),
        shard.tables().shadow().refusal() != null);
  }

  /// Whether no transaction is open.
  public boolean isDrained() {
    return intents == 0 && records == 0;
  }

  void write(ByteWriter out) {
    out.text(role.name())
        .varint(position)
        .varint(revision)
        .varint(replayed)
        .varint(intents)
        .varint(records)
        .flag(corrupt);
    if (shadow) {
      // The flag is optional in the format, and members of 1.2 omit it, too.
      out.flag(true);
    }
  }

  static JournalStatus read(ByteReader in) {
    return new JournalStatus(
        StoredNames.read(ShardRole.values(), in),
        in.varint(),
        in.varint(),
        in.varint(),
        in.varint(),
        in.varint(),
        in.flag(),
        in.remaining() > 0 && in.flag());
  }
}
