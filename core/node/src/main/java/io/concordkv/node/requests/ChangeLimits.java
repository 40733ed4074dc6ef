package io.concordkv.node.requests;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.mvcc.MvccOptions;
import io.concordkv.mvcc.store.RequestFootprint;
import org.jspecify.annotations.Nullable;

/// Limits of a single request. Every member applies a committed change, also after a restart. A
/// change that would crash or block a member is therefore refused before the proposal.
final class ChangeLimits {
  /// Maximum number of keys that a change may compare: members do nothing else meanwhile. Deletions
  /// are limited by memory alone, since clients clear large prefixes by one request.
  static final long MAX_KEYS = 1_000_000;

  private ChangeLimits() {}

  /// The error for an oversized change; null if it is allowed.
  static @Nullable ConcordException refusal(RequestFootprint footprint, MvccOptions options) {
    if (footprint.answerBytes() > options.maxChangeAnswerBytes()) {
      return AnswerMemory.tooLarge(footprint.answerBytes(), options.maxChangeAnswerBytes());
    }
    if (footprint.changeBytes() > options.maxAnswerBytes()) {
      return tooLarge(
          "%d bytes of memory, and %d are allowed"
              .formatted(footprint.changeBytes(), options.maxAnswerBytes()));
    }
    return footprint.keys() > MAX_KEYS
        ? tooLarge("%d keys, and %d are allowed".formatted(footprint.keys(), MAX_KEYS))
        : null;
  }

  private static ConcordException tooLarge(String sizes) {
    return new ConcordException(
        ErrorCode.CHANGE_TOO_LARGE, ErrorCode.CHANGE_TOO_LARGE.message() + ": it takes " + sizes);
  }
}
