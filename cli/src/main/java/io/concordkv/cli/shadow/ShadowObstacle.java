package io.concordkv.cli.shadow;

/// A reason why a step of the follower cannot succeed at present, as a text for the operator.
final class ShadowObstacle extends RuntimeException {
  ShadowObstacle(String reason) {
    super(reason, null, false, false);
  }
}
