/// The command `concord backup`, and the test restores of a member.
///
/// This package is internal.
@NullMarked
package io.concordkv.member.backup;

import org.jspecify.annotations.NullMarked;
