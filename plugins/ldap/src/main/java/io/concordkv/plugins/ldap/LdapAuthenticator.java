package io.concordkv.plugins.ldap;

import com.unboundid.ldap.sdk.DN;
import com.unboundid.ldap.sdk.Entry;
import com.unboundid.ldap.sdk.Filter;
import com.unboundid.ldap.sdk.LDAPConnection;
import com.unboundid.ldap.sdk.LDAPException;
import com.unboundid.ldap.sdk.RDN;
import com.unboundid.ldap.sdk.ResultCode;
import com.unboundid.ldap.sdk.SearchRequest;
import com.unboundid.ldap.sdk.SearchScope;
import io.concordkv.plugin.Authenticator;
import io.concordkv.plugin.LoginVerdict;
import io.concordkv.plugin.PluginSettings;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Binds as the user, and reads its groups. The entry of the user follows from a pattern or from a
/// search.
final class LdapAuthenticator implements Authenticator {
  private static final String NAME = "{}";
  private static final int MAX_ENTRIES = 2000;

  /// Servers answer with these for wrong passwords and for unknown, locked or disabled accounts.
  private static final Set<ResultCode> REFUSALS =
      Set.of(
          ResultCode.INVALID_CREDENTIALS,
          ResultCode.NO_SUCH_OBJECT,
          ResultCode.INVALID_DN_SYNTAX,
          ResultCode.INAPPROPRIATE_AUTHENTICATION,
          ResultCode.UNWILLING_TO_PERFORM,
          ResultCode.CONSTRAINT_VIOLATION);

  private final LdapServers servers;
  private final boolean searches;
  private final DN userBase;
  private final String userAttribute;
  private final DN groupBase;
  private final String bindDn;
  private final String bindPassword;

  LdapAuthenticator(PluginSettings settings) {
    settings.allowOnly(
        "url",
        "ca-file",
        "user-dn",
        "user-base",
        "user-attribute",
        "group-base",
        "bind-dn",
        "bind-password");
    servers = new LdapServers(settings);
    searches = settings.text("user-dn", "").isEmpty();
    if (searches == settings.text("user-base", "").isEmpty()) {
      throw new IllegalArgumentException("it needs either the setting user-dn or user-base");
    }
    if (searches) {
      userBase = dn(settings, "user-base");
      userAttribute = settings.text("user-attribute", "uid");
    } else {
      var pattern = dn(settings, "user-dn");
      if (pattern.getParent() == null
          || !List.of(pattern.getRDN().getAttributeValues()).equals(List.of(NAME))) {
        throw new IllegalArgumentException(
            "the setting user-dn must have the form uid={},ou=people,dc=example");
      }
      userBase = pattern.getParent();
      userAttribute = pattern.getRDN().getAttributeNames()[0];
    }
    groupBase =
        settings.text("group-base", "").isEmpty()
            ? new DN(
                new RDN("ou", "groups"), Objects.requireNonNullElse(userBase.getParent(), userBase))
            : dn(settings, "group-base");
    bindDn = settings.text("bind-dn", "");
    bindPassword = bindDn.isEmpty() ? "" : settings.required("bind-password");
  }

  private static DN dn(PluginSettings settings, String name) {
    try {
      return new DN(settings.required(name));
    } catch (LDAPException e) {
      throw new IllegalArgumentException("the setting " + name + " is no DN: " + e.getMessage(), e);
    }
  }

  @Override
  public LoginVerdict authenticate(String name, String secret) throws LDAPException {
    // A bind without a password succeeds as an anonymous one (RFC 4513).
    if (secret.isEmpty()) {
      return new LoginVerdict.Refused("the password is empty");
    }
    try (var connection = servers.connect()) {
      var found = candidates(connection, name);
      if (found.size() != 1) {
        return new LoginVerdict.Refused(found.size() + " entries have this name");
      }
      var dn = found.getFirst();
      try {
        connection.bind(dn, secret);
      } catch (LDAPException e) {
        if (REFUSALS.contains(e.getResultCode())) {
          return new LoginVerdict.Refused(e.getResultCode().getName());
        }
        throw e;
      }
      bindReader(connection);
      // The server ignores letter case and surplus blanks, so its own spelling counts.
      var entry = connection.getEntry(dn, userAttribute);
      var user = entry == null ? null : spelling(entry, name);
      return entry == null || user == null
          ? new LoginVerdict.Refused("cannot read this " + userAttribute + " in " + dn)
          : new LoginVerdict.Accepted(user, groups(connection, entry.getDN(), user));
    }
  }

  /// An entry may have further names, which the login has not proved.
  private @Nullable String spelling(Entry entry, String name) {
    return Stream.ofNullable(entry.getAttributeValues(userAttribute))
        .flatMap(Stream::of)
        .filter(name.strip()::equalsIgnoreCase)
        .findFirst()
        .orElse(null);
  }

  /// Names become values of DNs and filters, and are never parsed.
  private List<String> candidates(LDAPConnection connection, String name) throws LDAPException {
    if (!searches) {
      return List.of(new DN(new RDN(userAttribute, name), userBase).toString());
    }
    bindReader(connection);
    return search(connection, userBase, Filter.createEqualityFilter(userAttribute, name))
        .map(Entry::getDN)
        .toList();
  }

  private void bindReader(LDAPConnection connection) throws LDAPException {
    if (!bindDn.isEmpty()) {
      connection.bind(bindDn, bindPassword);
    }
  }

  private Set<String> groups(LDAPConnection connection, String dn, String user)
      throws LDAPException {
    var filter =
        Filter.createORFilter(
            Filter.createEqualityFilter("member", dn),
            Filter.createEqualityFilter("uniqueMember", dn),
            Filter.createEqualityFilter("memberUid", user));
    var groups = new HashSet<String>();
    for (var group : search(connection, groupBase, filter).toList()) {
      groups.add(group.getRDN().getAttributeValues()[0]);
    }
    return groups;
  }

  private static Stream<? extends Entry> search(LDAPConnection connection, DN base, Filter filter)
      throws LDAPException {
    var request =
        new SearchRequest(base.toString(), SearchScope.SUB, filter, SearchRequest.NO_ATTRIBUTES);
    request.setSizeLimit(MAX_ENTRIES);
    return connection.search(request).getSearchEntries().stream();
  }
}
