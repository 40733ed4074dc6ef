/// Tests of migrations from etcd.
@NullMarked
package io.concordkv.cli.migrate;

import org.jspecify.annotations.NullMarked;
