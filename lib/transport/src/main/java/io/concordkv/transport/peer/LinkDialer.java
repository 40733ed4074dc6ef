package io.concordkv.transport.peer;

import io.concordkv.base.Bytes;
import io.concordkv.base.env.Timer;
import io.concordkv.base.retry.Backoff;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// Keeps a connection of one [Link] to its peer open. Runs on the transport's thread.
///
/// A round tries the peer's addresses one after the other, starting with the last successful one.
/// It looks each name up again, and tries all results. After a failed round or a lost connection,
/// the next round follows with a backoff.
final class LinkDialer {
  /// Limit of the remembered problems. A name may have ever new addresses.
  private static final int MAX_PROBLEMS = 64;

  private final PeerTransport transport;
  private final PeerConfig config;
  private final PeerHost host;
  private final Handshake.Hello hello;
  private final Link link;
  private final Set<String> reported = new HashSet<>();

  /// The peer's addresses. The list is empty after the close.
  private List<InetSocketAddress> addresses = List.of();

  /// The address, and the result of its lookup, that had the last connection.
  private @Nullable InetSocketAddress lastAddress;

  /// The address of the last attempt, or null before the first one.
  private @Nullable InetSocketAddress lastTarget;

  /// Null during the backoff.
  private @Nullable Round round;

  /// The timer of the next attempt, or null if none is scheduled.
  private @Nullable Timer backoff;

  /// The number of consecutive failed attempts, which sets the pause.
  private int failures;

  LinkDialer(
      PeerTransport transport, PeerConfig config, PeerHost host, Handshake.Hello hello, Link link) {
    this.transport = transport;
    this.config = config;
    this.host = host;
    this.hello = hello;
    this.link = link;
  }

  List<InetSocketAddress> addresses() {
    return addresses;
  }

  /// Sets the addresses. A connection stays if its address is still among them.
  void update(List<InetSocketAddress> next) {
    if (!next.equals(addresses)) {
      addresses = next;
      if (round == null || !round.isOpen() || !next.contains(lastAddress)) {
        failures = 0;
        restart();
      }
    }
  }

  /// The peer runs: ends the backoff.
  void resume() {
    if (round != null) {
      round.outdated = true;
    } else if (!addresses.isEmpty()) {
      restart();
    }
  }

  /// @param removed whether the peer was removed from the cluster
  void close(boolean removed) {
    if (removed && round != null && round.attempt != null && round.attempt.receiving) {
      round.attempt.expel();
      round = null;
    }
    addresses = List.of();
    stop();
  }

  private void stop() {
    if (backoff != null) {
      backoff.cancel();
      backoff = null;
    }
    var stopped = round;
    round = null;
    if (stopped != null && stopped.attempt != null) {
      stopped.attempt.close();
    }
  }

  private void restart() {
    stop();
    var started = new Round();
    round = started;
    started.next();
  }

  private void backOff() {
    long wait = new Backoff(config.firstBackoff(), config.maxBackoff()).pause(failures++).toNanos();
    long jittered = wait / 2 + config.random().nextLong(wait / 2 + 1);
    round = null;
    backoff = host.after(Duration.ofNanos(jittered), this::restart);
  }

  /// Logs a problem, once until the next connection.
  void report(String address, String text) {
    var line = "peer=%x lane=%s address=%s: %s".formatted(hello.to(), hello.lane(), address, text);
    if (reported.size() >= MAX_PROBLEMS) {
      reported.clear();
    }
    if (reported.add(line)) {
      transport.problem(line);
    }
  }

  private static ArrayDeque<InetSocketAddress> inOrder(
      List<InetSocketAddress> all, @Nullable InetSocketAddress first) {
    var ordered = new ArrayList<>(all);
    Collections.rotate(ordered, -Math.max(0, ordered.indexOf(first)));
    return new ArrayDeque<>(ordered);
  }

  private static String text(InetSocketAddress address) {
    return address.getHostString() + ":" + address.getPort();
  }

  /// One pass over all addresses. It has no effect once it is not the current round.
  private final class Round {
    private final ArrayDeque<InetSocketAddress> untried = inOrder(addresses, lastAddress);
    private @Nullable Attempt attempt;

    /// Whether the peer has connected since the start. Earlier failures then mean nothing.
    private boolean outdated;

    boolean isOpen() {
      return attempt != null && attempt.open;
    }

