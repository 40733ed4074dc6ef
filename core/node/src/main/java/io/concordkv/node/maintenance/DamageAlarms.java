package io.concordkv.node.maintenance;

import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// The damage of this node's data, for its status and its log.
final class DamageAlarms {
  /// The parts of the data that can be damaged.
  enum Part {
    LOG,
    STATE
  }

  private static final int MAX_UNTOLD = 100;

  private final TreeMap<Part, String> active = new TreeMap<>();
  private final List<String> untold = new ArrayList<>();

  /// Gets the lines for the log, or null until it is set.
  private @Nullable Consumer<String> observer;

  /// Reports to `told` all earlier and all later changes.
  void observe(Consumer<String> told) {
    observer = told;
    untold.forEach(told);
    untold.clear();
  }

  /// Reports damage that stays until [#settle].
  void raise(Part part, String what) {
    if (active.put(part, what) == null) {
      note("alarm=" + part + " problem=\"" + what + "\"");
    }
  }

  void settle(Part part, String how) {
    if (active.remove(part) != null) {
      note("settled=" + part + " how=\"" + how + "\"");
    }
  }

  /// Reports damage that needs no further action.
  void note(String what) {
    if (observer != null) {
      observer.accept(what);
    } else if (untold.size() < MAX_UNTOLD) {
      untold.add(what);
    }
  }

  boolean raised(Part part) {
    return active.containsKey(part);
  }

  List<String> active() {
    return List.copyOf(active.values());
  }
}
