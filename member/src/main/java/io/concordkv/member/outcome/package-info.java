/// The end of a command: exit codes, failures and the program version.
///
/// This package is internal.
@NullMarked
package io.concordkv.member.outcome;

import org.jspecify.annotations.NullMarked;
