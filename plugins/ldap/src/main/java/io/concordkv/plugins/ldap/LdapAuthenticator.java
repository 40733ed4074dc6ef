package io.concordkv.plugins.ldap;

import com.unboundid.ldap.sdk.DN;
import com.unboundid.ldap.sdk.Entry;
import com.unboundid.ldap.sdk.Filter;
import com.unboundid.ldap.sdk.LDAPConnection;
import com.unboundid.ldap.sdk.LDAPException;
import com.unboundid.ldap.sdk.RDN;
import com.unboundid.ldap.sdk.ResultCode;
import com.unboundid.util.StaticUtils;
import io.concordkv.plugin.Authenticator;
import io.concordkv.plugin.LoginVerdict;
import io.concordkv.plugin.PluginSettings;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Binds as the user, and reads its groups. The entry of the user follows from a pattern or from a
/// search.
final class LdapAuthenticator implements Authenticator {
  private static final String NAME = "{}";

  /// Servers respond with these for wrong passwords and for unknown, locked or disabled accounts.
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
  private final LdapGroups groups;
  private final String bindDn;
  private final String bindPassword;

  LdapAuthenticator(PluginSettings settings, Set<String> groupsWithRoles) {
    settings.allowOnly(
        "url",
        "ca-file",
        "user-dn",
        "user-base",
        "user-attribute",
        "group-base",
        "nested-groups",
        "bind-dn",
        "bind-password");
    servers = new LdapServers(settings);
    searches = settings.text("user-dn", "").isEmpty();
    if (searches == settings.text("user-base", "").isEmpty()) {
      throw new IllegalArgumentException("it needs either the setting user-dn or user-base");
    }
    if (searches) {
      userBase = SearchBase.dn(settings, "user-base");
      userAttribute = settings.text("user-attribute", "uid");
    } else {
      var pattern = SearchBase.dn(settings, "user-dn");
      if (pattern.getParent() == null
          || !List.of(pattern.getRDN().getAttributeValues()).equals(List.of(NAME))) {
        throw new IllegalArgumentException(
            "the setting user-dn must have the form uid={},ou=people,dc=example");
      }
      userBase = pattern.getParent();
      userAttribute = pattern.getRDN().getAttributeNames()[0];
    }
    groups = new LdapGroups(settings, userBase, groupsWithRoles);
    bindDn = settings.text("bind-dn", "");
    bindPassword = bindDn.isEmpty() ? "" : settings.required("bind-password");
  }

  @Override
  public LoginVerdict authenticate(String name, String secret)
      throws IOException, InterruptedException {
    // A bind without a password succeeds as an anonymous one (RFC 4513).
    if (secret.isEmpty()) {
      return new LoginVerdict.Refused("the password is empty");
    }
    return servers.ask(connection -> verdict(connection, name, secret));
  }

  private LoginVerdict verdict(LDAPConnection connection, String name, String secret)
      throws LDAPException {
    var found = candidates(connection, name);
    if (found.size() != 1) {
      return new LoginVerdict.Refused(
          found.size() + " entries have this name in the attribute " + userAttribute);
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
        ? new LoginVerdict.Refused(whyUnnamed(entry, dn))
        : new LoginVerdict.Accepted(user, groups.of(connection, entry.getDN(), user));
  }

  private String whyUnnamed(@Nullable Entry entry, String dn) {
    var attribute = entry == null ? null : entry.getAttribute(userAttribute);
    return attribute != null
            && !Stream.of(attribute.getValueByteArrays()).allMatch(StaticUtils::isValidUTF8)
        ? "the attribute %s of %s is binary, but must be text: name another one in the settings"
            .formatted(userAttribute, dn)
        : "cannot read this " + userAttribute + " in " + dn;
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
    return new SearchBase("user-base", List.of(userBase))
        .search(connection, Filter.createEqualityFilter(userAttribute, name)).stream()
            .map(Entry::getDN)
            .toList();
  }

  private void bindReader(LDAPConnection connection) throws LDAPException {
    if (!bindDn.isEmpty()) {
      connection.bind(bindDn, bindPassword);
    }
  }
}
