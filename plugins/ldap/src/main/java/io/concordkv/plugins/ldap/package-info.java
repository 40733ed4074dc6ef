/// The plugin `ldap`: logins with the passwords and groups of a directory server.
///
/// This package is internal.
@NullMarked
package io.concordkv.plugins.ldap;

import org.jspecify.annotations.NullMarked;
