package io.concordkv.cli.sink;

import com.google.protobuf.ByteString;
import io.concordkv.base.ErrorCode;
import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.client.ClientException;
import io.concordkv.client.ConcordClient;
import io.concordkv.client.Watcher;
import io.concordkv.client.coordination.Elections;
import io.concordkv.client.coordination.Leadership;
import io.concordkv.client.history.HistoryGuard;
import io.concordkv.client.kv.KeyScan;
import io.concordkv.client.kv.PrefixRange;
import io.concordkv.plugin.SinkChange;
import io.concordkv.proto.etcdserverpb.WatchCreateRequest;
import io.concordkv.proto.mvccpb.Event;
import io.concordkv.proto.v1.WatchPosition;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The work of a sink process.
///
/// 1. Win the election of the sink.
/// 2. Without a stored position, deliver a reset and all present keys.
/// 3. Watch from the position, deliver, and store the new position.
///
/// Invariant: the receiver has all changes up to the stored position. So each failure continues at
/// step 1, and repeats some changes at most. A position holds in one history only: in another one,
/// the sink ends. It also ends if the cluster has lost a position that this process has seen.
final class SinkRun {
  private static final Duration PAUSE = Duration.ofSeconds(1);

  /// An idle sink stores its position, too, or the next compaction would overtake it.
  private static final Duration IDLE_WRITES = Duration.ofSeconds(10);

  private static final ByteString OWN_KEYS = ByteString.copyFromUtf8(SinkPosition.PREFIX);

  private final SinkFile file;
  private final String keyspace;
  private final ConcordClient client;
  private final HistoryGuard guard;
  private final Function<Boolean, ConcordClient> homes;
  private final SinkDelivery delivery;
  private final SinkStatus status;
  private final PrefixRange range;
  private final String folder;
  private boolean sharded;

  /// The last history of this process. A restore can remove the position, or bring one without a
  /// history.
  private String followed = "";

  /// The last position that this process has read or written.
  private @Nullable SinkPosition seen;

  /// @param guard belongs to `client`
  /// @param homes the client for the election and the position, by whether the keyspace is sharded
  SinkRun(
      SinkFile file,
      String keyspace,
      ConcordClient client,
      HistoryGuard guard,
      Function<Boolean, ConcordClient> homes,
      SinkDelivery delivery,
      SinkStatus status) {
    this.file = file;
    this.keyspace = keyspace;
    this.client = client;
    this.guard = guard;
    this.homes = homes;
    this.delivery = delivery;
    this.status = status;
    range = PrefixRange.of(file.prefix());
    folder = SinkPosition.PREFIX + keyspace + "/" + file.name() + "/";
  }

  /// Runs until an interrupt, or an error that needs an operator.
  ///
  /// @param moved whether the receiver has all earlier changes, although its address is new
  void run(Duration failover, boolean resync, boolean moved) throws InterruptedException {
    boolean forget = resync;
    while (true) {
      try {
        guard.reset();
        sharded = !probe().cursor().isEmpty();
        followed = followed.isEmpty() ? guard.history() : followed;
        var home = homes.apply(sharded);
        // Another process may win the election, and must find the mark of a reverted position.
        var _ = readPosition();
        status.log("waiting for the leadership");
        try (var leadership =
            new Elections(home).campaign(folder + "leader", ByteString.EMPTY, failover)) {
          var position = readPosition();
          if (forget) {
            position.write(leadership, List.of(), guard.history());
            followed = guard.history();
            forget = false;
          }
          requireUnreverted(position);
          requireHistory(position.history().isEmpty() ? followed : position.history());
          if (position.isOfOtherReceiver() && !moved) {
            throw new CommandFailure(
                ExitCode.ERROR,
                "the earlier changes have gone to another plugin, URL, topic or list of brokers. Start the sink once with --resync, which sends a reset and all keys, or with --same-receiver if the receiver has them");
          }
          lead(leadership, position);
        }
      } catch (ClientException.Rejected e) {
        if (needsOperator(e)) {
          throw e;
        }
        status.log("starting again: " + e.getMessage());
      } catch (ClientException | SinkDelivery.Deposed | IllegalStateException e) {
        status.log("starting again: " + e.getMessage());
      }
      Thread.sleep(PAUSE);
    }
  }

  /// A small read, which shows the history and the kind of the keyspace.
  private KeyScan probe() {
    return client.kv().scan(range.key(), range.key().concat(ByteString.copyFrom(new byte[1])));
  }

  /// Reads the history and the position, and compares that with the last known one.
  private SinkPosition readPosition() {
    guard.reset();
    var _ = probe();
    var position =
        new SinkPosition(homes.apply(sharded).kv(), folder, file.prefix(), delivery.receiver());
    if (seen != null && seen.history().equals(guard.history())) {
      position.checkFollows(seen);
    }
    seen = position;
    return position;
  }

  private static void requireUnreverted(SinkPosition position) {
    if (position.isReverted()) {
      throw new CommandFailure(
          ExitCode.ERROR,
          "the cluster lacks a position that this sink has stored: it runs on an earlier state of its disks, or is a clone. Check --endpoints. To make the receiver equal to this cluster, start the sink once with --resync");
    }
  }

