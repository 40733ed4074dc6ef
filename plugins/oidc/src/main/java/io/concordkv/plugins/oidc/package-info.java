/// The plugin `oidc`: logins with the signed tokens of an OpenID Connect provider.
///
/// This package is internal.
@NullMarked
package io.concordkv.plugins.oidc;

import org.jspecify.annotations.NullMarked;
