package io.concordkv.sim.cluster;

import io.concordkv.node.Node;
import io.concordkv.node.api.Bootstrap;
import io.concordkv.testkit.SimEnv;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// A node of the simulated cluster, across all restarts of its process.
public final class SimNode {
  final String name;
  long id;
  @Nullable SimEnv env;
  @Nullable Node node;
  int lives;

  /// Whether a disk failure may end the current process.
  boolean excused;

  /// Whether the node stopped because its files are damaged, as it must.
  boolean lost;

  /// Whether files were deleted under the current process.
  boolean erased;

  /// Whether the node was removed from the cluster and has stopped.
  boolean retired;

  /// Ids of the removed members that this node refuses.
  List<Long> released = List.of();

  /// Description of the cluster that the node joins; null for a founder, and until it is known.
  Bootstrap.@Nullable Existing joins;

  /// Whether the node is a witness, which votes but stores no data. False until this is known.
  boolean witness;

  final boolean founder;

  SimNode(String name, boolean founder) {
    this.name = name;
    this.founder = founder;
  }

  public String name() {
    return name;
  }

  /// Member id; 0 before the first start.
  public long id() {
    return id;
  }

  /// Number of starts so far.
  public int lives() {
    return lives;
  }

  /// Returns the running node; null while it is down or still opens its files.
  public @Nullable Node up() {
    return running() ? node : null;
  }

  /// Whether the process runs. It may still be opening its files.
  public boolean running() {
    return env != null && env.alive();
  }

  /// Whether the node has detected damage on its disk. Such a node stays down.
  public boolean lost() {
    return lost;
  }

  /// Whether the node was removed from the cluster. It never starts again.
  public boolean retired() {
    return retired;
  }

  /// Whether the node is a witness, which has no data to respond to clients.
  public boolean witness() {
    return witness;
  }

  public @Nullable SimEnv env() {
    return env;
  }
}
