/// The TLS settings of servers and clients.
@SuppressWarnings("module") // The target of the qualified export is built later.
module io.concordkv.tls {
  requires io.netty.buffer;
  requires io.netty.common;
  requires io.netty.handler;
  requires io.netty.transport;
  requires java.naming;
  requires org.bouncycastle.provider;
  requires static io.netty.tcnative.classes.openssl;
  requires static transitive org.jspecify;

  exports io.concordkv.tls;
  exports io.concordkv.tls.context to
      io.concordkv.client;
}
