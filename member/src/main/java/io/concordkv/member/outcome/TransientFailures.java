package io.concordkv.member.outcome;

import io.concordkv.client.ClientException;

/// Classifies the failures of calls that are safe to repeat. It is internal to the commands.
public final class TransientFailures {
  private TransientFailures() {}

  /// Whether a later attempt may succeed.
  public static boolean includes(ClientException failure) {
    return !(failure instanceof ClientException.Rejected rejected) || rejected.isTemporary();
  }
}
