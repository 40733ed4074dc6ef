/// The interface between a server and its features. `CONTRIBUTING.md` says how to add one.
///
/// This package is internal.
@NullMarked
package io.concordkv.server.feature;

import org.jspecify.annotations.NullMarked;
