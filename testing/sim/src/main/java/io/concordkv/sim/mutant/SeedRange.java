package io.concordkv.sim.mutant;

/// The range of seeds, and the seconds of chaos for each seed. All mutants use the same values.
record SeedRange(long first, long last, long seconds) {
  /// Parses `span`: one seed, or the first and last seed with a dash between them.
  static SeedRange of(String span, long seconds) {
    var ends = span.split("-", 2);
    return new SeedRange(Long.parseLong(ends[0]), Long.parseLong(ends[ends.length - 1]), seconds);
  }
}
