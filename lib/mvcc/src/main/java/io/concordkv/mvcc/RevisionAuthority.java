package io.concordkv.mvcc;

import io.concordkv.base.Check;

/// The newest revision of a store. A mutation without a revision of its own takes the next one, as
/// in etcd.
public final class RevisionAuthority {
  /// The newest revision; at least 1.
  private long last;

  public RevisionAuthority(long last) {
    Check.that(last >= 1, "an empty keyspace is at revision 1");
    this.last = last;
  }

  /// The newest allocated revision.
  public long last() {
    return last;
  }

  /// Leaves out the revisions up to `revision`.
  public void skipTo(long revision) {
    Check.that(revision >= last, "revisions only grow");
    last = revision;
  }

  /// Leaves out the revisions up to `revision`, unless it has passed them.
  public void raiseTo(long revision) {
    last = Math.max(last, revision);
  }

  public long next() {
    return ++last;
  }
}
