/// Decodes external text: arguments and lines, with all their bytes.
///
/// This package is internal.
@NullMarked
package io.concordkv.member.text;

import org.jspecify.annotations.NullMarked;
