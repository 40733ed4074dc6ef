package io.concordkv.cli.command;

import io.concordkv.cli.job.JobProgram;
import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.cli.print.OutputFormat;
import io.concordkv.cli.text.InputLines;
import io.concordkv.cli.text.WordSplitter;
import io.concordkv.client.ClientException;
import io.concordkv.client.Watcher;
import io.concordkv.member.print.GoText;
import io.concordkv.proto.etcdserverpb.WatchCreateRequest;
import io.concordkv.proto.etcdserverpb.WatchResponse;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullUnmarked;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

@Command(name = "watch", description = "Print past and new changes of keys")
final class WatchCommand extends ClientCommand {
  private static final Duration PATIENCE = Duration.ofSeconds(1);

  @Spec private CommandSpec command;

  @Mixin private WatchArguments arguments = new WatchArguments();

  @Option(
      names = {"-i", "--interactive"},
      description = "read lines such as `watch key --prefix` from standard input")
  private boolean interactive;

  @NullUnmarked
  WatchCommand() {}

  @Override
  public void run() throws InterruptedException, IOException {
    refuseTable();
    if (interactive) {
      watchLines();
      return;
    }
    var typed = command.root().commandLine().getParseResult().originalArgs();
    watch(arguments, typed);
  }

  /// Starts a watch for each line, and goes on until an interrupt.
  private void watchLines() throws InterruptedException, IOException {
    var watches = new ArrayList<Thread>();
    try {
      var lines = new InputLines(session().in());
      for (var line = lines.next(); line != null; line = lines.next()) {
        var words = WordSplitter.of(line);
        if (words.isEmpty() || !words.getFirst().equals("watch")) {
          session().err().println("Invalid command " + line + " (only support watch)");
        } else {
          watches.add(Thread.ofVirtual().start(() -> watchLine(words)));
        }
      }
      for (var watch : watches) {
        watch.join();
      }
    } finally {
      watches.forEach(Thread::interrupt);
    }
  }

  private void watchLine(List<String> words) {
    var line = new WatchArguments();
    try {
      var _ =
          CommandRunner.literal(new CommandLine(line))
              .parseArgs(words.subList(1, words.size()).toArray(String[]::new));
      watch(line, words);
    } catch (CommandLine.ParameterException | CommandFailure | ClientException e) {
      session().err().println("Error: " + e.getMessage());
    } catch (InterruptedException ended) {
      // The command has ended.
    }
  }

  private void watch(WatchArguments given, List<String> typed) throws InterruptedException {
    var program = given.program(typed);
    WatchCreateRequest request = given.request(program.size(), session().environment());
    var told = new Interruptions();
    try (var watcher = client().watch().open(request)) {
      while (true) {
        var message = watcher.poll(PATIENCE);
        if (message == null) {
          told.tell(watcher);
        } else {
          print(message);
          run(program, message);
        }
      }
    } catch (ClientException.Compacted | ClientException.Rejected e) {
      session().err().println("watch was canceled (" + e.getMessage() + ")");
      print(cancellation(e));
      throw new CommandFailure(ExitCode.INTERRUPTED, "watch is canceled by the server");
    }
  }

  /// The last message of a watch. Scripts read the revision for their next watch from it.
  private static WatchResponse cancellation(ClientException cause) {
    var last = WatchResponse.newBuilder().setCanceled(true);
    if (cause instanceof ClientException.Compacted compacted && compacted.revision() > 0) {
      return last.setHeader(compacted.header()).setCompactRevision(compacted.revision()).build();
    }
    return last.setCancelReason(String.valueOf(cause.getMessage())).build();
  }

  /// Prints one message as a whole, although several watches may run.
  private void print(WatchResponse message) {
    synchronized (out()) {
      boolean progress = message.getEventsCount() == 0 && !message.getCanceled();
      if (progress && format() == OutputFormat.SIMPLE) {
        out().line("progress notify: " + message.getHeader().getRevision()).flush();
      } else {
        printer().watch(message);
      }
    }
  }

  private void run(List<String> program, WatchResponse message) throws InterruptedException {
    if (program.isEmpty()) {
      return;
    }
    for (var event : message.getEventsList()) {
      // A watch over shards has no header.
      long revision = Math.max(message.getHeader().getRevision(), event.getKv().getModRevision());
      var variables =
          Map.of(
              "ETCD_WATCH_REVISION", Long.toString(revision),
              "ETCD_WATCH_EVENT_TYPE", GoText.quoted(event.getType().name()),
              "ETCD_WATCH_KEY", GoText.quoted(event.getKv().getKey()),
              "ETCD_WATCH_VALUE", GoText.quoted(event.getKv().getValue()));
      int exit = JobProgram.start(out(), program, variables).await();
      if (exit != 0) {
        throw new CommandFailure(
            ExitCode.ERROR,
            "the program " + program.getFirst() + " ended with exit status " + exit);
      }
    }
  }

  /// Reports an interruption once each time no member is reachable. The watch resumes
  /// automatically.
  private final class Interruptions {
    private boolean told;

    void tell(Watcher watcher) {
      var why = watcher.interruption();
      if (why.isPresent() && !told) {
        session().err().println("note: " + why.get().getMessage() + "; trying again");
      }
      told = why.isPresent();
    }
  }
}
