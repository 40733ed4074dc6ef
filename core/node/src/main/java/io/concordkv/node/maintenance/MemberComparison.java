package io.concordkv.node.maintenance;

import io.concordkv.base.ConcordException;
import io.concordkv.base.env.Clock;
import io.concordkv.mvcc.store.MvccStore.KeyspaceHash;
import io.concordkv.node.api.ComparisonRules;
import io.concordkv.node.api.KnownLeader;
import io.concordkv.node.command.Alarm;
import io.concordkv.node.command.Command;
import io.concordkv.node.protocol.FrameKind;
import io.concordkv.node.requests.NodeFrames;
import io.concordkv.node.requests.NodeFrames.Hash;
import io.concordkv.node.requests.PendingWrites;
import io.concordkv.node.requests.ShardComponent;
import io.concordkv.node.shard.ShardStateMachine;
import io.concordkv.node.table.Member;
import io.concordkv.transport.Frame;
import io.concordkv.transport.Transport;
import java.time.Duration;
import java.util.List;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Compares the keyspaces of all members by their hashes at one revision, and raises the alarm
/// `CORRUPT` for members that differ.
///
/// 1. The comparing member computes its own hash and asks the others for theirs.
/// 2. Each member responds as soon as it has applied the revision.
/// 3. Hashes count if their members have the same compact revision. Members outside the majority
///    are corrupt. Without a majority, the alarm is about the whole cluster, as in etcd.
///
/// On the loop.
public final class MemberComparison implements ShardComponent {
  /// Time limit for the responses. Each needs a scan of all data.
  private static final Duration PATIENCE = Duration.ofMinutes(5);

  private final StateScans scans;
  private final Clock clock;
  private final ComparisonRules rules;
  private final long group;
  private final long self;
  private final ShardStateMachine shard;
  private final PendingWrites writes;
  private final Transport transport;

  /// The revisions that other members asked for and that are not responded yet.
  private final TreeMap<Long, Long> asked = new TreeMap<>();

  /// The last known leader and term.
  private KnownLeader leadership = KnownLeader.UNKNOWN;

  /// Whether a worker is hashing. At most one is.
  private boolean hashing;

  /// Whether the comparison at the start has begun or is not wanted.
  private boolean startChecked;

  /// The start of the last periodic comparison, in nanoseconds.
  private long comparedAt;

  /// The time of the last look for a new compaction, in nanoseconds.
  private long compactionSeenAt;

  /// The last compared compact revision, or -1.
  private long comparedCompaction = -1;

  /// The running comparison, or null.
  private @Nullable Comparison current;

  private boolean closed;

  private static final class Comparison {
    final long revision;
    final List<Long> members;
    final long since;
    final TreeMap<Long, Hash> hashes = new TreeMap<>();

    Comparison(long revision, List<Long> members, long since) {
      this.revision = revision;
      this.members = members;
      this.since = since;
    }
  }

  public MemberComparison(
      StateScans scans,
      ComparisonRules rules,
      long group,
      long self,
      ShardStateMachine shard,
      PendingWrites writes,
      Transport transport) {
    this.scans = scans;
    clock = scans.env().clock();
    this.rules = rules;
    this.group = group;
    this.self = self;
    this.shard = shard;
    this.writes = writes;
    this.transport = transport;
    startChecked = !rules.atStart();
    comparedAt = clock.nanos();
    compactionSeenAt = comparedAt;
  }

  @Override
  public void lead(KnownLeader now) {
    leadership = now;
  }

  @Override
  public List<FrameKind> frameKinds() {
    return List.of(FrameKind.ASK_HASH, FrameKind.HASH);
  }

  @Override
  public void receive(long from, Frame frame) {
    if (FrameKind.ASK_HASH.matches(frame)) {
      if (shard.member(from) != null) {
        asked.put(from, NodeFrames.readAskHash(frame.payload()));
      }
    } else if (FrameKind.HASH.matches(frame)) {
      received(from, NodeFrames.readHash(frame.payload()));
    }
  }

