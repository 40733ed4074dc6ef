/// Converts between bytes and text without loss, and parses integers as Go does.
///
/// This package is internal.
@NullMarked
package io.concordkv.member.text;

import org.jspecify.annotations.NullMarked;
