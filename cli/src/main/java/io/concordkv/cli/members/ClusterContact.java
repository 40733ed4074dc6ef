package io.concordkv.cli.members;

import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.client.ClientException;
import io.concordkv.client.Endpoint;
import io.concordkv.client.internal.failure.RetryBackoff;
import io.concordkv.member.outcome.TransientFailures;
import java.net.InetAddress;
import java.time.Duration;
import java.util.function.Consumer;
import java.util.function.Supplier;

/// Waits for a cluster to respond, because a new container may have no network at first. It is
/// internal to the commands.
///
/// @param patience the time after which a method starts no further attempt
/// @param progress receives a line before the first retry
public record ClusterContact(Duration patience, Consumer<String> progress) {
  /// Whether a member accepts a connection at `name`, which resolves to all members.
  ///
  /// @throws CommandFailure if none does, but more than `count` members may exist
  public boolean isRunning(Endpoint name, Duration timeout, int count) throws InterruptedException {
    return isRunning(new MemberProbe(name, timeout, InetAddress::getAllByName), count);
  }

  boolean isRunning(MemberProbe probe, int count) throws InterruptedException {
    long startNanos = System.nanoTime();
    var result = probe.run();
    for (int retries = 0;
        !(result instanceof MemberProbe.Running)
            && pause(startNanos, retries, "no member accepts a connection");
        retries++) {
      result = probe.run();
    }
    return switch (result) {
      case MemberProbe.Running _ -> true;
      case MemberProbe.Stopped(long members) when members <= count -> false;
      case MemberProbe.Stopped(long members) ->
          throw unchecked("all " + members + " members refuse connections");
      case MemberProbe.Unknown(var reason) -> throw unchecked(reason);
    };
  }

  private static CommandFailure unchecked(String reason) {
    return new CommandFailure(
        ExitCode.BAD_CONNECTION,
        "cannot check the members: " + reason + ". None was removed, so do not scale down yet");
  }

  /// Repeats `read` after transient failures, and throws the last one.
  public <T> T read(Supplier<T> read) throws InterruptedException {
    long startNanos = System.nanoTime();
    for (int retries = 0; ; retries++) {
      try {
        return read.get();
      } catch (ClientException failure) {
        if (!TransientFailures.includes(failure)
            || !pause(startNanos, retries, String.valueOf(failure.getMessage()))) {
          throw failure;
        }
      }
    }
  }

  /// Sleeps before a retry. Returns false if the time is up.
  private boolean pause(long startNanos, int retries, String reason) throws InterruptedException {
    if (Duration.ofNanos(System.nanoTime() - startNanos).compareTo(patience) >= 0) {
      return false;
    }
    if (retries == 0) {
      progress.accept("Waiting for the cluster: " + reason);
    }
    Thread.sleep(RetryBackoff.millis(retries));
    return true;
  }
}
