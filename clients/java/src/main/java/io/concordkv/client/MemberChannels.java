package io.concordkv.client;

import io.concordkv.client.internal.connect.HostResolver;
import io.concordkv.client.internal.connect.IdleChannelRetry;
import io.concordkv.client.internal.connect.MadeUpStatuses;
import io.concordkv.client.internal.connect.PrefixedPaths;
import io.concordkv.client.internal.connect.StreamSlots;
import io.concordkv.client.internal.site.PrimaryGenerations;
import io.concordkv.client.internal.thread.ClientThreads;
import io.concordkv.tls.TlsSettings;
import io.concordkv.tls.context.TlsContext;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Configures the gRPC channels of a client from its options.
final class MemberChannels {
  /// Precedes the agent of gRPC. Members check the transactions of clients that lack it.
  private static final String USER_AGENT = "concordkv-java";

  private static final int MAX_CONNECT_MILLIS = Integer.MAX_VALUE;

  /// Limit of the response headers, also those of proxies, as in etcd's client. The default of gRPC
  /// is 8 KiB.
  private static final int MAX_HEADER_BYTES = 16 << 20;

  private final ClientOptions options;
  private final EventLoopGroup network;
  private final ShardDiscovery shards;
  private final Consumer<NettyChannelBuilder> channels;
  private final ProxyRule proxy;
  private final PrimaryGenerations generations = new PrimaryGenerations();

  /// @param channels the application's changes to each channel
  MemberChannels(
      ClientOptions options,
      EventLoopGroup network,
      ShardDiscovery shards,
      Consumer<NettyChannelBuilder> channels) {
    this.options = options;
    this.network = network;
    this.shards = shards;
    this.channels = channels;
    proxy = options.proxy().orVariable();
  }

  MemberConnection connect(Endpoint endpoint) {
    var tls = secure(endpoint) ? tls(endpoint) : null;
    return new MemberConnection(
        endpoint,
        slots -> channel(endpoint, tls, slots),
        tls,
        proxy,
        dialTimeout(),
        generations,
        needsKeyspaces());
  }

  private boolean needsKeyspaces() {
    return !options.keyspace().isEmpty() && !options.keyspace().equals("default");
  }

  /// Returns the dial timeout. Zero means no separate limit, as in etcd.
  private Duration dialTimeout() {
    return options.dialTimeout().isZero() ? options.callTimeout() : options.dialTimeout();
  }

  private boolean secure(Endpoint endpoint) {
    return options.protect(endpoint).secure(options.tls() != null);
  }

  private ManagedChannel channel(Endpoint endpoint, @Nullable TlsContext tls, StreamSlots slots) {
    var connectMillis = Math.min(MAX_CONNECT_MILLIS, dialTimeout().toMillis());
    var builder =
        endpoint.unix()
            ? HostResolver.channel(endpoint.host())
            : HostResolver.channel(endpoint.host(), endpoint.port());
    proxy.applyTo(builder);
    if (needsKeyspaces()) {
      // The first interceptor runs last, so all others see the plain names of methods.
      builder.intercept(new PrefixedPaths());
    }
    builder.intercept(new IdleChannelRetry()).intercept(new MadeUpStatuses()).userAgent(USER_AGENT);
    slots.observe(builder, endpoint.unix());
    if (tls != null) {
      builder.sslContext(tls);
    } else {
      builder.usePlaintext();
    }
    if (!options.keyspace().isEmpty()) {
      builder.intercept(KeyspaceClient.selecting(options.keyspace()), shards.observing(endpoint));
    }
    channels.accept(builder);
    return builder
        .eventLoopGroup(network)
        .withOption(ChannelOption.CONNECT_TIMEOUT_MILLIS, (int) connectMillis)
        .executor(ClientThreads::execute)
        .disableRetry()
        .disableServiceConfigLookUp()
        .maxInboundMessageSize(Integer.MAX_VALUE)
        .maxInboundMetadataSize(MAX_HEADER_BYTES)
        .keepAliveTime(10, TimeUnit.SECONDS)
        .keepAliveTimeout(5, TimeUnit.SECONDS)
        .build();
  }

  /// Returns the context of connections to an endpoint. If changed files are unusable, it continues
  /// with the former ones. The certificate for a Unix socket must be for localhost.
  private TlsContext tls(Endpoint endpoint) {
    var settings = options.tls() == null ? TlsSettings.DEFAULT : options.tls();
    var host = endpoint.unix() ? "localhost" : endpoint.host();
    return TlsContext.client(settings, host, true, ignored -> {});
  }
}
