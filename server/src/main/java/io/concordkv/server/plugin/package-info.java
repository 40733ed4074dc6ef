/// The calls that plugins take part in: external logins, and the validation of values.
///
/// This package is internal.
@NullMarked
package io.concordkv.server.plugin;

import org.jspecify.annotations.NullMarked;
