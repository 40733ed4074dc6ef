/// Tests of the program as users run it: with processes, sockets and foreign clients.
@NullMarked
package io.concordkv.cli;

import org.jspecify.annotations.NullMarked;
