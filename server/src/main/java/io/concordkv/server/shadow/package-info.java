/// The service `Shadows`, and the metrics of keyspaces that follow an etcd.
///
/// This package is internal.
@NullMarked
package io.concordkv.server.shadow;

import org.jspecify.annotations.NullMarked;
