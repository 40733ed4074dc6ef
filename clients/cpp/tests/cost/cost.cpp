// The load program of bench/breadth, whose features.py describes its input.
#include <grpcpp/create_channel.h>

#include <concordkv/concordkv.hpp>
#include <functional>
#include <iostream>
#include <map>
#include <stdexcept>
#include <string>
#include <vector>

#include "etcd/rpc.grpc.pb.h"

namespace {

using namespace concordkv;
namespace pb = etcdserverpb;

// A step gets the number of its repetition, but `watch` gets the count.
using Steps = std::map<std::string, std::function<void(int number, int size)>>;

const std::string value(200, 'v');

std::string key(const std::string& prefix, int number) { return prefix + '/' + std::to_string(number); }

void check(bool ok) {
  if (!ok) throw std::runtime_error("a call failed");
}

Steps ours(const std::string& url, const std::string& keyspace) {
  const auto client = std::make_shared<Client>(
      Client::open({.endpoints = {url}, .keyspace = keyspace == "default" ? "" : keyspace}).value());
  Steps steps;
  steps["put"] = [=](int, int size) { client->put(key("value", size), std::string(size, 'v')).value(); };
  steps["get"] = [=](int, int size) { client->get(key("value", size)).value(); };
  steps["scan"] = [=](int, int size) {
    auto pages = client->pages(KeyRange::prefix(key("scan", size) + '/'));
    while (const auto count = std::ssize(pages.next().value())) size -= count;
    check(size == 0);
  };
  steps["delete"] = [=](int number, int) { client->remove(KeyRange::prefix(key("delete", number) + '/')).value(); };
  steps["txn"] = [=](int, int size) {
    Txn txn{.when = {missing("txn/{t}/absent")}};
    while (size-- > 0) txn.then.push_back(Operation::put(key("txn/{t}", size), value));
    client->commit(txn).value();
  };
  steps["transaction"] = [=](int, int size) {
    const auto block = [size](Transaction& tx) -> Result<void> {
      for (int n = 0; n < size; ++n) {
        tx.get(key("account", n)).value();
        tx.put(key("account", n), value);
      }
      return {};
    };
    client->transact(block).value();
  };
  steps["add"] = [=](int, int size) {
    const auto block = [size](Transaction& tx) -> Result<void> {
      for (int n = 0; n < size; ++n) tx.add(key("counter", n), 1);
      return {};
    };
    check(size == 1 ? client->add("counter/0", 1).has_value() : client->transact(block).has_value());
  };
  steps["watch"] = [=](int count, int size) {
    auto watch = client->watch(key("value", size)).value();
    std::cout << "ready" << std::endl;
    while (count > 0) count -= std::ssize(watch.next().value());
  };
  steps["idle"] = [=, idle = std::make_shared<std::vector<Watch>>()](int, int) {
    idle->push_back(client->watch(key("idle", idle->size())).value());
  };
  steps["lease"] = [=](int, int size) {
    auto lease = client->grant_lease(std::chrono::seconds(60)).value();
    while (size-- > 0) client->put(key("leased", size), value, {.lease = lease.id()}).value();
    lease.revoke().value();
  };
  steps["lock"] = [=](int, int) { client->lock("lock/{t}").value().unlock().value(); };
  return steps;
}

template <class Stub, class Request, class Response>
Response call(Stub& stub, grpc::Status (Stub::*method)(grpc::ClientContext*, const Request&, Response*),
              const auto& fill) {
  grpc::ClientContext context;
  Request request;
  Response response;
  fill(request);
  check((stub.*method)(&context, request, &response).ok());
  return response;
}

auto put_of(std::string name, std::string text, std::int64_t lease = 0) {
  return [name = std::move(name), text = std::move(text), lease](pb::PutRequest& request) {
    request.set_key(name);
    request.set_value(text);
    request.set_lease(lease);
  };
}

auto below(std::string path) {
  return [path = std::move(path)](auto& request) {
    request.set_key(path + '/');
    request.set_range_end(path + '0');
  };
}

// The generated blocking stubs, without retries or a second thread.
Steps usual(const std::string& url, const std::string& /*keyspace*/) {
  using Kv = pb::KV::Stub;
  using Leases = pb::Lease::Stub;
  const auto channel = grpc::CreateChannel(url.substr(url.rfind('/') + 1), grpc::InsecureChannelCredentials());
  const auto kv = std::make_shared<Kv>(channel);
  const auto leases = std::make_shared<Leases>(channel);
  Steps steps;
  steps["put"] = [=](int, int size) { call(*kv, &Kv::Put, put_of(key("value", size), std::string(size, 'v'))); };
  steps["get"] = [=](int, int size) { call(*kv, &Kv::Range, [=](auto& get) { get.set_key(key("value", size)); }); };
  steps["scan"] = [=](int, int size) { check(call(*kv, &Kv::Range, below(key("scan", size))).kvs_size() == size); };
  steps["delete"] = [=](int number, int) { call(*kv, &Kv::DeleteRange, below(key("delete", number))); };
  steps["txn"] = [=](int, int size) {
    call(*kv, &Kv::Txn, [&](pb::TxnRequest& txn) {
      txn.add_compare()->set_key("txn/{t}/absent");
      txn.mutable_compare(0)->set_version(0);
      while (size-- > 0) put_of(key("txn/{t}", size), value)(*txn.add_success()->mutable_request_put());
    });
  };
  steps["watch"] = [=](int count, int size) {
    grpc::ClientContext context;
    pb::WatchRequest request;
    pb::WatchResponse response;
    request.mutable_create_request()->set_key(key("value", size));
    const auto stream = pb::Watch::NewStub(channel)->Watch(&context);
    check(stream->Write(request) && stream->Read(&response));
    std::cout << "ready" << std::endl;
    for (; count > 0; count -= response.events_size()) check(stream->Read(&response));
    context.TryCancel();
    stream->Finish();
  };
  steps["lease"] = [=](int, int size) {
    const auto id = call(*leases, &Leases::LeaseGrant, [](auto& grant) { grant.set_ttl(60); }).id();
    while (size-- > 0) call(*kv, &Kv::Put, put_of(key("leased", size), value, id));
    call(*leases, &Leases::LeaseRevoke, [=](auto& revoke) { revoke.set_id(id); });
  };
  return steps;
}

}  // namespace

int main(int, char** arguments) {
  Steps steps;
  for (std::string name, first, second; std::cin >> name >> first >> second;) {
    const auto step = steps.find(name);
    const bool known = name == "use" || step != steps.end();
    if (name == "use") {
      steps = (std::string(arguments[1]) == "ours" ? ours : usual)(first, second);
    } else if (name == "watch") {
      step->second(std::stoi(first), std::stoi(second));
    } else if (known) {
      const int count = std::stoi(first);
      for (int number = 0; number < count; ++number) step->second(number, std::stoi(second));
    }
    std::cout << (known ? "done" : "none") << std::endl;
  }
}
