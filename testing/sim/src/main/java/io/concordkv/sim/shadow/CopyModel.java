package io.concordkv.sim.shadow;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.Event;
import io.concordkv.mvcc.ImportedVersion;
import io.concordkv.mvcc.KeyValue;
import io.concordkv.mvcc.Mutation;
import io.concordkv.node.command.ShadowCommand;
import io.concordkv.proto.v1.ShadowReport.Phase;
import io.concordkv.shadow.ReplicatorEpoch;
import io.concordkv.shadow.ShadowCopy;
import io.concordkv.shadow.ShadowDirection;
import io.concordkv.shadow.ShadowEdit;
import io.concordkv.shadow.ShadowObstacle;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.stream.LongStream;

/// Copies the keys of an [EtcdModel], with the commands and guards of the real copy.
final class CopyModel implements ShadowCopy, ShadowDirection {
  private static final Duration POLL = Duration.ofMillis(200);

  private final ReplicatorEpoch term;
  private final SiteKeyspace keyspace;
  private final EtcdNetwork etcd;
  private final boolean reversed;
  private long position;
  private long source;

  CopyModel(ReplicatorEpoch term, SiteKeyspace keyspace, EtcdNetwork etcd) {
    this.term = term;
    this.keyspace = keyspace;
    this.etcd = etcd;
    reversed = term.figures().getReversed();
    position = reversed ? term.figures().getEtcdRevision() : 0;
  }

  private List<String> etcdKeys() {
    return etcd.call(member -> List.copyOf(member.cluster().keys));
  }

  private static List<KeyValue> pairs(List<String> keys, long after) {
    return LongStream.rangeClosed(after + 1, keys.size() + 1L)
        .mapToObj(revision ->
            new KeyValue(
                Bytes.of(keys.get((int) revision - 2)), revision, revision, 1, 0, Bytes.EMPTY))
        .toList();
  }

  @Override
  public void copy() throws InterruptedException {
    var _ = etcd.process().await(() -> source > position, POLL.multipliedBy(5));
    if (term.phase() == Phase.LOADING) {
      load();
    } else if (term.figures().getOpenDifferences() > 0) {
      throw new ShadowObstacle("it has stopped at a difference");
    } else if (reversed) {
      copyToEtcd();
    } else {
      copyFromEtcd();
    }
  }

  private void load() throws InterruptedException {
    position = 0;
    long owner = term.update(ShadowEdit::beginBase).getOwner();
    var versions =
        pairs(etcdKeys(), 1).stream().map(pair -> new ImportedVersion(pair, 0, false)).toList();
    var _ = keyspace.apply(new ShadowCommand.Clear(owner));
    var _ = keyspace.apply(new ShadowCommand.Load(owner, versions, 0, 0));
    var _ = keyspace.apply(new ShadowCommand.Load(owner, List.of(), versions.size() + 1L, 0));
    term.edit(ReplicatorEpoch::closeDifferences);
    var _ = term.update(ShadowEdit::follow);
  }

  private void copyFromEtcd() throws InterruptedException {
    long owner = term.owner();
    position = keyspace.status().getRevision();
    var keys = etcdKeys();
    var pairs = pairs(keys, position);
    if (etcd.call(member -> member.cluster().compactRevision) > position + 1) {
      var _ = term.update(edit -> edit.reload("etcd no longer has the next revision"));
    } else if (!pairs.isEmpty()) {
      var puts = keys.stream().skip(position - 1).<Mutation>map(SiteKeyspace::put).toList();
      var digests =
          pairs.stream()
              .map(pair -> ShadowCommand.digest(List.of(new Event(Event.Kind.PUT, pair, null))))
              .toList();
      var _ = keyspace.apply(new ShadowCommand.Replay(owner, position, puts, digests));
      position += pairs.size();
    }
  }

  private void copyToEtcd() {
    var theirs = etcdKeys();
    var ours = keyspace.keys(sourceRevision());
    if (Collections.indexOfSubList(ours, theirs) != 0) {
      term.difference("etcd has a change of its own");
      return;
    }
    confirm(theirs.size() + 1L);
    for (var key : ours.subList(theirs.size(), ours.size())) {
      term.requireCurrent();
      long revision =
          etcd.call(member -> {
            if (!member.acceptsPuts() || member.cluster().keys.contains(key)) {
              return 0L;
            }
            member.cluster().put(key);
            return member.applied;
          });
      if (revision != position + 1) {
        throw new ShadowObstacle("etcd has not accepted the revision");
      }
      confirm(revision);
    }
  }

  private void confirm(long revision) {
    position = revision;
    term.edit(report -> report.setEtcdRevision(revision));
  }

  @Override
  public long sourceRevision() {
    source = reversed ? keyspace.status().getRevision() : etcd.header().getRevision();
    return source;
  }

  /// It takes time, as with many leases.
  @Override
  public void align(Care care) throws InterruptedException {
    etcd.process().sleep(POLL.multipliedBy(etcd.process().random().nextInt(8)));
  }

  @Override
  public void tick() {
    var _ = sourceRevision();
  }

  @Override
  public ShadowDirection direction() {
    return this;
  }

  @Override
  public boolean await(long revision, Duration timeout) throws InterruptedException {
    return etcd.process().await(() -> position >= revision, timeout);
  }

  /// Samples are evidence for the operator. The protocol must be safe without them.
  @Override
  public void sample() {}

  @Override
  public void compareAll() {
    compareCounts(Math.max(1, position));
  }

  @Override
  public void compareCounts(long revision) {
    if (Collections.indexOfSubList(etcdKeys(), keyspace.keys(revision)) != 0) {
      term.difference("the keys differ at revision " + revision);
    }
  }

  @Override
  public void report() {
    term.edit(report -> report.setCheckedRevisions(position));
  }

  @Override
  public void measure() {
    var version = etcd.version();
    term.edit(report -> report.setEtcdVersion(version));
  }
}
