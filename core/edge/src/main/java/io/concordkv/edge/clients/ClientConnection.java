package io.concordkv.edge.clients;

import io.concordkv.tls.context.RefusalLog;
import io.grpc.Attributes;
import io.grpc.Grpc;
import io.netty.channel.Channel;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.AttributeKey;
import java.net.SocketAddress;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// One connection of a client, and its use so far. Any thread may call it.
public final class ClientConnection {
  /// Limit of a user agent.
  public static final int MAX_TEXT_CHARS = 200;

  private static final long RETIRE_SECONDS = 5;

  private static final Logger LOG = LoggerFactory.getLogger(ClientConnection.class);
  private static final RefusalLog DISCONNECTIONS = new RefusalLog(LOG::warn);

  private static final AttributeKey<ClientConnection> OF_CHANNEL =
      AttributeKey.valueOf("io.concordkv.client-connection");
  private static final Attributes.Key<ClientConnection> OF_CALL =
      Attributes.Key.create("io.concordkv.client-connection");

  private final long number;
  private final Channel channel;
  private final long startedMillis = System.currentTimeMillis();
  private final AtomicLong calls = new AtomicLong();
  private final AtomicInteger streams = new AtomicInteger();

  /// The protocol of the calls, or empty before the first one.
  private volatile String protocol = "";

  /// The client's user agent, shortened, or empty.
  private volatile String userAgent = "";

  /// The user of the calls, or empty.
  private volatile String user = "";

  /// The member that has opened this connection, or 0 for a client.
  private volatile long member;

  /// The name in the admitted client certificate, or empty.
  private volatile String certificate = "";

  /// Whether the certificate has been compared with the bindings of tenants.
  private volatile boolean bindingChecked;

  private final AtomicBoolean retired = new AtomicBoolean();

  ClientConnection(long number, Channel channel) {
    this.number = number;
    this.channel = channel;
    channel.attr(OF_CHANNEL).set(this);
  }

  /// Returns the connection of `channel`, or null if no server lists the channel.
  public static @Nullable ClientConnection of(Channel channel) {
    return channel.attr(OF_CHANNEL).get();
  }

  /// Returns the connection of a call with these attributes, or null if the member itself calls.
  public static @Nullable ClientConnection of(Attributes call) {
    return call.get(OF_CALL);
  }

  /// Returns `attributes` with the address and the connection of the calls on `channel`.
  public static Attributes addTo(Attributes attributes, Channel channel) {
    var all = attributes.toBuilder().set(Grpc.TRANSPORT_ATTR_REMOTE_ADDR, channel.remoteAddress());
    var connection = of(channel);
    return (connection == null ? all : all.set(OF_CALL, connection)).build();
  }

  /// Returns at most [#MAX_TEXT_CHARS] characters of `text`.
  public static String shortened(String text) {
    return text.length() <= MAX_TEXT_CHARS ? text : text.substring(0, MAX_TEXT_CHARS);
  }

  /// Counts a call. Returns true for the first one, which should [#describe] the connection.
  public boolean countCall() {
    return calls.getAndIncrement() == 0;
  }

  public void describe(String usedProtocol, @Nullable String agent) {
    protocol = usedProtocol;
    userAgent = agent == null ? "" : shortened(agent);
  }

  /// @param change 1 at the start of a stream, -1 at its end
  public void countStreams(int change) {
    streams.addAndGet(change);
  }

  /// A call with these attributes has proved the user `name`. The connection of a member has none.
  public static void usedBy(Attributes call, String name) {
    var connection = of(call);
    if (connection != null && connection.member == 0 && !connection.user.equals(name)) {
      connection.user = name;
    }
  }

  /// Records that a call was admitted with the certificate `name`.
  ///
  /// @param checked whether the member knows all bindings from before this connection
  public void admitCertificate(String name, boolean checked) {
    certificate = name;
    if (checked) {
      bindingChecked = true;
    }
  }

  /// The common name of the client's certificate; empty until [#admitCertificate].
  public String certificate() {
    return certificate;
  }

  /// See [#admitCertificate].
  public boolean isBindingChecked() {
    return bindingChecked;
  }

  /// Another member passes calls on over this connection.
  public void belongsTo(long id) {
    member = id;
  }

  /// Ends all its calls.
  public void close() {
    abort(channel);
  }

  /// Tells a client of gRPC to use a new connection, and ends the remaining calls after 5 seconds.
  /// The connection of a member stays.
  public void retire() {
    if (member == 0 && retired.compareAndSet(false, true)) {
      if (protocol.equalsIgnoreCase("gRPC")) {
        channel
            .eventLoop()
            .execute(() -> {
              var _ = channel.close();
            });
      }
      var _ = channel.eventLoop().schedule(this::close, RETIRE_SECONDS, TimeUnit.SECONDS);
    }
  }

  /// Closes `channel` at once, with a warning that names the client and the limit that it has
  /// exceeded.
  public static void disconnect(Channel channel, String reason) {
    if (channel.isActive()) {
      DISCONNECTIONS.report(
          "disconnected client=%s reason=\"%s\"".formatted(channel.remoteAddress(), reason));
    }
    abort(channel);
  }

  /// Makes the next close of `channel` wait for the client, which would otherwise lose responses
  /// that the kernel has not sent yet. [#abort] does not wait. On the thread of the channel.
  public static void lingerAtClose(Channel channel) {
    if (channel.isActive() && channel.pipeline().get(LingeringClose.class) == null) {
      channel.pipeline().addFirst(new LingeringClose());
    }
  }

  /// Closes `channel` at once, also with open streams.
  public static void abort(Channel channel) {
    // The handler of gRPC would wait for the end of all streams, so the request goes past it.
    var first = channel.pipeline().firstContext();
    var _ = first == null ? channel.close() : first.close();
  }

  /// Unique in this process.
  public long number() {
    return number;
  }

  public @Nullable SocketAddress address() {
    return channel.remoteAddress();
  }

  public boolean secure() {
    return channel.pipeline().get(SslHandler.class) != null;
  }

  public long startedMillis() {
    return startedMillis;
  }

  public long calls() {
    return calls.get();
  }

  public int streams() {
    return streams.get();
  }

  public String protocol() {
    return protocol;
  }

  public String userAgent() {
    return userAgent;
  }

  public String user() {
    return user;
  }

  /// The id of the member at the other end, or 0 if a client is there.
  public long member() {
    return member;
  }
}
