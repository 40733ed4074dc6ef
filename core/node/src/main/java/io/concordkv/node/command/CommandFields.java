package io.concordkv.node.command;

/// Receives the description of a command, for the dump of a log.
public interface CommandFields {
  /// The sort of the command, before all fields.
  CommandFields kind(String kind);

  CommandFields number(String name, long value);

  CommandFields text(String name, String value);
}
