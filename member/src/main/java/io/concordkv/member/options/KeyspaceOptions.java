package io.concordkv.member.options;

import io.concordkv.edge.keyspace.KeyspaceRules;
import io.concordkv.member.config.ConfigException;
import io.concordkv.member.config.ServerSetting;
import io.concordkv.member.config.ServerSettings;
import io.concordkv.node.cluster.KeyspaceDescriptor;
import io.concordkv.tls.TlsSettings;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;

/// How clients that send no request header select a keyspace.
///
/// @param domain host names below it select a keyspace. If it is empty, none do
/// @param listen addresses that select a keyspace
public record KeyspaceOptions(String domain, List<Address> listen) {
  private static final Pattern DOMAIN =
      Pattern.compile("[a-z0-9]([a-z0-9-]*[a-z0-9])?(\\.[a-z0-9]([a-z0-9-]*[a-z0-9])?)*");

  /// A listen address of a keyspace.
  public record Address(String keyspace, ListenUrl url) {}

  public KeyspaceOptions {
    listen = List.copyOf(listen);
  }

  static KeyspaceOptions of(ServerSettings settings) {
    var domain = settings.text(ServerSetting.KEYSPACE_DOMAIN).toLowerCase(Locale.ROOT);
    if (!domain.isEmpty() && !DOMAIN.matcher(domain).matches()) {
      throw new ConfigException(
          settings.origin(ServerSetting.KEYSPACE_DOMAIN)
              + ": \""
              + domain
              + "\" is not a domain such as kv.example.com");
    }
    var origin = settings.origin(ServerSetting.KEYSPACE_LISTEN);
    var listen = new ArrayList<Address>();
    for (var part : settings.list(ServerSetting.KEYSPACE_LISTEN)) {
      int equals = part.indexOf('=');
      var name = equals < 0 ? "" : part.substring(0, equals).strip();
      if (!KeyspaceDescriptor.isValidName(name)) {
        throw new ConfigException(
            "%s: \"%s\" is not of the form NAME=http://host:port, with the name of a keyspace"
                .formatted(origin, part));
      }
      listen.add(new Address(name, ListenUrl.parse(part.substring(equals + 1), origin)));
    }
    return new KeyspaceOptions(domain, listen);
  }

  /// @param dialing for connections to the client addresses of other members
  public KeyspaceRules rules(TlsSettings dialing) {
    return new KeyspaceRules(domain, dialing);
  }

  List<ListenUrl> urls() {
    return listen.stream().map(Address::url).toList();
  }
}
