package io.concordkv.cli.engine;

import io.concordkv.base.CorruptionError;
import io.concordkv.base.env.FileException;
import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.embedded.StoppedException;
import java.util.function.Supplier;

/// Turns failures of a store or its backups into messages for the user.
final class StoreFailures {
  private StoreFailures() {}

  static <T> T of(Supplier<T> work) {
    try {
      return work.get();
    } catch (FileException | StoppedException failed) {
      throw new CommandFailure(ExitCode.IO, String.valueOf(failed.getMessage()));
    } catch (CorruptionError damaged) {
      throw new CommandFailure(ExitCode.INVALID_INPUT, String.valueOf(damaged.getMessage()));
    }
  }
}
