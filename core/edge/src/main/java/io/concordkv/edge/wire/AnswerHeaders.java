package io.concordkv.edge.wire;

import io.concordkv.node.api.Header;
import io.concordkv.proto.etcdserverpb.ResponseHeader;

/// Headers of responses. The responses inside a transaction have a header with a revision only.
public final class AnswerHeaders {
  private AnswerHeaders() {}

  public static ResponseHeader of(Header header) {
    return at(header, header.revision());
  }

  /// Returns a copy of `header` with another revision.
  public static ResponseHeader at(Header header, long revision) {
    return ResponseHeader.newBuilder()
        .setClusterId(header.clusterId())
        .setMemberId(header.memberId())
        .setRevision(revision)
        .setRaftTerm(header.term())
        .build();
  }

  static ResponseHeader inner(long revision) {
    return ResponseHeader.newBuilder().setRevision(revision).build();
  }
}
