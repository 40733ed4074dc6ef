/// Frames between nodes. [Transport] guarantees little: a frame arrives at most once, in any order,
/// or never. Sending neither blocks nor throws. Higher layers add stronger guarantees.
///
/// This package is internal.
@NullMarked
package io.concordkv.transport;

import org.jspecify.annotations.NullMarked;
