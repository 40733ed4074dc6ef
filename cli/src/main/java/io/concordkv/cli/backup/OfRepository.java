package io.concordkv.cli.backup;

import io.concordkv.backup.repository.Repository;
import io.concordkv.backup.store.BackupException;
import io.concordkv.backup.store.BlockCompression;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.env.Env;
import io.concordkv.base.real.RealEnv;
import io.concordkv.base.wiring.Completion;
import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.member.backup.ReadAheadStore;
import io.concordkv.member.config.ConfigException;
import io.concordkv.member.config.EncryptionSettings;
import io.concordkv.member.config.ServerSetting;
import io.concordkv.member.print.ShownText;
import io.concordkv.member.repository.TargetUrl;
import io.concordkv.member.restoration.OnLoop;
import java.io.IOException;
import java.nio.file.Path;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// A command that reads or writes a repository from this machine.
abstract class OfRepository extends OfBackups {
  private static final long CACHE_BYTES = 16 << 20;

  @Parameters(
      arity = "0..1",
      paramLabel = "REPOSITORY",
      description = "a directory or s3://BUCKET/PREFIX")
  private String url = "";

  @Option(
      names = "--key-file",
      paramLabel = "FILE",
      description =
          "the keys of an encrypted repository (default: CONCORD_BACKUP_KEY_FILE, then the keys in CONCORD_ENCRYPTION_KEY_FILE or _COMMAND)")
  private String keyFile = "";

  @Option(names = "--plain", description = "do not use encryption, even if keys are configured")
  boolean plain;

  /// Shows the reads during [#reading]; otherwise null.
  private @Nullable ProgressLine readProgress;

  private int reads;

  abstract void runOn(Repository repository) throws IOException;

  /// Runs work that reads an unknown number of objects on this thread, and shows their count.
  <T> T reading(Supplier<T> work) {
    try (var line = new ProgressLine(session().err())) {
      readProgress = line;
      return work.get();
    } finally {
      readProgress = null;
    }
  }

  private synchronized void showRead() {
    var line = readProgress;
    if (line != null) {
      line.show("reading the repository: " + counted(++reads, "object"));
    }
  }

  @Override
  public void run() throws IOException {
    var _ = json();
    if (url.isBlank()) {
      throw badArguments("a repository is needed: a directory or s3://BUCKET/PREFIX");
    } else if (plain && !keyFile.isEmpty()) {
      throw badArguments("--plain and --key-file are mutually exclusive");
    }
    try (var store = TargetUrl.parse(url).open(session().environment(), this::warn)) {
      runOn(
          new Repository(
              new ReadAheadStore(store, CACHE_BYTES, this::showRead),
              plain ? null : EncryptionSettings.backupKeys(this::keySetting),
              RealEnv::randomBytes,
              BlockCompression.NATIVE));
    } catch (BackupException failed) {
      throw new CommandFailure(
          failed.kind() == BackupException.Kind.DAMAGED ? ExitCode.INVALID_INPUT : ExitCode.ERROR,
          ShownText.of(failed.reason()));
    } catch (ConfigException unreadable) {
      throw failure(String.valueOf(unreadable.getMessage()));
    }
  }

  private String keySetting(ServerSetting setting) {
    return setting == ServerSetting.BACKUP_KEY_FILE && !keyFile.isEmpty()
        ? keyFile
        : session().environment().getOrDefault("CONCORD_" + setting.name(), "");
  }

  /// Runs `work` on an event loop, and waits for its result.
  static <T> T await(BiConsumer<Env, Completion<T>> work) {

    return OnLoop.<Supplier<T>>await(
            Path.of(""),
            "backup",
            (env, then) ->
                work.accept(
                    env,
                    Completion.of(
                        result -> then.accept(() -> result),
                        error ->
                            then.accept(() -> {
                              throw failure(error);
                            }))))
        .get();
  }

  static CommandFailure failure(ConcordException error) {
    return new CommandFailure(
        error.code() == ErrorCode.BACKUP_DAMAGED ? ExitCode.INVALID_INPUT : ExitCode.ERROR,
        ShownText.of(String.valueOf(error.getMessage())));
  }
}
