/// Periodic full backups with continuous uploads between them, and their retention.
@NullMarked
package io.concordkv.backup.schedule;

import org.jspecify.annotations.NullMarked;
