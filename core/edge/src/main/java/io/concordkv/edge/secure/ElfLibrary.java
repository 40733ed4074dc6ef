package io.concordkv.edge.secure;

import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;

/// Finds functions that a loaded library does not export, through the symbol table of its file. The
/// file is a little-endian ELF-64; the constants are the field offsets of `elf(5)`.
final class ElfLibrary {
  private static final byte[] MAGIC = {0x7F, 'E', 'L', 'F', 2, 1};
  private static final int E_SHOFF = 40;
  private static final int E_SHNUM = 60;

  private static final int SECTION_BYTES = 64;
  private static final int SH_TYPE = 4;
  private static final int SH_ADDR = 16;
  private static final int SH_OFFSET = 24;
  private static final int SH_SIZE = 32;
  private static final int SH_LINK = 40;
  private static final int SHT_SYMTAB = 2;

  private static final int SYMBOL_BYTES = 24;
  private static final int ST_INFO = 4;
  private static final int ST_SHNDX = 6;
  private static final int ST_VALUE = 8;
  private static final int STT_FUNC = 2;

  private final ByteBuffer file;

  /// A function, with the machine code of its whole section.
  record Symbol(MemorySegment code, long offset) {}

  ElfLibrary(byte[] file) {
    this.file = ByteBuffer.wrap(file).order(ByteOrder.LITTLE_ENDIAN);
  }

  /// Returns the address of the function `name` in this process.
  ///
  /// @param anchor an exported function in the same section, which is loaded at `anchorAddress`
  /// @param mappings the lines of `/proc/self/maps`. Reading unmapped memory would crash the JVM
  /// @throws IOException unless the whole section is loaded there, exactly as the file has it
  @SuppressWarnings("restricted") // the memory is mapped
  MemorySegment locate(String name, String anchor, long anchorAddress, List<String> mappings)
      throws IOException {
    var function = function(name);
    long start = anchorAddress - function(anchor).offset();
    long size = function.code().byteSize();
    if (mappings.stream().noneMatch(line -> hasCode(line, start, start + size))
        || MemorySegment.ofAddress(start).reinterpret(size).mismatch(function.code()) >= 0) {
      throw new IOException("the loaded library differs from the bundled one");
    }
    return MemorySegment.ofAddress(start + function.offset());
  }

  /// @param mapping such as `7f00-7f80 r-xp ...`
  private static boolean hasCode(String mapping, long start, long end) {
    int dash = mapping.indexOf('-');
    int space = mapping.indexOf(' ');
    return mapping.startsWith(" r-x", space)
        && Long.parseUnsignedLong(mapping, 0, dash, 16) <= start
        && end <= Long.parseUnsignedLong(mapping, dash + 1, space, 16);
  }

  /// @throws IOException if the file has another format, or lacks the function
  Symbol function(String name) throws IOException {
    var terminated = (name + '\0').getBytes(StandardCharsets.US_ASCII);
    try {
      int table = symbolTable();
      int names = number(section(file.getInt(table + SH_LINK)) + SH_OFFSET);
      int first = number(table + SH_OFFSET);
      int end = first + number(table + SH_SIZE);
      for (int at = first; at < end; at += SYMBOL_BYTES) {
        if ((file.get(at + ST_INFO) & 0xF) == STT_FUNC
            && matches(names + file.getInt(at), terminated)) {
          int code = section(file.getChar(at + ST_SHNDX));
          int size = number(code + SH_SIZE);
          return new Symbol(
              MemorySegment.ofBuffer(file).asSlice(number(code + SH_OFFSET), size),
              Objects.checkIndex(number(at + ST_VALUE) - number(code + SH_ADDR), size));
        }
      }
    } catch (IndexOutOfBoundsException | ArithmeticException e) {
      throw new IOException("the bundled library is damaged", e);
    }
    throw new IOException("the bundled library lacks the function " + name);
  }

  private int symbolTable() throws IOException {
    int sections = matches(0, MAGIC) ? file.getChar(E_SHNUM) : 0;
    for (int i = 0; i < sections; i++) {
      if (file.getInt(section(i) + SH_TYPE) == SHT_SYMTAB) {
        return section(i);
      }
    }
    throw new IOException("the bundled library has no ELF-64 symbol table");
  }

  private int section(int index) {
    return number(E_SHOFF) + index * SECTION_BYTES;
  }

  private int number(int at) {
    return Math.toIntExact(file.getLong(at));
  }

  private boolean matches(int at, byte[] expected) {
    return Arrays.equals(file.array(), at, at + expected.length, expected, 0, expected.length);
  }
}
