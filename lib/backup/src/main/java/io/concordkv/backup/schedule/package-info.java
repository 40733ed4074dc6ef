/// Periodic full backups with continuous uploads between them, and their retention.
///
/// This package is internal.
@NullMarked
package io.concordkv.backup.schedule;

import org.jspecify.annotations.NullMarked;
