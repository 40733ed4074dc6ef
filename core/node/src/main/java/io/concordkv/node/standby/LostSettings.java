package io.concordkv.node.standby;

import io.concordkv.backup.journal.ClusterCatalog;
import io.concordkv.base.wiring.Completion;
import io.concordkv.node.cluster.PortableKeyspace;
import io.concordkv.node.copy.ClusterCall;
import io.concordkv.node.copy.ClusterLink;
import io.concordkv.node.copy.CopyContext;
import io.concordkv.node.copy.CopyFacts;
import io.concordkv.node.journal.CopyErrors;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;

/// Finds the drops and settings that a failover has lost. No journal has them, so the fenced
/// cluster compares its keyspaces with those of the new primary, by their cursor ids.
record LostSettings(CopyContext context, ClusterLink primary) {
  /// Replies with changes that have neither a revision nor a time.
  void read(Completion<List<Standby.LostChange>> reply) {
    primary.call(
        ClusterCall.DESCRIBE,
        _ -> {},
        CopyFacts::read,
        reply.after(facts ->
            StandbyCopy.source(context, primary)
                .catalog(
                    reply.after(
                        catalog -> reply.done(compare(catalog, facts.pair().generation()))))));
  }

  private List<Standby.LostChange> compare(ClusterCatalog catalog, long generation) {
    var map = context.map();
    var own = new TreeMap<Integer, PortableKeyspace>();
    map.keyspaces().stream()
        .filter(each -> !each.closing() && !each.isHidden())
        .map(each -> PortableKeyspace.of(map, each))
        .forEach(each -> own.put(each.cursorId(), each));
    var changes = new ArrayList<Standby.LostChange>();
    for (var keyspace : catalog.keyspaces()) {
      var there = CopyErrors.decode(keyspace.settings(), PortableKeyspace::read);
      var here = own.get(there.cursorId());
      if (here == null && !there.isOfGeneration(generation)) {
        changes.add(change(keyspace, "drop or replacement of the keyspace"));
      } else if (here != null
          && !(here.descriptor().settings().equals(there.descriptor().settings())
              && here.declarations().equals(there.declarations()))) {
        changes.add(
            change(
                keyspace,
                "settings or declarations differ from those in " + context.copies().pair().peer()));
      }
    }
    return changes;
  }

  private static Standby.LostChange change(ClusterCatalog.Keyspace keyspace, String summary) {
    return new Standby.LostChange(keyspace.name(), 0, 0, 0, summary);
  }
}
