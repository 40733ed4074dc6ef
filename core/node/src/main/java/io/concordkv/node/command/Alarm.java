package io.concordkv.node.command;

/// An alarm of the cluster: a problem of one member that restricts the requests of all.
///
/// @param member the member with the problem, or 0 if it concerns the whole cluster
/// @param type [#NO_SPACE], [#CORRUPT], or another number of etcd's `AlarmType`, which has no
///   effect
public record Alarm(long member, int type) {
  /// The data exceeds the storage quota of the member.
  public static final int NO_SPACE = 1;

  /// The data of the member differs from that of the others.
  public static final int CORRUPT = 2;

  /// The name of the type in the API of etcd.
  public String typeName() {
    return switch (type) {
      case NO_SPACE -> "NOSPACE";
      case CORRUPT -> "CORRUPT";
      default -> Integer.toString(type);
    };
  }

  /// The text of etcd, as in `Status`.
  @Override
  public String toString() {
    var text = "alarm:" + typeName();
    return member == 0 ? text : "memberID:" + Long.toUnsignedString(member) + " " + text;
  }
}
