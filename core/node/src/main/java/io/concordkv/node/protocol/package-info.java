/// The numbers that members of different releases must agree on: the kinds of frames, and the
/// levels of features.
///
/// This package is internal.
@NullMarked
package io.concordkv.node.protocol;

import org.jspecify.annotations.NullMarked;
