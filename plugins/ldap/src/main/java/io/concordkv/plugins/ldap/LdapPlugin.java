package io.concordkv.plugins.ldap;

import io.concordkv.plugin.Authenticator;
import io.concordkv.plugin.AuthenticatorFactory;
import io.concordkv.plugin.PluginSettings;

/// The factory of the plugin `ldap`.
public final class LdapPlugin implements AuthenticatorFactory {
  @Override
  public Authenticator create(PluginSettings settings) {
    return new LdapAuthenticator(settings);
  }
}