    boolean isCurrent() {
      return equals(round);
    }

    /// Tries the next address.
    void next() {
      var address = untried.poll();
      if (address == null && outdated) {
        restart();
      } else if (address == null) {
        backOff();
        link.dialsFailed();
      } else if (address.isUnresolved()) {
        host.resolve(
            address,
            found -> dial(address, inOrder(found, lastTarget)),
            why -> {
              report(text(address), "cannot resolve the name: " + why);
              dial(address, new ArrayDeque<>());
            });
      } else {
        dial(address, new ArrayDeque<>(List.of(address)));
      }
    }

    /// Tries the next of the `targets` of `address`.
    void dial(InetSocketAddress address, ArrayDeque<InetSocketAddress> targets) {
      if (!isCurrent()) {
        return;
      }
      var target = targets.poll();
      if (target == null) {
        next();
        return;
      }
      attempt = new Attempt(this, address, target, () -> dial(address, targets));
      attempt.start();
    }
  }

  /// One dial and the resulting connection. It also reads the reverse direction.
  private final class Attempt implements Line.Events, FrameReader.Connection {
    private final Round owner;
    private final InetSocketAddress address;
    private final InetSocketAddress target;
    private final Runnable failed;
    private final FrameReader reader = new FrameReader(config, host, transport.inbox(), this);
    private @Nullable Line line;
    private boolean open;
    private boolean wasOpen;
    private boolean receiving;

    Attempt(Round owner, InetSocketAddress address, InetSocketAddress target, Runnable failed) {
      this.owner = owner;
      this.address = address;
      this.target = target;
      this.failed = failed;
    }

    void start() {
      line = transport.wire().dial(target, hello, this);
      line.afterTls(this::awaitAnswer);
    }

    private void awaitAnswer() {
      var _ =
          host.after(
              config.timeout(),
              () -> {
                if (!wasOpen && !reader.isStopped()) {
                  refuse("no answer within " + config.timeout().toMillis() + " ms");
                }
              });
    }

    void close() {
      end(false);
      if (line != null) {
        line.close();
      }
    }

    private void end(boolean closedByPeer) {
      reader.stop();
      if (open) {
        open = false;
        link.dialEnded(closedByPeer);
      }
    }

    /// Tells the peer of its removal: if it cannot dial, it has no other way to learn it. The
    /// connection closes later, since gRPC would drop the message.
    void expel() {
      answer(Handshake.Answer.REMOVED);
      end(false);
      var _ = host.after(config.timeout(), this::close);
    }

    private void answer(Handshake.Answer answer) {
      if (open && line != null) {
        Handshake.sendReverse(line, hello.lane(), Handshake.write(answer));
      }
    }

    @Override
    public void opened() {
      if (line != null && !reader.isStopped()) {
        open = true;
        wasOpen = true;
        failures = 0;
        reported.clear();
        lastAddress = address;
        lastTarget = target;
        link.dialOpened(line);
      }
    }

    @Override
    public void writable() {
      link.writable();
    }

    @Override
    public void refused(Handshake.@Nullable Answer why) {
      transport.refused(why);
    }

    @Override
    public void read(ByteBuffer in) {
      reader.read(in);
    }

    @Override
    public void handOver() {
      reader.handOver();
    }

    @Override
    public void ended(boolean closedByPeer, String problem) {
      end(closedByPeer);
      if (!owner.isCurrent()) {
        return;
      }
      if (!problem.isEmpty()) {
        report(text(address), problem);
      }
      if (wasOpen) {
        backOff();
      } else {
        // A dial may fail before it returns.
        host.post(failed);
      }
    }

    @Override
    public void pause(boolean paused) {
      if (open && line != null) {
        line.pause(paused);
      }
    }

    /// The peer asks for the reverse direction. It passes the same checks as if it had dialed.
    @Override
    public void handshake(Bytes message) {
      var said = Handshake.readHello(message);
      if (said == null || said.from() != hello.to() || said.lane() != hello.lane()) {
        refuse("its hello for the reverse direction is invalid");
        return;
      }
      var answer = transport.answer(said);
      if (answer == Handshake.Answer.WELCOME) {
        receiving = true;
        reader.admit(said);
      } else {
        transport.problem(Handshake.refusal(said, answer));
      }
      answer(answer);
    }

    @Override
    public void refuse(String why) {
      report(text(address), why);
      close();
    }
  }
}
