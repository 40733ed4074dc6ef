package io.concordkv.cli.lock;

import com.google.protobuf.ByteString;
import io.concordkv.cli.command.ClientCommand;
import io.concordkv.cli.command.GlobalOptions;
import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.client.coordination.HeldLock;
import io.concordkv.client.coordination.Locks;
import io.concordkv.client.kv.LockLostException;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ExecutionException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// Holds a lock while a program runs, or until a signal.
@Command(
    name = "lock",
    description = {
      "Hold a lock while a program runs, or until Ctrl-C.",
      "Write -- before a program with options: concord lock jobs -- sh -c 'make backup'.",
      "The program finds the lock in ETCD_LOCK_KEY and ETCD_LOCK_REV.",
      "A signal or a lost lock ends the program and all its subprocesses."
    })
public final class LockCommand extends ClientCommand {
  @Parameters(arity = "0..*", paramLabel = "name [program argument...]")
  private List<String> arguments = List.of();

  @Option(
      names = "--ttl",
      paramLabel = "seconds",
      description = "time after which a crashed holder loses the lock (default: 10)")
  private int ttlSeconds = 10;

  @Option(
      names = "--kill-after",
      paramLabel = "10s",
      description = "after a signal, the time between SIGTERM and SIGKILL for the program")
  private String killAfter = "10s";

  @Option(
      names = "--wait-all",
      fallbackValue = "true",
      description = "false: release the lock although background subprocesses of the program run")
  private @Nullable Boolean waitAll;

  private int exit;

  @Override
  public Integer call() throws Exception {
    super.call();
    return exit;
  }

  @Override
  public void run() throws InterruptedException, ExecutionException {
    refuseTable();
    if (arguments.isEmpty()) {
      throw badArguments("lock takes a lock name argument and an optional command to execute");
    }
    var program = arguments.subList(1, arguments.size());
    // etcd's client replaces a time of zero by a minute.
    var timeToLive = Duration.ofSeconds(ttlSeconds > 0 ? ttlSeconds : 60);
    var grace = GlobalOptions.duration("--kill-after", killAfter);
    var locks = new Locks(client());
    try (var end = SignalledEnd.begin();
        var lock = locks.acquire(arguments.getFirst(), timeToLive)) {
      if (program.isEmpty()) {
        hold(lock, end);
      } else {
        execute(
            lock,
            end,
            new LockedJob(session(), lock, grace, !Boolean.FALSE.equals(waitAll)),
            program);
      }
    } catch (LockLostException lost) {
      throw new CommandFailure(ExitCode.ERROR, "session expired: " + lost.getMessage());
    }
  }

  /// Prints the key of the lock and waits for a signal.
  private void hold(HeldLock lock, SignalledEnd end) throws ExecutionException {
    var key = ByteString.copyFromUtf8(lock.key());
    printer().range(client().kv().range(RangeRequest.newBuilder().setKey(key).build()));
    end.exitWith(ExitCode.OK.number());
    try {
      var reason = lock.lost().get();
      throw new CommandFailure(
          ExitCode.ERROR, "session expired: the lock is lost (" + reason.getMessage() + ")");
    } catch (InterruptedException signal) {
      // The user releases the lock.
    }
  }

  private void execute(HeldLock lock, SignalledEnd end, LockedJob job, List<String> program)
      throws InterruptedException {
    end.awaits(job);
    exit = job.run(program);
    end.exitWith(exit);
    if (exit != 0) {
      session().err().println("Error: exit status " + exit);
    } else if (!lock.held()) {
      throw new CommandFailure(ExitCode.ERROR, "the lock was lost before the program ended");
    }
  }
}
