package io.concordkv.embedded.store;

import io.concordkv.embedded.lock.PendingCommit;

/// The outcome of a commit, sent to its caller once it is visible.
record PendingReply(PendingCommit commit, PendingCommit.Outcome outcome) {
  void send() {
    commit.reply().accept(outcome);
  }
}
