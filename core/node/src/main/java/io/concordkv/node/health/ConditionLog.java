package io.concordkv.node.health;

import io.concordkv.base.env.Clock;
import io.concordkv.node.api.MemberCondition;
import io.concordkv.node.protocol.NodeComponent;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Reports the start and the end of each kind of condition, one line each. On the loop.
public final class ConditionLog implements NodeComponent {
  /// A condition that comes and goes is reported at most this often.
  private static final Duration PERIOD = Duration.ofSeconds(1);

  private final Clock clock;
  private final Supplier<List<MemberCondition>> conditions;
  private final Set<MemberCondition.Kind> reported = EnumSet.noneOf(MemberCondition.Kind.class);

  /// Gets the lines, or null until it is set.
  private @Nullable Consumer<String> observer;

  /// The time of the last look.
  private long lookNanos;

  public ConditionLog(Clock clock, Supplier<List<MemberCondition>> conditions) {
    this.clock = clock;
    this.conditions = conditions;
    lookNanos = clock.nanos();
  }

  public void observe(Consumer<String> next) {
    observer = next;
  }

  @Override
  public void sweep() {
    var lines = observer;
    if (lines == null || clock.nanos() - lookNanos < PERIOD.toNanos()) {
      return;
    }
    lookNanos = clock.nanos();
    var ended = EnumSet.copyOf(reported);
    for (var condition : conditions.get()) {
      ended.remove(condition.kind());
      if (reported.add(condition.kind())) {
        lines.accept(
            "condition=%s problem=\"%s\"".formatted(condition.kind().label(), condition.text()));
      }
    }
    reported.removeAll(ended);
    ended.forEach(kind -> lines.accept("ended=" + kind.label()));
  }
}
