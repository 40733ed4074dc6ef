package io.concordkv.cli.command;

import io.concordkv.client.ConcordClient;
import io.concordkv.client.KvClient;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/// The option `--idempotency-key` of the commands that make one write.
final class IdempotencyOption {
  static final String NAME = "--idempotency-key";

  @Option(
      names = NAME,
      paramLabel = "KEY",
      description = "write once for this key; a repetition within 24 hours prints the first result")
  private @Nullable String key;

  /// Returns the keys of `client`, for the write of the command.
  KvClient kv(ConcordClient client) {
    try {
      return key == null ? client.kv() : client.kv().withIdempotencyKey(key);
    } catch (IllegalArgumentException invalid) {
      throw ClientCommand.badArguments(NAME + ": " + invalid.getMessage());
    }
  }
}
