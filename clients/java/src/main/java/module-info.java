/// The Java client. Start with `ConcordClient`.
// gRPC, protobuf and the generated messages are automatic modules. The starter is built later.
@SuppressWarnings({"module", "requires-automatic", "requires-transitive-automatic"})
module io.concordkv.client {
  requires transitive com.google.protobuf;
  requires transitive io.concordkv.proto;
  requires transitive io.concordkv.tls;
  requires transitive io.grpc;
  requires transitive io.grpc.netty;
  requires io.grpc.protobuf;
  requires io.grpc.stub;
  requires io.netty.codec.http2;
  requires io.netty.common;
  requires io.netty.handler;
  requires io.netty.transport;

  // An automatic module cannot state its dependencies, so these are required for gRPC.
  requires com.google.common;
  requires com.google.common.util.concurrent.internal;
  requires io.netty.handler.proxy;
  requires java.logging;
  requires jdk.unsupported;

  exports io.concordkv.client;
  exports io.concordkv.client.coordination;
  exports io.concordkv.client.history;
  exports io.concordkv.client.index;
  exports io.concordkv.client.inspection;
  exports io.concordkv.client.kv;
  exports io.concordkv.client.series;
  exports io.concordkv.client.site;
  exports io.concordkv.client.transaction;
  exports io.concordkv.client.validation;
  exports io.concordkv.client.internal.failure to
      io.concordkv.spring;
  exports io.concordkv.client.internal.thread to
      io.concordkv.spring;
}
