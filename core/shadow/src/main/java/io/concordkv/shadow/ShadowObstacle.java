package io.concordkv.shadow;

/// A reason why a step cannot succeed at present, as a text for the operator.
public final class ShadowObstacle extends RuntimeException {
  /// The state in which a command leaves the stores.
  public enum Outcome {
    /// The clients stay where they are.
    REFUSED,
    /// Writes may be stopped.
    UNKNOWN,
    /// The clients must move, and the operator has a further step or a loss to handle.
    INCOMPLETE
  }

  private final Outcome outcome;

  public ShadowObstacle(String reason) {
    this(Outcome.REFUSED, reason);
  }

  ShadowObstacle(Outcome outcome, String reason) {
    super(reason, null, false, false);
    this.outcome = outcome;
  }

  public static ShadowObstacle unchanged(String reason) {
    return new ShadowObstacle("nothing was changed: " + reason);
  }

  static ShadowObstacle incomplete(String reason) {
    return new ShadowObstacle(Outcome.INCOMPLETE, reason);
  }

  public Outcome outcome() {
    return outcome;
  }
}
