/// Parsers of text that users write: URLs, periods, time zones and files.
///
/// This package is internal.
@NullMarked
package io.concordkv.base.text;

import org.jspecify.annotations.NullMarked;
