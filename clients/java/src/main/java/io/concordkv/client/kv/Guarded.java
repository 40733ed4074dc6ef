package io.concordkv.client.kv;

import io.concordkv.proto.etcdserverpb.Compare;

/// A held lock or leadership, on which writes can be made conditional.
public interface Guarded {
  /// The condition that the holder's key exists with the create revision that the holder knows.
  Compare guard();
}
