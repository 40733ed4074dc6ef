package io.concordkv.spring.support;

import java.util.Map;

/// A bean that responds from local copies. The health reports those that are stale.
public interface FollowedKeys {
  /// Returns the reason of each stale copy, by its name.
  Map<String, RuntimeException> staleCopies();
}
