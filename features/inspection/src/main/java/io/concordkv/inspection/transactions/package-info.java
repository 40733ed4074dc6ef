/// The open transactions of all members.
///
/// This package is internal.
@NullMarked
package io.concordkv.inspection.transactions;

import org.jspecify.annotations.NullMarked;
