/// The service for the schedules of backups.
@NullMarked
package io.concordkv.server.backup;

import org.jspecify.annotations.NullMarked;
