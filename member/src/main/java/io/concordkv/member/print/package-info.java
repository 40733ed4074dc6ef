/// Output formats. The output equals that of etcdctl to the byte, for people and for programs.
///
/// This package is internal.
@NullMarked
package io.concordkv.member.print;

import org.jspecify.annotations.NullMarked;
