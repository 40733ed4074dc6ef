package io.concordkv.cli.job;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;
import java.util.Arrays;

/// Calls functions of the C library on 64-bit Linux.
///
/// Integers and pointers are passed in registers there, and a function ignores surplus ones. All
/// calls therefore share one signature, since linking each further one delays the command.
final class LinuxCalls {
  private static final int MAX_ARGUMENTS = 6;

  @SuppressWarnings("restricted")
  private static final MethodHandle FUNCTION =
      Linker.nativeLinker()
          .downcallHandle(
              FunctionDescriptor.of(
                  JAVA_INT, JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG));

  private LinuxCalls() {}

  static MemorySegment address(String name) {
    return Linker.nativeLinker().defaultLookup().findOrThrow(name);
  }

  /// @param arguments integers and addresses; missing ones are 0
  static int call(String name, long... arguments) {
    var address = address(name);
    var all = Arrays.copyOf(arguments, MAX_ARGUMENTS);
    try {
      return (int) FUNCTION.invokeExact(address, all[0], all[1], all[2], all[3], all[4], all[5]);
    } catch (Throwable failure) {
      throw new AssertionError("a C function does not throw", failure);
    }
  }
}
