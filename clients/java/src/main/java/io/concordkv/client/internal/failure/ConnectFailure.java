package io.concordkv.client.internal.failure;

import java.net.ConnectException;
import java.net.NoRouteToHostException;
import java.net.UnknownHostException;
import java.nio.channels.UnresolvedAddressException;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// The reason why a connection could not be opened.
///
/// Java reports the error codes of `connect` and `getaddrinfo` only as text, and this class is the
/// only one that reads it. An unknown or translated text never gives [Cause#REFUSED] or
/// [Cause#NO_SUCH_NAME], because callers conclude from these that a server has stopped.
///
/// @param text the reason for users
public record ConnectFailure(Cause cause, String text) {
  /// The errors of glibc, musl, macOS and Java for a name without addresses.
  private static final Pattern NO_SUCH_NAME =
      Pattern.compile("not known|No address associated|does not resolve|in hosts file");

  /// Netty's native transports put the system call before the error.
  private static final Pattern REFUSED =
      Pattern.compile("(\\w+\\(\\.\\.\\) failed[^:]*: )?Connection refused");

  private static final String UNKNOWN_HOST = "unknown host";

  /// The kinds of failures.
  public enum Cause {
    /// The host has responded that nothing listens at the port.
    REFUSED,
    /// The resolver has responded that the name has no address.
    NO_SUCH_NAME,
    /// The resolver has failed, so the name may exist.
    RESOLVER_FAILED,
    /// A lookup has failed without a reason. Java repeats a cached failure in this way.
    UNRESOLVED,
    /// The host has not responded.
    TIMED_OUT,
    /// There is no route to the host or to its network.
    NO_ROUTE,
    /// Any other failure, such as the refusal of a proxy.
    OTHER
  }

  /// Classifies `failure` without looking at its causes.
  ///
  /// @return null if its type is not that of a failed lookup or connect
  public static @Nullable ConnectFailure of(Throwable failure) {
    var message = failure.getMessage() == null ? "" : failure.getMessage();
    if (failure instanceof UnknownHostException || failure instanceof UnresolvedAddressException) {
      return ofLookup(message);
    }
    return failure instanceof ConnectException || failure instanceof NoRouteToHostException
        ? ofConnect(message)
        : null;
  }

  /// A message without a space has at most the name of the host.
  private static ConnectFailure ofLookup(String message) {
    if (NO_SUCH_NAME.matcher(message).find()) {
      return new ConnectFailure(Cause.NO_SUCH_NAME, UNKNOWN_HOST);
    }
    return message.contains(" ")
        ? new ConnectFailure(
            Cause.RESOLVER_FAILED, UNKNOWN_HOST + " (the resolver has failed: " + message + ")")
        : new ConnectFailure(Cause.UNRESOLVED, UNKNOWN_HOST);
  }

  private static ConnectFailure ofConnect(String message) {
    if (REFUSED.matcher(message).lookingAt()) {
      return new ConnectFailure(Cause.REFUSED, "connection refused");
    } else if (message.contains("timed out")) {
      return new ConnectFailure(Cause.TIMED_OUT, "connection timed out");
    } else if (message.contains("No route to host")) {
      return new ConnectFailure(Cause.NO_ROUTE, "no route to host");
    } else if (message.contains("Network is unreachable")) {
      return new ConnectFailure(Cause.NO_ROUTE, "network is unreachable");
    }
    return new ConnectFailure(
        Cause.OTHER, message.isEmpty() ? "cannot connect" : "cannot connect: " + message);
  }
}
