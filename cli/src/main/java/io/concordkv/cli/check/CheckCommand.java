package io.concordkv.cli.check;

import com.google.protobuf.ByteString;
import io.concordkv.cli.command.ClientCommand;
import io.concordkv.cli.command.EncodedRange;
import io.concordkv.cli.lock.SignalledEnd;
import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.cli.print.ProgressBar;
import io.concordkv.client.ConcordClient;
import io.concordkv.member.print.ShownText;
import io.concordkv.proto.etcdserverpb.CompactionRequest;
import io.concordkv.proto.etcdserverpb.DeleteRangeRequest;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// Measures a cluster with a load of writes, and deletes their keys.
@Command(
    name = "check",
    description = "Measure whether the cluster is fast enough, or how much memory data needs",
    subcommands = {CheckCommand.Perf.class, CheckCommand.DataScale.class})
public final class CheckCommand {
  private static final Duration CLEAN_UP = Duration.ofMinutes(10);

  abstract static class Measurement extends ClientCommand {
    @Parameters(arity = "0..*", hidden = true)
    private List<String> arguments = List.of();

    @Option(names = "--load", paramLabel = "s|m|l|xl", description = "size of the load")
    private String load = "s";

    @Option(names = "--auto-compact", description = "compact the history afterwards")
    private boolean compacts;

    @Option(names = "--auto-defrag", description = "defragment the endpoints afterwards")
    private boolean defragments;

    /// The keys of the load, which begin with the given prefix.
    abstract String prefix();

    abstract void measure(ConcordClient client, ByteString prefix, LoadSize load)
        throws InterruptedException;

    @Override
    public void run() throws InterruptedException {
      if (!arguments.isEmpty() || prefix().isEmpty()) {
        throw badArguments("the check takes options only, and a prefix that is not empty");
      }
      var workload = LoadSize.parse(load);
      var client = session().client(options().client(session()).withCallTimeout(CLEAN_UP));
      var keys = EncodedRange.of(List.of(prefix()), true, false, "");
      var range = RangeRequest.newBuilder().setKey(keys.key()).setRangeEnd(keys.end());
      if (client.kv().range(range.setLimit(1).build()).getKvsCount() > 0) {
        var shown = ShownText.of(prefix());
        throw new CommandFailure(
            ExitCode.INVALID_INPUT,
            "prefix \""
                + shown
                + "\" has keys. Delete with 'concord del --prefix "
                + shown
                + "' first");
      }
      // A signal interrupts the measurement; the keys are deleted all the same.
      try (var _ = SignalledEnd.begin()) {
        try {
          measure(client, keys.key(), workload);
        } finally {
          boolean interrupted = Thread.interrupted();
          cleanUp(client, keys);
          if (interrupted) {
            Thread.currentThread().interrupt();
          }
        }
      }
    }

    private void cleanUp(ConcordClient client, EncodedRange keys) {
      var deleted =
          client
              .kv()
              .delete(
                  DeleteRangeRequest.newBuilder()
                      .setKey(keys.key())
                      .setRangeEnd(keys.end())
                      .build());
      if (compacts) {
        long revision = deleted.getHeader().getRevision();
        var _ =
            client
                .kv()
                .compact(
                    CompactionRequest.newBuilder().setRevision(revision).setPhysical(true).build());
        out().line("Compacted with revision " + revision);
      }
      if (defragments) {
        for (var endpoint : client.maintenance().endpoints()) {
          var _ = client.maintenance().defragment(endpoint);
          out().line("Defragmented \"" + endpoint + "\"");
        }
      }
    }

    /// Prints the reasons of failed writes. Returns whether there are none.
    boolean passes(RandomWriters.Result result) {
      if (result.failures().isEmpty()) {
        return true;
      }
      out().line("FAIL: too many errors");
      result
          .failures()
          .forEach((reason, count) -> out().line("FAIL: ERROR(" + reason + ") -> " + count));
      return false;
    }
  }

  @Command(
      name = "perf",
      description = "Write for a minute to test whether the cluster sustains a given load")
  static final class Perf extends Measurement {
    private static final int SECONDS = 60;

    @Option(names = "--prefix", paramLabel = "prefix", description = "prefix of the written keys")
    private String prefix = "/etcdctl-check-perf/";

    @Override
    String prefix() {
      return prefix;
    }

    @Override
    void measure(ConcordClient client, ByteString keys, LoadSize load) throws InterruptedException {
      var writers = new RandomWriters(client, keys, 256, 1024, load.clients);
      var bar = new ProgressBar(session().err(), "seconds");
      long begun = System.nanoTime();
      long end = begun + TimeUnit.SECONDS.toNanos(SECONDS);
      long pauseNanos = TimeUnit.SECONDS.toNanos(1) / load.writesPerSecond;
      for (long due = begun; due < end && System.nanoTime() < end; due += pauseNanos) {
        TimeUnit.NANOSECONDS.sleep(due - System.nanoTime());
        writers.write();
        bar.show((System.nanoTime() - begun) / 1_000_000_000, SECONDS);
      }
      var result = writers.finish();
      bar.end();
      double perSecond = result.count() / ((System.nanoTime() - begun) / 1e9);
      boolean passes = passes(result);
      passes &=
          tell(
              perSecond > 0.9 * load.writesPerSecond,
              "Throughput is %d writes/s",
              "Throughput too low: %d writes/s",
              (long) perSecond + 1);
      passes &=
          tell(
              result.slowestSeconds() <= 0.5,
              "Slowest request took %fs",
              "Slowest request took too long: %fs",
              result.slowestSeconds());
      passes &=
          tell(
              result.deviationSeconds() <= 0.1,
              "Stddev is %fs",
              "Stddev too high: %fs",
              result.deviationSeconds());
      out().line(passes ? "PASS" : "FAIL");
      if (!passes) {
        out().flush();
        throw new CommandFailure(ExitCode.ERROR, "the cluster is too slow for this load");
      }
    }

    private boolean tell(boolean passes, String good, String bad, Object value) {
      out().line((passes ? "PASS: " + good : "FAIL: " + bad).formatted(value));
      return passes;
    }
  }

  @Command(
      name = "datascale",
      description = "Write many keys to measure the memory use of the first endpoint")
  static final class DataScale extends Measurement {
    @Option(names = "--prefix", paramLabel = "prefix", description = "prefix of the written keys")
    private String prefix = "/etcdctl-check-datascale/";

    @Override
    String prefix() {
      return prefix;
    }

    @Override
    void measure(ConcordClient client, ByteString keys, LoadSize load) throws InterruptedException {
      var memory = new ResidentMemory(client.maintenance().endpoints().getFirst());
      double before = memory.read();
      out()
          .line(
              "Start data scale check for work load [%d key-value pairs, 1024 bytes per key-value, %d concurrent clients]."
                  .formatted(load.pairs, load.clients))
          .flush();
      var writers = new RandomWriters(client, keys, 512, 512, load.clients);
      var bar = new ProgressBar(session().err(), "pairs");
      for (int i = 1; i <= load.pairs; i++) {
        writers.write();
        bar.show(i, load.pairs);
      }
      var result = writers.finish();
      bar.end();
      double used = (memory.read() - before) / (1 << 20);
      if (!passes(result)) {
        throw new CommandFailure(ExitCode.ERROR, "some writes failed");
      }
      out()
          .line(
              "PASS: Approximate system memory used : %s MB."
                  .formatted(String.format(Locale.ROOT, "%.2f", used)));
    }
  }
}
