@NullMarked
package io.concordkv.node.etcdfile;

import org.jspecify.annotations.NullMarked;
