/// The manifest: the log that names all tables of a store and its durable mark. Its last edit
/// defines the content.
///
/// A table exists from the moment an [ManifestEdit] that adds it is durable. The format is
/// `docs/formats/manifest.md`.
///
/// This package is internal.
@NullMarked
package io.concordkv.storage.engine.lsm.manifest;

import org.jspecify.annotations.NullMarked;
