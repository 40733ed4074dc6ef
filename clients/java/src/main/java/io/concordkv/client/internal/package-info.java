/// The calls that only the command line and the members use. The packages below hold the
/// implementation of the client.
///
/// This package is internal.
@NullMarked
package io.concordkv.client.internal;

import org.jspecify.annotations.NullMarked;