  private void requireHistory(String expected) {
    var present = guard.history();
    if (!expected.isEmpty() && present.isEmpty()) {
      // A new cluster gets its ids shortly after its start.
      throw new IllegalStateException(
          "the cluster does not name its history. If it holds an upgrade, run `concord upgrade finalize`");
    } else if (!expected.isEmpty() && !expected.equals(present)) {
      throw new CommandFailure(
          ExitCode.ERROR,
          "the keyspace %s has another history (%s) than this sink (%s), as after a restore or a failover. Start it once with --resync, which sends a reset and all keys"
              .formatted(keyspace, present, expected));
    }
    followed = present;
  }

  /// A scan that a compaction or a split has overtaken can start again, as can a lost candidacy.
  private static boolean needsOperator(ClientException.Rejected refused) {
    var text = String.valueOf(refused.getMessage());
    return !refused.isTemporary()
        && Stream.of(
                ErrorCode.COMPACTED.message(),
                ErrorCode.LEASE_NOT_FOUND.message(),
                "header concord-shard")
            .noneMatch(text::contains);
  }

  private void lead(Leadership leadership, SinkPosition position) throws InterruptedException {
    delivery.begin(() -> leadership.held() && !guard.changed(this::probe));
    status.leads(true);
    try {
      var cursor = position.cursor();
      if (cursor.isEmpty()) {
        cursor = copy(position.reset(leadership, guard.history()));
        position.write(leadership, cursor, guard.history());
      }
      status.log("following the changes");
      follow(leadership, cursor, position);
    } catch (CancellationException _) {
      // The resignation is a call, which an interrupted thread would abandon.
      boolean _ = Thread.interrupted();
      throw new InterruptedException();
    } catch (ClientException.Compacted _) {
      requireUnreverted(readPosition());
      throw new CommandFailure(
          ExitCode.ERROR,
          "a compaction, a restore or a failover has removed changes that this sink has not delivered. Start it once with --resync, which sends a reset and all keys");
    } finally {
      status.leads(false);
    }
  }

  /// The reset also removes the keys of a copy that was interrupted.
  private List<WatchPosition> copy(long number) throws InterruptedException {
    status.log("sending the current keys");
    var reset =
        new SinkChange(
            SinkChange.Kind.RESET,
            keyspace,
            number,
            file.prefix().getBytes(StandardCharsets.UTF_8),
            new byte[0]);
    delivery.add(reset);
    delivery.flush();
    var pairs = client.kv().scanPrefix(file.prefix());
    for (var pair : pairs) {
      add(Event.newBuilder().setKv(pair).build());
    }
    delivery.finishReset(reset);
    return sharded ? pairs.cursor() : at(pairs.revision());
  }

  private static List<WatchPosition> at(long revision) {
    return List.of(WatchPosition.newBuilder().setRevision(revision).build());
  }

  private void follow(Leadership leadership, List<WatchPosition> start, SinkPosition position)
      throws InterruptedException {
    var request =
        WatchCreateRequest.newBuilder()
            .setKey(range.key())
            .setRangeEnd(range.end())
            .setStartRevision(start.getFirst().getRevision() + 1)
            .setProgressNotify(true)
            .build();
    var stored = start;
    long storedNanos = System.nanoTime();
    try (var watcher =
        sharded ? client.watch().resume(range, start) : client.watch().open(request)) {
      while (true) {
        boolean urgent = deliverNext(watcher);
        var reached = sharded ? watcher.cursor() : at(watcher.revision() - 1);
        // Shards report positions only after compactions, before streams end, and when long idle.
        // In an etcd keyspace, one revision is the write of the position itself.
        boolean moved =
            sharded
                ? !reached.equals(stored)
                : reached.getFirst().getRevision() > stored.getFirst().getRevision() + 1
                    && System.nanoTime() - storedNanos > IDLE_WRITES.toNanos();
        boolean adopts = !position.history().equals(guard.history()) || !position.namesReceiver();
        if (urgent || adopts || moved) {
          followed = guard.history();
          position.write(leadership, reached, followed);
          stored = reached;
          storedNanos = System.nanoTime();
        }
      }
    }
  }

  /// Delivers the messages that have arrived, or about one batch of them. Returns whether the
  /// position must be stored now: after changes, and after a notification that may follow a
  /// compaction.
  private boolean deliverNext(Watcher watcher) throws InterruptedException {
    var message = watcher.poll(PAUSE);
    if (message == null) {
      watcher.requestProgress();
    }
    boolean full = false;
    boolean notified = false;
    while (message != null) {
      // The response to a request for progress has a negative id.
      notified |= message.getEventsCount() == 0 && message.getWatchId() >= 0;
      for (var event : message.getEventsList()) {
        full |= add(event);
      }
      message = full ? null : watcher.poll(Duration.ZERO);
    }
    long drainedNanos = System.nanoTime();
    boolean delivered = delivery.flush();
    if (!full && watcher.interruption().isEmpty()) {
      status.currentAt(drainedNanos);
    }
    return delivered || notified;
  }

  private boolean add(Event event) throws InterruptedException {
    var pair = event.getKv();
    var kind =
        event.getType() == Event.EventType.PUT ? SinkChange.Kind.PUT : SinkChange.Kind.DELETE;
    return !pair.getKey().startsWith(OWN_KEYS)
        && delivery.add(
            new SinkChange(
                kind,
                keyspace,
                pair.getModRevision(),
                pair.getKey().toByteArray(),
                pair.getValue().toByteArray()));
  }
}
