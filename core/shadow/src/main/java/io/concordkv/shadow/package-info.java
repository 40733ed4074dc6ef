/// The protocol of a migration from etcd. [io.concordkv.shadow.ShadowEdit] has its states and
/// transitions.
///
/// The code blocks, but it gets time, threads and randomness from `ShadowHost`, and reaches the
/// stores through `ShadowStore`, `EtcdAccess` and `ShadowCopy`. So the simulator runs it unchanged.
///
/// This package is internal.
@NullMarked
package io.concordkv.shadow;

import org.jspecify.annotations.NullMarked;
