package io.concordkv.cli.process;

import io.concordkv.base.ConcordException;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.env.FileException;
import io.concordkv.cli.logging.LogConfigurator;
import io.concordkv.cli.logging.StartMessages;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.member.options.ServerOptions;
import io.concordkv.member.process.JoinWait;
import io.concordkv.member.process.RunningServer;
import io.concordkv.node.members.MemberIdentity;
import io.concordkv.tls.TlsException;
import io.concordkv.transport.peer.PeerTransport.Expulsion;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// A server as a process: starts, says when it is ready, stops when it is told to.
final class ServerProcess {
  /// What clients and scripts wait for.
  static final String READY = "ready to serve client requests";

  private static final String IDLE =
      "this member was removed from the cluster, and idles for --rejoin-after. Its next start joins"
          + " as a new member";

  private static final Logger LOG = LoggerFactory.getLogger(ServerProcess.class);

  private static final AtomicBoolean ENDING = new AtomicBoolean();

  private ServerProcess() {}

  /// @param notes texts for the log
  static int run(ServerOptions options, List<String> notes) {
    var problem = DirectoryProblem.of(Path.of(options.dataDir()));
    if (problem.isPresent()) {
      return refuse(options, "cannot use the data directory: " + problem.get());
    }
    Thread.setDefaultUncaughtExceptionHandler(
        (thread, failure) -> LOG.error("the thread {} has failed", thread.getName(), failure));
    RunningServer server;
    var ready = new CountDownLatch(1);
    CompilerPriority.lowerBackgroundWork();
    var _ = CompilerPriority.lowerWhen(ready);
    try {
      server =
          start(
              options,
              notes,
              () -> {
                SystemdNotifier.ready();
                ready.countDown();
              });
    } catch (TlsException refused) {
      return refuse(options, String.valueOf(refused.getMessage()));
    } catch (ConcordException | CorruptionError | FileException | UncheckedIOException refused) {
      return refuse(options, StartFailure.explain(refused, options));
    } catch (RuntimeException | Error bug) {
      LOG.error("cannot start", bug);
      return refuse(options, StartFailure.explain(bug, options));
    }
    Runtime.getRuntime().addShutdownHook(new Thread(() -> stop(server), "stop"));
    server.whenRemoved(
        earlier -> new Thread(() -> retire(server, options, earlier), "expelled").start());
    server.monitorMemory();
    tune(ready);
    return ExitCode.OK.number();
  }

  /// Sets up the log, and returns once the ports are open. `ready` runs when the server has a
  /// leader and is known to it.
  static RunningServer start(ServerOptions options, List<String> notes, Runnable ready) {
    LogConfigurator.use(options.logging());
    notes.forEach(LOG::info);
    var server = RunningServer.start(options, ServerProcess::die, why -> expelled(why, options));
    if (options.server().httpRules().console()) {
      // It works without a quorum, so its address does not wait for one.
      options.advertiseClient().stream()
          .filter(url -> url.startsWith("http"))
          .findFirst()
          .ifPresent(url -> LOG.info("web console url={}/console/", url));
    }
    server.whenReady(() -> {
      LOG.info(
          "{} name={} member={} cluster={} client-urls={}",
          READY,
          options.name(),
          Long.toHexString(server.member()),
          Long.toHexString(server.cluster()),
          String.join(",", options.advertiseClient()));
      ready.run();
    });
    return server;
  }

  private static void stop(RunningServer server) {
    SystemdNotifier.stopping();
    server.close();
    LogConfigurator.flush();
    SignalExit.end();
  }

  /// Ends the process at once: threads may still run on behalf of what did not start.
  private static int refuse(ServerOptions options, String why) {
    LogConfigurator.flush();
    new StartMessages(options.logging().json()).error(why);
    Runtime.getRuntime().halt(ExitCode.ERROR.number());
    return ExitCode.ERROR.number();
  }

  /// A node whose state can no longer be trusted ends at once; its log brings it back.
  private static void die(Throwable failure) {
    LOG.error("stopped: {}", failure.toString(), failure);
    LogConfigurator.flush();
    Runtime.getRuntime().halt(ExitCode.ERROR.number());
  }

  /// Handles a removal with the setting `rejoin-after`. A member that has served idles: after an
  /// exit, its supervisor would restart it, and it would join again.
  ///
  /// @param earlier whether the removal had preceded this start
  private static void retire(RunningServer server, ServerOptions options, boolean earlier) {
    server.close();
    try {
      if (earlier) {
        RunningServer.moveDataAside(options);
        refuse(options, "the data of this removed member was moved aside. Start it again to join");
      } else {
        JoinWait.probes(options).explain(IDLE);
        LOG.warn(IDLE);
      }
    } catch (FileException | UncheckedIOException failure) {
      if (earlier) {
        refuse(options, "cannot move the data of this removed member: " + failure.getMessage());
      }
      LOG.warn("{}. It serves no health probes: {}", IDLE, failure.getMessage());
    }
    try {
      Thread.sleep(options.start().rejoinAfter());
      refuse(options, "this removed member was not stopped in time. Start it again to join");
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /// The others will not have this node any more: it ends in order, so that no supervisor starts it
  /// again in vain. Called on the node's loop, which the end needs.
  private static void expelled(Expulsion why, ServerOptions options) {
    boolean retires = why == Expulsion.REMOVED && options.start().rejoins();
    if (!retires && ENDING.compareAndSet(false, true)) {
      var exit =
          switch (why) {
            case REMOVED -> {
              LOG.warn(
                  "this member was removed from the cluster, and stops. It cannot come back: add it"
                      + " again and start it with an empty data directory. {}. With --join, the"
                      + " setting --rejoin-after does this automatically at startup",
                  emptying(options));
              yield ExitCode.OK;
            }
            case LOST_ITS_DATA -> {
              LOG.error(
                  "this member has lost its data, including its votes and log entries, so it cannot"
                      + " rejoin and stops. Remove it, add it again, and start it with an empty"
                      + " data directory and --initial-cluster-state existing. {}",
                  emptying(options));
              yield ExitCode.ERROR;
            }
          };
      new Thread(() -> System.exit(exit.number()), "expelled").start();
    }
  }

  private static String emptying(ServerOptions options) {
    return MemberIdentity.howToEmpty(Path.of(options.dataDir()).toAbsolutePath().toString());
  }

  /// Adjusts the process when the server is ready, because the calls load many classes. Does not
  /// return: signals end the process, and the shutdown hook does the rest.
  private static void tune(CountDownLatch ready) {
    try {
      ready.await();
      try {
        IdleMemory.watch();
      } catch (IllegalArgumentException missing) {
        LOG.warn("an idle server keeps its memory, as this JVM lacks an option", missing);
      }
      new CountDownLatch(1).await();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
