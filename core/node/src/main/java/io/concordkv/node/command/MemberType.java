package io.concordkv.node.command;

import io.concordkv.base.CorruptionError;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;

/// The role of a member in the cluster.
public enum MemberType {
  /// It has the data and a vote.
  VOTER(0),
  /// It has the data, and no vote yet.
  LEARNER(1),
  /// It has a vote and knows where entries stand, but keeps none of the data and never leads.
  WITNESS(2);

  private final int number;

  MemberType(int number) {
    this.number = number;
  }

  public static void write(ByteWriter out, MemberType type) {
    out.u8(type.number);
  }

  public static MemberType read(ByteReader in) {
    int number = in.u8();
    return switch (number) {
      case 0 -> VOTER;
      case 1 -> LEARNER;
      case 2 -> WITNESS;
      default -> throw new CorruptionError("unknown member type " + number);
    };
  }
}
