/// The format of commits in the write-ahead log, and the archive of the log.
///
/// [CommitRecord] is the format of a log record. [LogArchiver] copies closed segments of the log to
/// a [LogArchive], as one [ArchivedSegment] each.
///
/// This package is internal.
@NullMarked
package io.concordkv.embedded.log;

import org.jspecify.annotations.NullMarked;
