/// The plugin `ldap`: logins with the passwords and groups of a directory server.
@NullMarked
package io.concordkv.plugins.ldap;

import org.jspecify.annotations.NullMarked;
