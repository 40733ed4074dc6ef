package io.concordkv.node.command;

import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;

/// Deletes the results of keyed writes up to a log index. Leaders send it until the upgrade from
/// release 1.2, which has no archive, is finalized.
///
/// @param early whether they have not expired, so that a request for one of them may still come
public record ForgetResults(long upTo, boolean early) implements ResultExpiry {
  @Override
  public CommandKind kind() {
    return CommandKind.FORGET_RESULTS;
  }

  @Override
  public void write(ByteWriter out) {
    out.varint(upTo).flag(early);
  }

  static ForgetResults read(ByteReader in) {
    return new ForgetResults(in.varint(), in.flag());
  }

  @Override
  public void describe(CommandFields out) {
    out.kind("notice").number(early ? "resultsDroppedUpTo" : "resultsExpiredUpTo", upTo);
  }
}
