/// The classification of errors that servers return.
///
/// This package is internal.
@NullMarked
package io.concordkv.member.outcome;

import org.jspecify.annotations.NullMarked;
