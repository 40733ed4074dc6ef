package io.concordkv.edge.arrival;

import io.concordkv.base.budget.MemoryReservation;

/// The stream of an encoded request whose bytes the transport has reserved. Its parser takes them
/// over, so that the request is counted without a gap.
public interface ReservedRequest {
  /// Replaces the reservation of the transport by `parsed`, which the transport then closes.
  ///
  /// @param wholeCall whether it lasts until the end of the call; else until the service has the
  ///   request
  void replaceReservation(MemoryReservation parsed, boolean wholeCall);
}
