/// The basic case of each feature, in each kind of keyspace.
@NullMarked
package io.concordkv.cli.contract;

import org.jspecify.annotations.NullMarked;
