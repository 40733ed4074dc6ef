package io.concordkv.edge.keyspace;

import java.util.Locale;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Finds the name of the keyspace that a call selects. The first rule that applies decides:
/// 1. The header [#HEADER] names it.
/// 2. The call arrived at a listen address of the keyspace.
/// 3. The host that the client called is `NAME.DOMAIN` or `NAME.REST.DOMAIN`.
/// 4. The default keyspace.
///
/// The name may be invalid or unknown. Then the call must fail: it must never reach the default
/// keyspace, because that would mix the data of two tenants.
public final class KeyspaceSelector {
  /// The request header that names a keyspace.
  public static final String HEADER = "concord-keyspace";

  /// The name of the default keyspace.
  public static final String DEFAULT = "default";

  private final String suffix;
  private final Supplier<Set<String>> memberHosts;

  /// @param domain the domain of host names that select a keyspace, or empty if host names select
  ///   none
  /// @param memberHosts the hosts in the advertised URLs of members, in lower case. They select the
  ///   default keyspace, also below the domain
  public KeyspaceSelector(String domain, Supplier<Set<String>> memberHosts) {
    this.suffix = domain.isEmpty() ? "" : "." + domain.toLowerCase(Locale.ROOT);
    this.memberHosts = memberHosts;
  }

  /// Returns the selected name, which may be invalid.
  ///
  /// @param header the value of the request header; null if there is none
  /// @param listen the keyspace of the listen address; empty if it has none
  /// @param authority host and port that the client called, as in `:authority` or `Host`
  public String select(@Nullable String header, String listen, @Nullable String authority) {
    if (header != null) {
      return header;
    }
    if (!listen.isEmpty()) {
      return listen;
    }
    return suffix.isEmpty() || authority == null ? DEFAULT : ofHost(authority);
  }

  /// Whether the header or the host of a call names another keyspace than `keyspace`. The
  /// parameters are those of [#select].
  public boolean namesOther(@Nullable String header, String keyspace, @Nullable String authority) {
    var ofHost = select(null, "", authority);
    return (header != null && !header.equals(keyspace))
        || (!ofHost.equals(DEFAULT) && !ofHost.equals(keyspace));
  }

  /// Whether a call names the default keyspace, and does not only reach it for lack of a selection.
  /// The parameters are those of [#select].
  public boolean namesDefault(@Nullable String header, String listen, @Nullable String authority) {
    if (header != null || !listen.isEmpty()) {
      return select(header, listen, authority).equals(DEFAULT);
    }
    var host = authority == null || suffix.isEmpty() ? "" : hostOf(authority);
    return host.startsWith(DEFAULT + ".") && host.endsWith(suffix);
  }

  private String ofHost(String authority) {
    var host = hostOf(authority);
    if (!host.endsWith(suffix) || memberHosts.get().contains(host)) {
      return DEFAULT;
    }
    return host.substring(0, host.indexOf('.'));
  }

  /// The host in `authority`, in lower case, without the port and without a final dot.
  static String hostOf(String authority) {
    int colon = authority.lastIndexOf(':');
    var host = colon > authority.lastIndexOf(']') ? authority.substring(0, colon) : authority;
    var lower = host.toLowerCase(Locale.ROOT);
    return lower.endsWith(".") ? lower.substring(0, lower.length() - 1) : lower;
  }
}
