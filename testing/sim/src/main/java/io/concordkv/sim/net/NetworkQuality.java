package io.concordkv.sim.net;

/// General behaviour of the network. Probabilities are in thousandths, times in microseconds.
///
/// @param loss probability that a frame is lost
/// @param duplication probability that a frame arrives again, perhaps much later
/// @param damage probability that one bit of a frame flips
/// @param slow probability that a frame takes up to `slowMicros` longer
/// @param reordered whether frames of a link may overtake one another
public record NetworkQuality(
    int loss,
    int duplication,
    int damage,
    int minMicros,
    int maxMicros,
    int slow,
    int slowMicros,
    boolean reordered) {
  public static final NetworkQuality FAIR = new NetworkQuality(0, 0, 0, 100, 500, 0, 0, false);
}
