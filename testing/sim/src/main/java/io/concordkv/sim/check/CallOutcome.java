package io.concordkv.sim.check;

/// The information that a caller received about its call.
public sealed interface CallOutcome {
  /// The call was executed, and the key held `before` at that time.
  record Saw(long before) implements CallOutcome {}

  /// The call was executed. The response did not include the previous value.
  record Done() implements CallOutcome {}

  /// The comparison of an [KeyAction.CompareAndPut] failed. The response did not include the
  /// current value.
  record Refused() implements CallOutcome {}

  /// No response. The call may take effect at any time after the request, or never.
  record Unknown() implements CallOutcome {}

  /// Whether this outcome is valid for `action` on a key that held `before`.
  default boolean fits(KeyAction action, long before) {
    return switch (this) {
      case Saw(long seen) -> seen == before;
      case Done() -> !(action instanceof KeyAction.CompareAndPut cas) || cas.expected() == before;
      case Refused() ->
          !(action instanceof KeyAction.CompareAndPut cas) || cas.expected() != before;
      case Unknown() -> true;
    };
  }
}
