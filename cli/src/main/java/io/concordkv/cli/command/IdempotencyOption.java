package io.concordkv.cli.command;

import io.concordkv.client.ConcordClient;
import io.concordkv.client.KvClient;
import io.concordkv.client.internal.RawStoreCalls;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/// The option `--idempotency-key` of the commands that make one write.
public final class IdempotencyOption {
  static final String NAME = "--idempotency-key";

  @Option(
      names = NAME,
      paramLabel = "KEY",
      description = "write once for this key; a repetition within 24 hours prints the first result")
  private @Nullable String key;

  /// Returns the keys of `client`, for the write of the command.
  KvClient kv(ConcordClient client) {
    return key == null ? client.kv() : keyed(key, client.kv()::withIdempotencyKey);
  }

  /// Returns the calls for the commit of the command, with the idempotency key if one is given.
  public RawStoreCalls store(ConcordClient client) {
    var store = client.internal().store();
    return key == null ? store : keyed(key, store::withIdempotencyKey);
  }

  private static <T> T keyed(String key, Function<String, T> view) {
    try {
      return view.apply(key);
    } catch (IllegalArgumentException invalid) {
      throw ClientCommand.badArguments(NAME + ": " + invalid.getMessage());
    }
  }
}
