package io.concordkv.node.command;

import io.concordkv.backup.journal.JournalItem;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.node.auth.AuthCopy;
import io.concordkv.txn.TransactionId;
import java.util.List;

/// The commands for the journal of a shard, and for a shard as a copy. Each may be repeated.
///
/// A `stamp` names the state of the default shard from which the sender has derived the command. A
/// shard refuses a lower stamp than it has seen, so a deposed sender changes nothing.
public sealed interface JournalCommand extends Command.TableChange {
  /// Starts or stops the storage of records. Positions count on after the first start.
  record Recording(boolean on, long stamp) implements JournalCommand {}

  /// Deletes the records up to a position.
  record Trim(long upTo) implements JournalCommand {}

  /// Changes the role. The other fields count only if a standby becomes a primary.
  ///
  /// @param floor the least new position, or 0 if positions continue and records are stored
  /// @param bumpsRevision whether `floor` holds for the revision, too
  record SetRole(ShardRole role, long stamp, long floor, boolean bumpsRevision)
      implements JournalCommand {
    /// Sets the role, and leaves the revision as it is.
    public static SetRole withoutBump(ShardRole role, long stamp) {
      return new SetRole(role, stamp, 0, false);
    }
  }

  /// Stores items from number `first` on. The first command with a new stamp deletes later ones.
  ///
  /// @param standby whether the shard takes this role. Otherwise it goes on serving its own data
  record Stage(long stamp, boolean standby, long first, List<JournalItem> items)
      implements JournalCommand {}

  /// Applies staged items, if `first` is the next number. Only small changes share a command.
  record Replay(long first, List<JournalItem> items) implements JournalCommand {}

  /// Applies the staged piece of a base with this number. Each replica reads it from its own state,
  /// so the log does not carry it again.
  record LoadPiece(long number) implements JournalCommand {}

  /// Ends an intent in a standby, for its promotion.
  record Settle(long stamp, TransactionId transaction, boolean committed)
      implements JournalCommand {}

  /// Bumps the revision of a standby before [Settle]. Its source may have given the next revisions
  /// to other changes.
  record Bump(long stamp, long floor) implements JournalCommand {}

  /// Replaces all users and roles of a shard that is being restored. An open shard ignores it.
  record SetUsers(long stamp, AuthCopy users) implements JournalCommand {}

  @Override
  default CommandKind kind() {
    return CommandKind.JOURNAL;
  }

  @Override
  default void write(ByteWriter out) {
    switch (this) {
      case Recording(var on, var stamp) -> out.u8(1).flag(on).varint(stamp);
      case Trim(var upTo) -> out.u8(2).varint(upTo);
      case SetRole(var role, var stamp, var floor, var bumps) ->
          out.u8(3).text(role.name()).varint(stamp).varint(floor).flag(bumps);
      case Stage(var stamp, var standby, var first, var items) ->
          out.u8(4)
              .varint(stamp)
              .flag(standby)
              .varint(first)
              .list(items, (w, item) -> item.write(w));
      case Replay(var first, var items) ->
          out.u8(5).varint(first).list(items, (w, item) -> item.write(w));
      case Settle(var stamp, var transaction, var committed) -> {
        TransactionCodec.writeId(out.u8(6).varint(stamp), transaction);
        out.flag(committed);
      }
      case Bump(var stamp, var floor) -> out.u8(7).varint(stamp).varint(floor);
      case SetUsers(var stamp, var users) -> users.encode(out.u8(8).varint(stamp));
      case LoadPiece(var number) -> out.u8(9).varint(number);
    }
  }

  static JournalCommand read(ByteReader in) {
    int kind = in.u8();
    return switch (kind) {
      case 1 -> new Recording(in.flag(), in.varint());
      case 2 -> new Trim(in.varint());
      case 3 ->
          new SetRole(
              StoredNames.read(ShardRole.values(), in), in.varint(), in.varint(), in.flag());
      case 4 -> new Stage(in.varint(), in.flag(), in.varint(), in.list(JournalItem::read));
      case 5 -> new Replay(in.varint(), in.list(JournalItem::read));
      case 6 -> new Settle(in.varint(), TransactionCodec.readId(in), in.flag());
      case 7 -> new Bump(in.varint(), in.varint());
      case 8 -> new SetUsers(in.varint(), AuthCopy.decode(in));
      case 9 -> new LoadPiece(in.varint());
      default -> throw EnvelopeCodec.unknown("a log entry has a journal command of kind " + kind);
    };
  }

  @Override
  default void describe(CommandFields out) {
    var fields = out.kind("journal");
    switch (this) {
      case Recording(var on, _) -> fields.text("recording", on ? "on" : "off");
      case Trim(var upTo) -> fields.number("trim", upTo);
      case SetRole set -> fields.text("role", set.role.name()).number("floor", set.floor);
      case Stage stage -> fields.number("stage", stage.first).number("items", stage.items.size());
      case Replay(var first, var items) ->
          fields.number("replay", first).number("items", items.size());
      case LoadPiece(var number) -> fields.number("load", number);
      case Bump(_, var floor) -> fields.number("bump", floor);
      case SetUsers(_, var users) -> fields.number("users", users.users().size());
      case Settle(_, var id, var committed) ->
          fields.text(committed ? "commit" : "abort", id.toString());
    }
  }
}
