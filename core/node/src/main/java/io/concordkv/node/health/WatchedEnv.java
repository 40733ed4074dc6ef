package io.concordkv.node.health;

import io.concordkv.base.env.Env;
import io.concordkv.base.wrapper.ExpectedFiles;
import io.concordkv.base.wrapper.ForwardingEnv;
import io.concordkv.base.wrapper.WatchedWorkers;
import java.util.List;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/// The environment of a node, whose files notice their own loss.
public record WatchedEnv(Env env, ExpectedFiles files, WatchedWorkers workers)
    implements ForwardingEnv {
  /// The files that a restart needs. Operators may delete snapshots, indexes and the rest.
  private static final Predicate<String> NEEDED =
      Pattern.compile("lock|identity|wal/.*|(shards/[^/]+/)?state/.*").asMatchPredicate();

  /// Each check has these files, however many others there are.
  private static final List<String> URGENT = List.of("identity", "lock", "wal/");

  public static WatchedEnv of(Env env) {
    var files = new ExpectedFiles(env.files(), NEEDED);
    return new WatchedEnv(env, files, new WatchedWorkers(env.workers(), files, URGENT));
  }
}
