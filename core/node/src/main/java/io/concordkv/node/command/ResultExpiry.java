package io.concordkv.node.command;

/// Removes the results of keyed writes up to a log index from the memory of a shard.
public sealed interface ResultExpiry extends Command.TableChange
    permits ArchiveResults, ForgetResults {
  long upTo();

  /// False if the entries up to [#upTo] are older than any resent request, so their gaps end.
  boolean early();
}
