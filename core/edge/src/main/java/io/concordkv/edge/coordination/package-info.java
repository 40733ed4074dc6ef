/// Locks and elections among clients, with the keys and the order of etcd's client libraries. So
/// users of the services and of the libraries exclude each other.
///
/// A lock or election has a name. Each participant creates the key `NAME/LEASE`, with the id of its
/// lease in hexadecimal. The participant with the oldest key holds the lock or leads; the others
/// wait until all older keys are deleted.
///
/// This package is internal.
@NullMarked
package io.concordkv.edge.coordination;

import org.jspecify.annotations.NullMarked;
