package io.concordkv.sim.net;

import io.concordkv.transport.Frame;
import java.util.List;

/// Observer of the frames between nodes, before the network loses or changes any.
public interface FrameObserver {
  void sent(long from, long to, Frame frame);

  /// Called when `to` learns that its connection from another node is closed.
  default void disconnected(long to) {}

  /// Reports the current number of cuts in the network. Separated nodes may notice a cut at any
  /// time.
  default void cuts(int count) {}

  /// Returns an observer that forwards to all of `taps`, also to later additions.
  static FrameObserver all(List<FrameObserver> taps) {
    return new FrameObserver() {
      @Override
      public void sent(long from, long to, Frame frame) {
        taps.forEach(tap -> tap.sent(from, to, frame));
      }

      @Override
      public void disconnected(long to) {
        taps.forEach(tap -> tap.disconnected(to));
      }

      @Override
      public void cuts(int count) {
        taps.forEach(tap -> tap.cuts(count));
      }
    };
  }
}
