package io.concordkv.plugins.ldap;

import com.unboundid.ldap.sdk.DN;
import com.unboundid.ldap.sdk.Filter;
import com.unboundid.ldap.sdk.LDAPConnection;
import com.unboundid.ldap.sdk.LDAPException;
import com.unboundid.ldap.sdk.RDN;
import com.unboundid.ldap.sdk.ResultCode;
import io.concordkv.plugin.PluginSettings;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Finds the groups of a user, and spells them as the roles do: by DN, or by a name that only one
/// group has. Thread-safe.
final class LdapGroups {
  private static final Logger LOG = LoggerFactory.getLogger(LdapGroups.class);

  private final SearchBase base;
  private final boolean nested;
  private final Set<String> withRoles;

  /// The groups with roles that are given as DNs.
  private final Map<String, DN> dns = new HashMap<>();

  /// @param withRoles the groups that have roles, or an empty set if any group may have them
  LdapGroups(PluginSettings settings, DN userBase, Set<String> withRoles) {
    this.withRoles = withRoles;
    nested = settings.isOn("nested-groups");
    base =
        new SearchBase(
            "group-base",
            settings.text("group-base", "").isEmpty()
                ? usualBases(userBase)
                : List.of(SearchBase.dn(settings, "group-base")));
    for (var group : withRoles) {
      try {
        var dn = new DN(group);
        if (dn.getParent() != null) {
          dns.put(group, dn);
        }
        if (base.choices().stream().noneMatch(each -> each.isAncestorOf(dn, true))) {
          LOG.warn(
              "the LDAP group {} is not below {}: set group-base, and put each DN into quotes",
              group,
              base.choices());
        }
      } catch (LDAPException _) {
        // It is a name.
      }
    }
  }

  private static List<DN> usualBases(DN userBase) {
    var groups = new RDN("ou", "groups");
    var beside = new DN(groups, Objects.requireNonNullElse(userBase.getParent(), userBase));
    return userBase.getParent() != null && userBase.getRDN().hasAttribute("dc")
        ? List.of(beside, new DN(groups, userBase))
        : List.of(beside);
  }

  Set<String> of(LDAPConnection connection, String dn, String user) throws LDAPException {
    var names = new HashSet<String>();
    for (var group : memberships(connection, dn, user)) {
      dns.forEach((spelling, each) -> {
        if (each.equals(group)) {
          names.add(spelling);
        }
      });
      // The name of one group can look like the DN of another.
      names.add(
          dns.containsKey(name(group)) || isAmbiguous(connection, group)
              ? group.toString()
              : name(group));
    }
    return names;
  }

  private Set<DN> memberships(LDAPConnection connection, String dn, String user)
      throws LDAPException {
    var groups = new HashSet<DN>();
    var members = new ArrayList<>(containing(dn));
    members.add(Filter.createEqualityFilter("memberUid", user));
    while (!members.isEmpty()) {
      var found = base.search(connection, Filter.createORFilter(members));
      members.clear();
      for (var group : found) {
        if (groups.add(group.getParsedDN()) && nested) {
          members.addAll(containing(group.getDN()));
        }
      }
      if (groups.size() > SearchBase.MAX_ENTRIES) {
        throw new LDAPException(
            ResultCode.SIZE_LIMIT_EXCEEDED, "the user has too many groups: narrow group-base");
      }
    }
    return groups;
  }

  private static List<Filter> containing(String dn) {
    return List.of(
        Filter.createEqualityFilter("member", dn), Filter.createEqualityFilter("uniqueMember", dn));
  }

  private static String name(DN group) {
    return group.getRDN().getAttributeValues()[0];
  }

  /// The other group counts even if it is empty, or hides its members.
  private boolean isAmbiguous(LDAPConnection connection, DN group) throws LDAPException {
    var name = name(group);
    if (!withRoles.isEmpty() && !withRoles.contains(name)) {
      return false;
    }
    var filter =
        Filter.createORFilter(
            Filter.createEqualityFilter("cn", name),
            Filter.createEqualityFilter(group.getRDN().getAttributeNames()[0], name));
    for (var entry : base.search(connection, filter)) {
      var other = entry.getParsedDN();
      if (!other.equals(group) && name(other).equals(name) && !entry.hasObjectClass("person")) {
        LOG.warn(
            "the LDAP group name {} is ambiguous and gives no role: replace it in roles by \"{}\" or \"{}\"",
            name,
            group,
            other);
        return true;
      }
    }
    return false;
  }
}
