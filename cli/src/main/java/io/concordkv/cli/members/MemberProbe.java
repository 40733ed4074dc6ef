package io.concordkv.cli.members;

import io.concordkv.client.Endpoint;
import io.concordkv.client.internal.failure.ConnectFailure;
import io.concordkv.client.internal.failure.ConnectFailure.Cause;
import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.net.UnknownHostException;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// Decides whether the members at an endpoint have stopped. The host name may resolve to several
/// members, of ConcordKV or of etcd. The probe connects directly and needs no certificate. Any
/// thread may call it.
///
/// Only two observations prove a stop: all addresses refuse connections, or the resolver responds
/// that the name does not exist. The name can vanish while its member runs, for example if a pod is
/// not ready, so the probe then also tries the last addresses of the name.
public final class MemberProbe {
  /// The time limit for a former address. That of a deleted pod never responds.
  private static final Duration FORMER_TIMEOUT = Duration.ofMillis(250);

  /// The result of one probe.
  public sealed interface Result {}

  record Running() implements Result {}

  /// @param members the number of hosts that refuse connections; 0 if the name does not exist
  public record Stopped(long members) implements Result {}

  record Unknown(String reason) implements Result {}

  /// Looks up a host name, as [InetAddress#getAllByName] does.
  public interface Resolver {
    InetAddress[] resolve(String host) throws UnknownHostException;
  }

  private final Endpoint name;
  private final Duration timeout;
  private final Resolver resolver;

  /// The result of the last successful lookup.
  private List<InetAddress> addresses = List.of();

  /// The failure of the last lookup; null after a success.
  private @Nullable ConnectFailure lookupFailure;

  /// @param timeout the time limit for each connection
  public MemberProbe(Endpoint name, Duration timeout, Resolver resolver) {
    this.name = name;
    this.timeout = timeout;
    this.resolver = resolver;
  }

  /// Looks up the name and remembers its addresses. It opens no connection.
  public synchronized void resolve() {
    if (isSocketFile()) {
      return;
    }
    try {
      addresses = List.of(resolver.resolve(name.host()));
      lookupFailure = null;
    } catch (UnknownHostException e) {
      var failure = classify(e);
      // Java repeats a cached failure without its reason.
      if (lookupFailure == null || failure.cause() != Cause.UNRESOLVED) {
        lookupFailure = failure;
      }
    }
  }

  /// Looks up the name, and connects to its addresses until one accepts.
  public synchronized Result run() {
    if (isSocketFile()) {
      return connectToSocketFile();
    }
    resolve();
    var failure = lookupFailure;
    if (failure == null) {
      return connect(timeout);
    } else if (failure.cause() != Cause.NO_SUCH_NAME) {
      return new Unknown(name.host() + ": " + failure.text());
    }
    return connect(FORMER_TIMEOUT) instanceof Running running ? running : new Stopped(0);
  }

  private Result connect(Duration limit) {
    // A member may have one address of each IP version.
    long version4 = addresses.stream().filter(Inet4Address.class::isInstance).count();
    Result result = new Stopped(Math.max(version4, addresses.size() - version4));
    for (var address : addresses) {
      try (var socket = new Socket()) {
        socket.connect(new InetSocketAddress(address, name.port()), (int) limit.toMillis());
        return new Running();
      } catch (IOException e) {
        var failure = classify(e);
        if (failure.cause() != Cause.REFUSED) {
          result = new Unknown(address.getHostAddress() + ": " + failure.text());
        }
      }
    }
    return result;
  }

  private boolean isSocketFile() {
    return name.port() == 0;
  }

  private Result connectToSocketFile() {
    try (var channel = SocketChannel.open(StandardProtocolFamily.UNIX)) {
      // A blocking call would wait without a limit for a frozen server.
      channel.configureBlocking(false);
      var _ = channel.connect(UnixDomainSocketAddress.of(name.host()));
      return new Running();
    } catch (IOException e) {
      var failure = classify(e);
      return failure.cause() == Cause.REFUSED
          ? new Stopped(1)
          : new Unknown(name + ": " + failure.text());
    }
  }

  private static ConnectFailure classify(IOException failure) {
    return Objects.requireNonNullElse(
        ConnectFailure.of(failure),
        new ConnectFailure(Cause.OTHER, String.valueOf(failure.getMessage())));
  }
}
