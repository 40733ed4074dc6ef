/// The places that hold backups, and the compressed and encrypted form of their content.
///
/// This package is internal.
@NullMarked
package io.concordkv.backup.store;

import org.jspecify.annotations.NullMarked;
