/// Backups in an object store. The format is docs/formats/repository.md.
///
/// A backup is a chain of indexes. The first one completes the bases of all shards, and each later
/// one adds changes. Objects never change, an index is written after its data, and backups share no
/// object. So readers need no lock. A lease keeps a second writer out, and readers compare the
/// branches to find a fork.
///
/// All methods block and fail with a `BackupException`. One thread at a time uses a repository.
///
/// This package is internal.
@NullMarked
package io.concordkv.backup.repository;

import org.jspecify.annotations.NullMarked;
