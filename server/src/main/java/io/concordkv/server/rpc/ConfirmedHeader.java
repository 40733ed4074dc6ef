package io.concordkv.server.rpc;

import io.concordkv.edge.call.UnaryCall;
import io.concordkv.edge.wire.AnswerHeaders;
import io.concordkv.node.EtcdStore;
import io.concordkv.node.access.UserAccounts;
import io.concordkv.node.api.Answer;
import io.concordkv.proto.etcdserverpb.ResponseHeader;
import java.util.function.Function;

/// Responses that consist of a header only. They are sent after a quorum has confirmed the leader.
/// In etcd these requests go through the log, so they fail on a member without a quorum.
final class ConfirmedHeader {
  private final EtcdStore store;

  ConfirmedHeader(EtcdStore store) {
    this.store = store;
  }

  <A> void answer(UnaryCall<A> call, Function<ResponseHeader, A> message) {
    // Every caller may read the state of authentication, which is linearizable.
    store
        .accounts()
        .status(
            call.<Answer<UserAccounts.Status>>reply(
                answer -> message.apply(AnswerHeaders.of(answer.header()))));
  }
}
