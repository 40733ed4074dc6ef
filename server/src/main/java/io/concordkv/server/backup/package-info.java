/// The service for the schedules of backups.
///
/// This package is internal.
@NullMarked
package io.concordkv.server.backup;

import org.jspecify.annotations.NullMarked;
