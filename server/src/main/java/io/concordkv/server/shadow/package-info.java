/// The service `Shadows`, and the metrics of keyspaces that follow an etcd.
@NullMarked
package io.concordkv.server.shadow;

import org.jspecify.annotations.NullMarked;
