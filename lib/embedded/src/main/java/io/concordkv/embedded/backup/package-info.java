/// Backups of an open store, their verification, and restores from them.
///
/// A backup is a directory with copied files and a manifest ([BackupManifest]), which is written
/// last and completes it. [BackupJob] makes a backup, [RestoreJob] makes a store from it.
///
/// This package is internal.
@NullMarked
package io.concordkv.embedded.backup;

import org.jspecify.annotations.NullMarked;
