package io.concordkv.edge.keyspace;

import io.concordkv.edge.call.CallCredentials;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Repeats a received call at one other member, which responds for itself alone. The call has the
/// token or the certificate of its client, so that member checks the permission itself.
///
/// The header `concord-asked-member` has the id of that member. A client URL can lead to another
/// one: `localhost` does on each machine.
public final class MemberQuestions {
  private static final Metadata.Key<String> ASKED =
      Metadata.Key.of("concord-asked-member", Metadata.ASCII_STRING_MARSHALLER);

  private final NodeChannels channels;
  private final PassedClients clients;

  public MemberQuestions(NodeChannels channels, PassedClients clients) {
    this.channels = channels;
    this.clients = clients;
  }

  /// Whether a received call is a question to one member.
  public static boolean isQuestion(Metadata received) {
    return received.containsKey(ASKED);
  }

  /// Whether a received question is meant for `member`.
  public static boolean isFor(Metadata received, long member) {
    return Long.toUnsignedString(member).equals(received.get(ASKED));
  }

  /// Returns a call of the same method as `received`, which is not started. Returns null if the
  /// member has no address.
  public <A> @Nullable ClientCall<byte[], A> open(
      long member, ServerCall<?, A> received, CallOptions options) {
    var channel = channels.to(List.of(member));
    var method = received.getMethodDescriptor();
    return channel == null
        ? null
        : channel.newCall(
            method.toBuilder(PassedMessages.INSTANCE, method.getResponseMarshaller()).build(),
            options);
  }

  /// Returns the headers of the question. The asked member does not pass it on.
  ///
  /// @param keyspace the name of a keyspace or shard
  /// @param ownUsers whether the keyspace has other users than the default one
  public Metadata headers(
      long member, ServerCall<?, ?> call, Metadata received, String keyspace, boolean ownUsers) {
    var headers = RequestProxy.selecting(received, keyspace);
    if (ownUsers) {
      // The asked member needs the certificate to admit the cluster's root to a closed keyspace.
      CallCredentials.undoWithoutCertificates(headers);
    }
    headers.put(RequestProxy.PASSED, "");
    headers.put(RequestProxy.PASSED_TWICE, "");
    headers.put(ASKED, Long.toUnsignedString(member));
    clients.describe(call, headers);
    return headers;
  }
}
