package io.concordkv.cli.command;

import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.cli.print.LeasePrinter;
import io.concordkv.cli.text.NumberArguments;
import io.concordkv.client.ClientException;
import java.time.Duration;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "lease",
    description = "Manage leases, which delete their keys when they expire",
    subcommands = {
      LeaseCommand.Grant.class,
      LeaseCommand.Revoke.class,
      LeaseCommand.KeepAlive.class,
      LeaseCommand.TimeToLive.class,
      LeaseCommand.ListAll.class
    })
final class LeaseCommand {
  abstract static class LeaseAction extends ClientCommand {
    @Parameters(arity = "0..*", paramLabel = "argument")
    List<String> arguments = List.of();

    String only(String otherwise) {
      if (arguments.size() != 1) {
        throw badArguments(otherwise);
      }
      return arguments.getFirst();
    }

    long id(String otherwise) {
      return NumberArguments.leaseId(only(otherwise), "bad lease ID arg");
    }

    LeasePrinter leasePrinter() {
      return new LeasePrinter(out(), format());
    }
  }

  @Command(name = "grant", description = "Create a lease with a TTL in seconds")
  static final class Grant extends LeaseAction {
    @Override
    public void run() {
      refuseTable();
      var text = only("lease grant command needs TTL argument");
      long ttlSeconds;
      try {
        ttlSeconds = Long.parseLong(text);
      } catch (NumberFormatException e) {
        throw badArguments("bad TTL (" + NumberArguments.notSigned(text) + ")");
      }
      try {
        leasePrinter().granted(client().lease().grant(ttlSeconds));
      } catch (ClientException.Rejected e) {
        throw new CommandFailure(ExitCode.ERROR, "failed to grant lease (" + e.getMessage() + ")");
      }
    }
  }

  @Command(name = "revoke", description = "Revoke a lease and delete its keys")
  static final class Revoke extends LeaseAction {
    @Override
    public void run() {
      refuseTable();
      var id = id("lease revoke command needs 1 argument");
      try {
        leasePrinter().revoked(id, client().lease().revoke(id));
      } catch (ClientException.Rejected e) {
        throw new CommandFailure(ExitCode.ERROR, "failed to revoke lease (" + e.getMessage() + ")");
      }
    }
  }

  @Command(name = "keep-alive", description = "Renew a lease periodically")
  static final class KeepAlive extends LeaseAction {
    /// Pause before the next attempt if no member responded to a renewal.
    private static final Duration RETRY = Duration.ofMillis(200);

    @Option(names = "--once", description = "renew the lease once and exit")
    private boolean once;

    @Override
    public void run() throws InterruptedException {
      refuseTable();
      var id = id("lease keep-alive command needs lease ID as argument");
      if (once) {
        try {
          leasePrinter().kept(client().lease().keepAliveOnce(id));
        } catch (ClientException.Rejected e) {
          throw new CommandFailure(ExitCode.BAD_CONNECTION, String.valueOf(e.getMessage()));
        }
      } else {
        keep(id);
        out().line("lease %016x expired or revoked.".formatted(id));
      }
    }

    /// Renews the lease until it no longer exists or a renewal is too late.
    private void keep(long id) throws InterruptedException {
      boolean renewed = false;
      long deadlineNanos = 0;
      while (true) {
        long sentNanos = System.nanoTime();
        try {
          var answer = client().lease().keepAliveOnce(id);
          leasePrinter().kept(answer);
          renewed = true;
          var timeToLive = Duration.ofSeconds(answer.getTTL());
          deadlineNanos = sentNanos + timeToLive.toNanos();
          Thread.sleep(timeToLive.dividedBy(3));
        } catch (ClientException e) {
          if (e instanceof ClientException.Rejected rejected && rejected.isNotFound()) {
            return;
          }
          if (!renewed) {
            throw e;
          }
          if (System.nanoTime() - deadlineNanos >= 0) {
            return;
          }
          Thread.sleep(RETRY);
        }
      }
    }
  }

  @Command(name = "timetolive", description = "Print the remaining time of a lease")
  static final class TimeToLive extends LeaseAction {
    @Option(names = "--keys", description = "print the attached keys, too")
    private boolean keys;

    @Override
    public void run() {
      refuseTable();
      var id = id("lease timetolive command needs lease ID as argument");
      leasePrinter().timeToLive(client().lease().timeToLive(id, keys), keys);
    }
  }

  @Command(name = "list", description = "List all leases")
  static final class ListAll extends LeaseAction {
    @Override
    public void run() {
      refuseTable();
      if (!arguments.isEmpty()) {
        throw badArguments("lease list command takes no argument");
      }
      leasePrinter().list(client().lease().list());
    }
  }
}
