package io.concordkv.node.transaction;

import io.concordkv.node.protocol.FrameKind;
import io.concordkv.transport.Frame;

/// Selects the frames of transactions, for tests that delay or drop them.
final class TransactionTraffic {
  private TransactionTraffic() {}

  static boolean includes(Frame frame) {
    return frame.kind() >= FrameKind.PREPARE.number()
        && frame.kind() <= FrameKind.FINDINGS.number();
  }
}
