package io.concordkv.edge.keyspace;

import io.concordkv.base.Bytes;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.edge.call.CallCredentials;
import io.concordkv.edge.clients.ClientConnection;
import io.concordkv.edge.local.AdmittedCalls;
import io.concordkv.edge.secure.ClientCertificate;
import io.concordkv.edge.secure.PassedClient;
import io.grpc.Attributes;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// Carries the address and certificate of a client to the member that serves its call.
///
/// The member that passes a call on signs both, together with the method and the keyspace. With a
/// valid signature, they replace those of the connection. Without one, the connection counts, but
/// its certificate proves no user: it may be that of a member whose signature this one cannot check
/// yet.
public final class PassedClients implements ServerInterceptor {
  private static final Metadata.Key<byte[]> HEADER =
      Metadata.Key.of("concord-client-bin", Metadata.BINARY_BYTE_MARSHALLER);

  private static final Metadata.Key<byte[]> AGENT =
      Metadata.Key.of("concord-client-agent-bin", Metadata.BINARY_BYTE_MARSHALLER);

  private static final int SIGNATURE_BYTES = 32;

  private final long self;
  private final MemberTrust trust;

  /// @param self the id of this member
  public PassedClients(long self, MemberTrust trust) {
    this.self = self;
    this.trust = trust;
  }

  /// Adds the client of `call` to the headers with which it is passed on.
  public void describe(ServerCall<?, ?> call, Metadata onward) {
    var client =
        new ByteWriter()
            .text(PassedClient.addressOf(call))
            .text(Objects.requireNonNullElse(ClientCertificate.commonName(call), ""))
            .u8(AdmittedCalls.isMarked(call.getAttributes()) ? 1 : 0)
            .finish();
    var signature = trust.sign(signed(call, onward, client));
    onward.discardAll(AGENT);
    onward.put(AGENT, PassedClient.userAgentOf(call).getBytes(StandardCharsets.UTF_8));
    onward.discardAll(HEADER);
    onward.put(HEADER, new ByteWriter().u64(self).raw(signature).raw(client).finish().toArray());
  }

  private static Bytes signed(ServerCall<?, ?> call, Metadata headers, Bytes client) {
    return new ByteWriter()
        .text(call.getMethodDescriptor().getFullMethodName())
        .text(Objects.requireNonNullElse(headers.get(SelectedKeyspace.HEADER), ""))
        .raw(client)
        .finish();
  }

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    if (!headers.containsKey(RequestProxy.PASSED)) {
      return next.startCall(call, headers);
    }
    var client = proved(call, headers);
    if (client == null) {
      CallCredentials.ignoreCertificate(headers);
      return next.startCall(call, headers);
    }
    return next.startCall(
        new SimpleForwardingServerCall<>(call) {
          @Override
          public Attributes getAttributes() {
            return client;
          }
        },
        headers);
  }

  /// Returns the attributes of the call with its client, or null if no member has signed the
  /// header.
  private @Nullable Attributes proved(ServerCall<?, ?> call, Metadata headers) {
    var header = headers.get(HEADER);
    if (header == null || header.length < Long.BYTES + SIGNATURE_BYTES) {
      return null;
    }
    var in = new ByteReader(Bytes.wrap(header));
    long member = in.u64();
    var signature = in.raw(SIGNATURE_BYTES);
    var client = in.rest();
    // Any client can send this header, so the rest is parsed after the check.
    if (!trust.isSigned(member, signed(call, headers, client), signature)) {
      return null;
    }
    var fields = new ByteReader(client);
    var connection = ClientConnection.of(call.getAttributes());
    if (connection != null) {
      connection.belongsTo(member);
    }
    var sent = headers.get(AGENT);
    var agent =
        sent == null ? "" : ClientConnection.shortened(new String(sent, StandardCharsets.UTF_8));
    var attributes =
        new PassedClient(fields.text(), agent, member).replace(call.getAttributes(), fields.text());
    return fields.u8() == 1 ? AdmittedCalls.mark(attributes) : attributes;
  }
}
