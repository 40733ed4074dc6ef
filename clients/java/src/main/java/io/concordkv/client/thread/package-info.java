/// The threads of a client on each version of Java. Programs do not need this package.
@NullMarked
package io.concordkv.client.thread;

import org.jspecify.annotations.NullMarked;
