package io.concordkv.sim.operator;

import java.util.Collections;
import java.util.List;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;

/// The actions of the operator.
enum OperatorCommand {
  SAVE(2),
  SCHEDULE(2),
  UNSCHEDULE(1),
  PRUNE(1),
  RESTORE(3),
  FOLLOW(6),
  DETACH(3),
  SWITCHOVER(4),
  FAILOVER(3),
  CREATE(3),
  SPLIT(3),
  DROP(3),
  ENABLE_USERS(1),
  RESTART(1),
  WIPE(1),
  FAIL_TARGET(2),
  HIDE_TARGET(1),
  RETURN_TARGET(3);

  private final int weight;

  OperatorCommand(int weight) {
    this.weight = weight;
  }

  /// The commands of a seed, each as often as its weight. Few kinds make rare sequences likely.
  static List<OperatorCommand> draw(RandomGenerator random) {
    int percent = random.nextInt(30, 101);
    return Stream.of(values())
        .filter(each -> each == FOLLOW || each == RETURN_TARGET || random.nextInt(100) < percent)
        .flatMap(each -> Collections.nCopies(each.weight, each).stream())
        .toList();
  }
}