  @Override
  public void sweep() {
    if (closed || shard.store().reloading()) {
      return;
    }
    answerNext();
    long now = clock.nanos();
    var running = current;
    if (running != null) {
      boolean complete = running.hashes.size() == running.members.size();
      if (complete || now - running.since >= PATIENCE.toNanos()) {
        current = null;
        judge(running);
      }
    } else {
      startDue(now);
    }
  }

  private void startDue(long now) {
    var store = shard.store();
    if (leadership.leader() == 0) {
      return;
    }
    if (!startChecked) {
      startChecked = true;
      start(store.comparableRevision(), now);
    } else if (leadership.here() && isDue(rules.interval(), now - comparedAt)) {
      comparedAt = now;
      start(store.comparableRevision(), now);
    } else if (leadership.here() && isDue(rules.compactionInterval(), now - compactionSeenAt)) {
      compactionSeenAt = now;
      if (store.compactRevision() > comparedCompaction) {
        comparedCompaction = store.compactRevision();
        start(comparedCompaction, now);
      }
    }
  }

  private static boolean isDue(Duration interval, long elapsedNanos) {
    return interval.isPositive() && elapsedNanos >= interval.toNanos();
  }

  private void start(long revision, long now) {
    var members =
        shard.members().stream().filter(member -> !member.witness()).map(Member::id).toList();
    if (members.size() < 2 || !members.contains(self)) {
      return;
    }
    current = new Comparison(revision, members, now);
    asked.put(self, revision);
    for (long member : members) {
      if (member != self) {
        transport.send(member, NodeFrames.askHash(group, revision));
      }
    }
  }

  /// Computes one hash at a time.
  private void answerNext() {
    if (hashing) {
      return;
    }
    for (var question : asked.entrySet()) {
      long member = question.getKey();
      long revision = question.getValue();
      if (revision <= shard.store().resolvedRevision()) {
        asked.remove(member);
        // Each base of a shadow has other data at the same revisions, so its hashes count apart.
        long base = shard.tables().shadow().epoch() << Integer.SIZE;
        hash(
            revision,
            found -> {
              var hash = new Hash(revision, found.hash(), found.compactRevision() + base);
              if (member == self) {
                received(self, hash);
              } else {
                transport.send(member, NodeFrames.hash(group, hash));
              }
            });
        return;
      }
    }
  }

  private void hash(long revision, Consumer<KeyspaceHash> then) {
    try {
      var compute = shard.store().hash(revision);
      hashing = true;
      scans.run(
          compute,
          found -> {
            hashing = false;
            if (!closed) {
              then.accept(found);
            }
          },
          _ -> hashing = false);
    } catch (ConcordException compacted) {
      // Without a response, the other member leaves this one out.
    }
  }

  private void received(long from, Hash hash) {
    var running = current;
    if (running != null && running.revision == hash.revision() && running.members.contains(from)) {
      running.hashes.put(from, hash);
    }
  }

  private void judge(Comparison done) {
    var own = done.hashes.get(self);
    if (own == null) {
      return;
    }
    var members = new TreeMap<Integer, Integer>();
    done.hashes.values().removeIf(hash -> hash.compactRevision() != own.compactRevision());
    done.hashes.values().forEach(hash -> members.merge(hash.hash(), 1, Integer::sum));
    if (members.size() < 2) {
      return;
    }
    int quorum = done.members.size() / 2 + 1;
    var right = members.entrySet().stream().filter(each -> each.getValue() >= quorum).findFirst();
    if (right.isEmpty()) {
      raise(0);
    } else {
      int hash = right.get().getKey();
      done.hashes.forEach((member, found) -> {
        if (found.hash() != hash) {
          raise(member);
        }
      });
    }
  }

  private void raise(long member) {
    var alarm = new Alarm(member, Alarm.CORRUPT);
    if (!shard.notices().contains(alarm)) {
      // After a failure, the next comparison tries again.
      writes.submit(new Command.SetAlarm(true, alarm), () -> {}, _ -> {});
    }
  }

  @Override
  public void stop() {
    closed = true;
  }
}
