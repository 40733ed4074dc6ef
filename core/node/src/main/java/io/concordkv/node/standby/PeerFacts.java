package io.concordkv.node.standby;

import io.concordkv.backup.journal.HistoryIds;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.base.wiring.Completion;
import io.concordkv.node.cluster.ShardMapUpdate.Row;
import io.concordkv.node.copy.ClusterCall;
import io.concordkv.node.copy.ClusterLink;
import io.concordkv.node.copy.CopyContext;
import io.concordkv.node.copy.CopyFacts;
import io.concordkv.node.journal.ClusterCopies;
import io.concordkv.node.journal.PairState;
import io.concordkv.node.journal.PeerNotes;
import java.util.List;

/// The state of a cluster as its peer cluster reads it.
///
/// @param notes about its own peer
/// @param authenticates whether it asks for logins
/// @param scheduled whether it has a backup schedule
/// @param written whether it ever had a key, or has a second keyspace
record PeerFacts(
    CopyFacts copy,
    HistoryIds ids,
    PeerNotes notes,
    boolean authenticates,
    boolean scheduled,
    boolean written) {
  /// Those of this cluster.
  static PeerFacts of(CopyContext context) {
    var state = context.shards().cluster();
    return new PeerFacts(
        CopyFacts.of(context),
        context.ids(),
        context.copies().peer(),
        state.auth().enabled(),
        !state.tables().schedules().schedules().isEmpty(),
        isWritten(context));
  }

  static boolean isWritten(CopyContext context) {
    return context.shards().cluster().store().revision() > 1
        || context.map().keyspaces().size() > 1;
  }

  static void ask(ClusterLink link, Completion<PeerFacts> reply) {
    link.call(ClusterCall.PAIR_FACTS, _ -> {}, PeerFacts::read, reply);
  }

  PairState pair() {
    return copy.pair();
  }

  long clusterId() {
    return copy.clusterId();
  }

  /// Whether it names the cluster of `context` as its partner.
  boolean names(CopyContext context) {
    return pair().peerCluster() == context.clusterId() && notes.admits(context.ids().founding());
  }

  /// The row by which the cluster of `context` remembers this one, unless it has or cannot store
  /// it.
  List<Row> notesFor(CopyContext context) {
    var noted = new PeerNotes(ids.founding(), scheduled, authenticates);
    return context.ids().isKnown() && !noted.equals(context.copies().peer())
        ? List.of(ClusterCopies.row(noted))
        : List.of();
  }

  void write(ByteWriter out) {
    copy.write(out);
    notes.write(ids.write(out));
    out.flag(authenticates).flag(scheduled).flag(written);
  }

  private static PeerFacts read(ByteReader in) {
    var facts =
        new PeerFacts(
            CopyFacts.read(in),
            HistoryIds.read(in),
            PeerNotes.read(in),
            in.flag(),
            in.flag(),
            in.flag());
    // Later releases may add fields.
    var _ = in.rest();
    return facts;
  }
}
