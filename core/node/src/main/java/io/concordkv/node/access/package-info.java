/// Permissions of requests: the sender of a request, and whether that user may send it. The
/// replicated users and roles are in `node.auth`.
///
/// This package is internal.
@NullMarked
package io.concordkv.node.access;

import org.jspecify.annotations.NullMarked;
