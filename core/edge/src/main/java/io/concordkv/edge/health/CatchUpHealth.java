package io.concordkv.edge.health;

import io.concordkv.node.join.ReplicaCatchUp;
import java.util.function.Consumer;

/// The health of the default keyspace. After a start, its linearizable read also fails until the
/// replicas of the other keyspaces have caught up, and the member reaches all running voters.
public record CatchUpHealth(KeyspaceHealth health, ReplicaCatchUp catchUp)
    implements KeyspaceHealth {
  @Override
  public void check(String name, Consumer<String> then) {
    health.check(
        name,
        problem -> {
          if (problem.isEmpty() && name.equals(LINEARIZABLE_READ)) {
            catchUp.check(then);
          } else {
            then.accept(problem);
          }
        });
  }
}
