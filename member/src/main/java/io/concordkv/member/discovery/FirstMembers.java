package io.concordkv.member.discovery;

import io.concordkv.member.options.DiscoveryOptions;
import io.concordkv.member.options.JoinOptions;
import io.concordkv.member.options.ServerOptions;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/// The first members of a cluster.
///
/// @param token distinguishes clusters with equal peer URLs
/// @param urls the peer URLs of each member by its name. Names of other members may differ between
///   members
public record FirstMembers(String token, SortedMap<String, List<String>> urls) {
  /// Returns the members that the settings name. With discovery, this is only the member itself.
  public static FirstMembers named(ServerOptions options) {
    return new FirstMembers(options.token(), new TreeMap<>(options.initialCluster()));
  }

  /// Finds the members as configured. Waits until all have registered, if they do so in another
  /// cluster.
  ///
  /// @throws io.concordkv.base.ConcordException if they cannot be found
  public static FirstMembers find(ServerOptions options) {
    return switch (options.start().discovery()) {
      case DiscoveryOptions.Named _, JoinOptions _ -> named(options);
      case DiscoveryOptions.Dns dns ->
          new FirstMembers(
              options.token(),
              DnsMembers.find(dns, options.name(), options.advertisePeer(), new SrvRecords()));
      case DiscoveryOptions.Registry registry ->
          new FirstMembers(
              registry.token(),
              RegisteredMembers.join(registry, options.name(), options.advertisePeer()));
    };
  }
}
