package io.concordkv.member.process;

import io.concordkv.node.placement.ShardCopies;
import java.util.SortedMap;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Logs the keyspaces with too few copies.
final class ShortageLog {
  private static final Logger LOG = LoggerFactory.getLogger(ShortageLog.class);

  /// Limit of the keyspaces that an entry names.
  private static final int MAX_NAMED = 10;

  private ShortageLog() {}

  static void write(SortedMap<String, ShardCopies> keyspaces) {
    if (keyspaces.isEmpty()) {
      LOG.info("all keyspaces have their copies again");
      return;
    }
    var named =
        keyspaces.entrySet().stream()
            .limit(MAX_NAMED)
            .map(each ->
                each.getKey()
                    + " has "
                    + each.getValue().present()
                    + " of "
                    + each.getValue().wanted())
            .collect(Collectors.joining(", "));
    LOG.warn(
        "too few copies: {}; `concord shard list` prints all shards keyspaces={}",
        named,
        keyspaces.size());
  }
}
