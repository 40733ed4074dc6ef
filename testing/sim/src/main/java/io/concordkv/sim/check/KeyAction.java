package io.concordkv.sim.check;

/// The operation of a call on its key. Values are numbers, and a workload uses each value only
/// once. [RecordedCall#ABSENT] stands for a missing key.
public sealed interface KeyAction {
  record Get() implements KeyAction {}

  record Put(long value) implements KeyAction {}

  record Delete() implements KeyAction {}

  /// Puts `value` if the key holds `expected`.
  record CompareAndPut(long expected, long value) implements KeyAction {}

  /// The value of the key after this action, if the key held `before`.
  default long after(long before) {
    return switch (this) {
      case Get() -> before;
      case Put(long value) -> value;
      case Delete() -> RecordedCall.ABSENT;
      case CompareAndPut(long expected, long value) -> before == expected ? value : before;
    };
  }
}
