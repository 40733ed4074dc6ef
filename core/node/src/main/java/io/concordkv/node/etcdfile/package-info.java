/// Files of etcd: reads and writes the database that `etcdctl snapshot save` stores. The formats
/// are in docs/formats/etcd-snapshot.md.
@NullMarked
package io.concordkv.node.etcdfile;

import org.jspecify.annotations.NullMarked;
