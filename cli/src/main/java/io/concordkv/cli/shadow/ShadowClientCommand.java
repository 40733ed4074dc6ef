package io.concordkv.cli.shadow;

import io.concordkv.cli.command.ClientCommand;
import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.cli.print.OutputFormat;
import io.concordkv.cli.source.MigrationLog;
import io.concordkv.client.ClientException;
import io.concordkv.client.ClientOptions;
import io.concordkv.member.discovery.NameCaches;
import io.concordkv.member.print.ShownText;
import io.concordkv.shadow.ShadowObstacle;
import io.concordkv.shadow.ShadowOperator;
import java.io.IOException;
import java.io.UncheckedIOException;

/// Connects a [ShadowOperator] to the keyspace, the terminal and the exit code.
abstract class ShadowClientCommand extends ClientCommand implements ShadowOperator.Terminal {
  abstract void run(ShadowOperator operator, ShadowKeyspace keyspace) throws InterruptedException;

  @Override
  public void run() throws IOException, InterruptedException {
    checkOptions();
    // The probes of etcd need its current addresses, and the reason for a failed lookup.
    NameCaches.disable();
    try (var keyspace = new ShadowKeyspace(login(options().client(session())))) {
      run(
          new ShadowOperator(new ProcessHost(new MigrationLog(session().err())), keyspace, this),
          keyspace);
    } catch (ShadowObstacle obstacle) {
      var code =
          switch (obstacle.outcome()) {
            case REFUSED -> ExitCode.ERROR;
            case UNKNOWN -> ExitCode.INTERRUPTED;
            case INCOMPLETE -> ExitCode.NOT_READY;
          };
      throw new CommandFailure(code, ShownText.of(String.valueOf(obstacle.getMessage())));
    } catch (ClientException.Rejected rejected) {
      if (!ShadowKeyspace.isAboutLogin(rejected)) {
        throw rejected;
      }
      throw new CommandFailure(
          ExitCode.ERROR,
          rejected.getMessage()
              + ". This needs the root of the keyspace. If the shadow has the users of etcd, give --user=root:PASSWORD of etcd");
    } catch (UncheckedIOException failure) {
      throw failure.getCause();
    }
  }

  void checkOptions() {
    refuse(OutputFormat.FIELDS);
  }

  ClientOptions login(ClientOptions given) {
    return given;
  }

  boolean hasConsent() {
    return false;
  }

  @Override
  public void say(String line) {
    out().line(ShownText.of(line));
    out().flush();
  }

  @Override
  public void confirm(String effect) {
    try {
      if (!hasConsent()) {
        requireConsent(ShownText.of(effect));
      }
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }
}
