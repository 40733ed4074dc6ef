package io.concordkv.node.journal;

import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import java.util.List;

/// The facts from the commit point of a restore.
///
/// @param task that of the [DestinationState]
/// @param tried whether a trial copy has checked the items of `default`, and gives it its users
/// @param notes sentences for the operator about the protection of the restored keyspaces
public record RestoreDecision(long task, boolean tried, List<String> notes) {
  static final RestoreDecision NONE = new RestoreDecision(0, false, List.of());

  void write(ByteWriter out) {
    out.varint(task).flag(tried).list(notes, ByteWriter::text);
  }

  static RestoreDecision read(ByteReader in) {
    return new RestoreDecision(in.varint(), in.flag(), in.list(ByteReader::text));
  }
}
