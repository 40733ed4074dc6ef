// The load program of bench/clients.py, which describes its input.
#include <grpcpp/create_channel.h>

#include <concordkv/concordkv.hpp>
#include <iostream>
#include <stdexcept>
#include <string>
#include <vector>

#include "etcd/rpc.grpc.pb.h"

namespace {

const std::string value(256, 'v');

struct Ours {
  void put() { static_cast<void>(client.put("bench", value).value()); }
  void get() { static_cast<void>(client.get("bench").value()); }
  void idle() { watches.push_back(open("idle/" + std::to_string(watches.size()))); }
  void watch(long count) {
    auto watch = open("bench");
    std::cout << "ready" << std::endl;
    while (count > 0) count -= std::ssize(watch.next().value());
  }
  concordkv::Watch open(const std::string& key) { return client.watch(key).value(); }

  concordkv::Client client;
  std::vector<concordkv::Watch> watches = {};
};

// The generated blocking stubs, without retries or a second thread.
struct Usual {
  static void check(bool ok) {
    if (!ok) throw std::runtime_error("a call failed");
  }
  void put() {
    grpc::ClientContext context;
    etcdserverpb::PutRequest request;
    etcdserverpb::PutResponse response;
    request.set_key("bench");
    request.set_value(value);
    check(kv->Put(&context, request, &response).ok());
  }
  void get() {
    grpc::ClientContext context;
    etcdserverpb::RangeRequest request;
    etcdserverpb::RangeResponse response;
    request.set_key("bench");
    check(kv->Range(&context, request, &response).ok());
  }
  void idle() { throw std::runtime_error("only our client opens idle watches"); }
  void watch(long count) {
    grpc::ClientContext context;
    etcdserverpb::WatchRequest request;
    etcdserverpb::WatchResponse response;
    request.mutable_create_request()->set_key("bench");
    const auto stream = etcdserverpb::Watch::NewStub(channel)->Watch(&context);
    check(stream->Write(request) && stream->Read(&response));
    std::cout << "ready" << std::endl;
    for (; count > 0; count -= response.events_size()) check(stream->Read(&response));
    context.TryCancel();
    stream->Finish();
  }

  std::shared_ptr<grpc::Channel> channel;
  std::unique_ptr<etcdserverpb::KV::Stub> kv = etcdserverpb::KV::NewStub(channel);
};

void run(auto calls) {
  std::string load;
  for (long count = 0; std::cin >> load >> count; std::cout << "done" << std::endl) {
    if (load == "watch") {
      calls.watch(count);
      continue;
    }
    while (count-- > 0) load == "put" ? calls.put() : load == "get" ? calls.get() : calls.idle();
  }
}

}  // namespace

int main(int, char** arguments) {
  const std::string endpoint = arguments[2];
  if (std::string(arguments[1]) == "ours") {
    run(Ours{concordkv::Client::open({.endpoints = {endpoint}}).value()});
  } else {
    run(Usual{grpc::CreateChannel(endpoint.substr(endpoint.rfind('/') + 1), grpc::InsecureChannelCredentials())});
  }
}
