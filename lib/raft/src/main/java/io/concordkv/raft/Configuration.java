package io.concordkv.raft;

import io.concordkv.base.Bytes;
import io.concordkv.base.Check;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.InvariantError;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import java.util.Collections;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;

/// The members of a group and the type of each.
///
/// @param voters the members that vote
/// @param outgoing the voters of the previous configuration; while there are any, the configuration
///   is joint and needs a majority of both sets (Ongaro 2014, section 4.3)
/// @param learners members that receive the log and do not vote
/// @param learnersNext the members of `outgoing` that become learners when the joint configuration
///   ends
/// @param witnesses the members of `voters` and `outgoing` that store an empty entry in place of
///   each command: they vote and acknowledge, but can neither lead nor serve reads
public record Configuration(
    SortedSet<Long> voters,
    SortedSet<Long> outgoing,
    SortedSet<Long> learners,
    SortedSet<Long> learnersNext,
    SortedSet<Long> witnesses) {
  /// The configuration without members: that of a new member until it hears from its group.
  public static final Configuration EMPTY = of(List.of());

  public Configuration {
    voters = frozen(voters);
    outgoing = frozen(outgoing);
    learners = frozen(learners);
    learnersNext = frozen(learnersNext);
    witnesses = frozen(witnesses);
    for (long learner : learners) {
      Check.that(
          !voters.contains(learner) && !outgoing.contains(learner),
          "learner %x has no vote",
          learner,
          0);
    }
    Check.that(outgoing.containsAll(learnersNext), "a member that is to lose its vote has one");
    for (long witness : witnesses) {
      Check.that(
          voters.contains(witness) || outgoing.contains(witness), "witness %x votes", witness, 0);
    }
  }

  /// A configuration with these voters that is not joint.
  public static Configuration of(List<Long> voters) {
    return of(voters, List.of());
  }

  /// A configuration with these voters and learners that is not joint.
  public static Configuration of(List<Long> voters, List<Long> learners) {
    var none = new TreeSet<Long>();
    return new Configuration(new TreeSet<>(voters), none, new TreeSet<>(learners), none, none);
  }

  public boolean joint() {
    return !outgoing.isEmpty();
  }

  public boolean votes(long member) {
    return voters.contains(member) || outgoing.contains(member);
  }

  /// Whether `member` can lead: it has a vote and the data.
  public boolean mayLead(long member) {
    return votes(member) && !witnesses.contains(member);
  }

  /// All members that receive the log.
  public SortedSet<Long> members() {
    var all = new TreeSet<>(voters);
    all.addAll(outgoing);
    all.addAll(learners);
    return all;
  }

  /// The configuration that follows this joint one.
  public Configuration left() {
    var learning = new TreeSet<>(learners);
    learning.addAll(learnersNext);
    var witnessing = new TreeSet<>(witnesses);
    witnessing.retainAll(voters);
    var none = new TreeSet<Long>();
    return new Configuration(voters, none, learning, none, witnessing);
  }

  public Bytes encode() {
    var out = new ByteWriter();
    write(out, voters);
    write(out, outgoing);
    write(out, learners);
    write(out, learnersNext);
    write(out, witnesses);
    return out.finish();
  }

  private static void write(ByteWriter out, SortedSet<Long> ids) {
    out.varint(ids.size());
    for (long id : ids) {
      out.u64(id);
    }
  }

  /// Malformed bytes and impossible configurations are a [CorruptionError].
  public static Configuration decode(Bytes encoded) {
    var in = new ByteReader(encoded);
    try {
      var configuration = new Configuration(ids(in), ids(in), ids(in), ids(in), ids(in));
      in.end();
      return configuration;
    } catch (InvariantError wrong) {
      throw new CorruptionError("the stored configuration is impossible: " + wrong.getMessage());
    }
  }

  private static SortedSet<Long> frozen(SortedSet<Long> ids) {
    return ids.isEmpty()
        ? Collections.emptySortedSet()
        : Collections.unmodifiableSortedSet(new TreeSet<>(ids));
  }

  private static SortedSet<Long> ids(ByteReader in) {
    return new TreeSet<>(in.list(ByteReader::u64));
  }
}
