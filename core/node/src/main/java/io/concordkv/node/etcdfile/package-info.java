/// Files of etcd: reads and writes the database that `etcdctl snapshot save` stores. The formats
/// are in docs/formats/etcd-snapshot.md.
///
/// This package is internal.
@NullMarked
package io.concordkv.node.etcdfile;

import org.jspecify.annotations.NullMarked;
