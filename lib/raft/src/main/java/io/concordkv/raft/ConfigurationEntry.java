package io.concordkv.raft;

import io.concordkv.base.Bytes;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;

/// The payload of a CONFIGURATION entry: the configuration that takes effect when the entry is
/// applied, and a context for the state machine. Raft does not interpret the context. It is empty
/// in entries that Raft creates itself, to leave a joint configuration or to promote a learner.
public record ConfigurationEntry(Configuration next, Bytes context) {
  public Bytes encode() {
    var encoded = next.encode();
    return new ByteWriter(encoded.length() + context.length() + 8)
        .bytes(encoded)
        .bytes(context)
        .finish();
  }

  public static ConfigurationEntry decode(Bytes payload) {
    var in = new ByteReader(payload);
    var entry = new ConfigurationEntry(Configuration.decode(in.bytes()), in.bytes());
    in.end();
    return entry;
  }
}
