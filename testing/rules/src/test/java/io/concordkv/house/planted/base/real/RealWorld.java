package io.concordkv.house.planted.base.real;

public final class RealWorld {
  private RealWorld() {}

  public static long nanos() {
    return System.nanoTime();
  }
}
