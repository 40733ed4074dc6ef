package io.concordkv.spring.support;

import java.util.Map;

/// A bean with background tasks. The health reports those that the cluster refuses.
public interface RefusedTasks {
  /// Returns the latest refusal of each such task, by its name.
  Map<String, RuntimeException> refusals();
}
