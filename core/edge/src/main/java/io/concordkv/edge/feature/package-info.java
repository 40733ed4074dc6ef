/// The interface between a server and its features. To add one, see `docs/internals/recipes.md`.
///
/// This package is internal.
@NullMarked
package io.concordkv.edge.feature;

import org.jspecify.annotations.NullMarked;
