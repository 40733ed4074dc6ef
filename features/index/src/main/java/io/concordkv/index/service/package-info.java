/// The service `Indexes`, and the indexers ([IndexFollower]) that keep the indexes of this member
/// up to date. They use the store as a client does, so no write waits for an index and no broken
/// index harms it.
///
/// The reasons are in docs/decisions/0028-indexes-follow-the-store.md.
///
/// This package is internal.
@NullMarked
package io.concordkv.index.service;

import org.jspecify.annotations.NullMarked;
