package io.concordkv.plugins.ldap;

import com.unboundid.ldap.sdk.DN;
import com.unboundid.ldap.sdk.Entry;
import com.unboundid.ldap.sdk.Filter;
import com.unboundid.ldap.sdk.LDAPConnection;
import com.unboundid.ldap.sdk.LDAPException;
import com.unboundid.ldap.sdk.ResultCode;
import com.unboundid.ldap.sdk.SearchRequest;
import com.unboundid.ldap.sdk.SearchScope;
import io.concordkv.plugin.PluginSettings;
import java.util.List;

/// The entry above the users or above the groups.
///
/// @param setting names it in errors
/// @param choices the first one that exists counts
record SearchBase(String setting, List<DN> choices) {
  static final int MAX_ENTRIES = 2000;

  static DN dn(PluginSettings settings, String name) {
    try {
      return new DN(settings.required(name));
    } catch (LDAPException e) {
      throw new IllegalArgumentException(
          "the setting " + name + " is not a DN: " + e.getMessage(), e);
    }
  }

  /// Returns entries with their classes only.
  List<? extends Entry> search(LDAPConnection connection, Filter filter) throws LDAPException {
    for (var base : choices) {
      var request = new SearchRequest(base.toString(), SearchScope.SUB, filter, "objectClass");
      request.setSizeLimit(MAX_ENTRIES);
      try {
        return connection.search(request).getSearchEntries();
      } catch (LDAPException e) {
        if (!List.of(ResultCode.NO_SUCH_OBJECT, ResultCode.REFERRAL).contains(e.getResultCode())) {
          throw e;
        }
      }
    }
    throw new LDAPException(
        ResultCode.NO_SUCH_OBJECT,
        "cannot read %s: set %s, or a bind-dn that may read it".formatted(choices, setting));
  }
}
