/// Text forms of bytes and values: as Go prints them, as JSON, and safe for a terminal.
///
/// This package is internal.
@NullMarked
package io.concordkv.member.print;

import org.jspecify.annotations.NullMarked;
