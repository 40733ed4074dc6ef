/// The test restores with which a member proves its backups.
///
/// This package is internal.
@NullMarked
package io.concordkv.member.backup;

import org.jspecify.annotations.NullMarked;
