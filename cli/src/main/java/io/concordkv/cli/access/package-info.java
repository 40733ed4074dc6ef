/// Commands for users, roles and authentication.
///
/// This package is internal.
@NullMarked
package io.concordkv.cli.access;

import org.jspecify.annotations.NullMarked;
