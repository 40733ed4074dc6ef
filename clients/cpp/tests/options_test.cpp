#include <gtest/gtest.h>
#include <unistd.h>

#include "cluster.hpp"
#include "error_name.hpp"
#include "http_proxy.hpp"
#include "member_list.hpp"

namespace concordkv::test {

namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

TEST(Options, bad_ones_name_the_cause) {
  for (const auto* endpoint : {"", "ftp://a:1", "a:0", "a:65536", "a:x", "a:", ":1", "a:1/b", "::1", "[::1", "a b"}) {
    const auto client = Client::open({.endpoints = {endpoint}});
    ASSERT_FALSE(client) << endpoint;
    EXPECT_EQ(client.error().kind, ErrorKind::invalid);
    EXPECT_FALSE(client.error().cause.empty());
    EXPECT_FALSE(client.error().next_step.empty());
  }
  for (const auto* endpoint : {"a", "a:1", "http://a:1/", "[::1]:2379", "https://a", " HTTP://a:1\n"}) {
    EXPECT_TRUE(Client::open({.endpoints = {endpoint}})) << endpoint;
  }
  EXPECT_FALSE(Client::open({}));
  EXPECT_FALSE(Client::open({.endpoints = {"a"}, .connections = 0}));
  EXPECT_FALSE(Client::open({.endpoints = {"a"}, .call_timeout = seconds(0)}));
  EXPECT_FALSE(Client::open({.endpoints = {"a"}, .follow_members = seconds(-1)}));
  const auto missing = Client::open({.endpoints = {"a"}, .tls = Tls{.ca_file = "/missing.pem"}});
  ASSERT_FALSE(missing);
  EXPECT_EQ(missing.error().message(),
            "open at /missing.pem: No such file or directory; check the paths in Options::tls");
}

TEST(Options, a_proxy_is_read_as_people_type_it_and_its_password_stays_secret) {
  for (const auto* text : {"http://a:1", " HTTP://a:1/ ", "a:1", "http://ann:p@ss@a:1"}) {
    EXPECT_EQ(detail::Proxy::choose(text).value().value().address, "a:1") << text;
  }
  EXPECT_FALSE(detail::Proxy::choose(" None").value());
  const auto dead = "http://ann:secret@127.0.0.1:" + std::to_string(Cluster::first_port() + 99);
  for (const std::string& text : {dead, dead + "/x", "socks5" + dead.substr(4), std::string("http://ann:secret")}) {
    const auto client =
        Client::open({.endpoints = {"127.0.0.1:" + std::to_string(Cluster::first_port() + 98)}, .proxy = text});
    const auto message = (client ? client->get("a").error() : client.error()).message();
    EXPECT_NE(message.find("proxy"), std::string::npos) << message;
    EXPECT_EQ(message.find("secret"), std::string::npos) << message;
  }
}

TEST(Options, followed_endpoints_are_those_that_lead_to_the_cluster) {
  etcdserverpb::MemberListResponse list;
  auto& member = *list.add_members();
  member.set_name("n1");
  for (const auto* url : {"http://a:1", "https://b:2", "http://127.0.0.9:3", "http://LocalHost:4", "http://[::1]:5",
                          "http://0.0.0.0:6", "http://[::]:7", "unix://socket:8"}) {
    member.add_clienturls(url);
  }
  const auto ports = [&list](const std::string& given) {
    std::string all;
    for (const auto& each : detail::usable_endpoints(list, {detail::Endpoint::parse(given, false).value()})) {
      all += std::to_string(each.port);
    }
    return all;
  };
  EXPECT_EQ(ports("c"), "12");
  EXPECT_EQ(ports("https://c"), "2");
  EXPECT_EQ(ports("localhost"), "12345");
}

TEST(Errors, the_reason_for_the_end_of_a_watch_has_a_name) {
  EXPECT_EQ(detail::error_name("", "rpc error: code = Unauthenticated desc = etcdserver: invalid auth token"),
            "INVALID_AUTH_TOKEN");
  EXPECT_EQ(detail::error_name("", "concordkv: the key \" desc = etcdserver: invalid auth token\" is odd"), "");
}

TEST(Options, several_connections_carry_calls) {
  const auto client = Cluster::shared().client({.connections = 3});
  for (int i = 0; i < 9; i++) {
    EXPECT_TRUE(succeeded(client.put("pool", std::to_string(i))));
  }
}

TEST(Errors, an_unreachable_server_is_explained) {
  // Nothing listens at the port before those of the nodes.
  const auto endpoint = "127.0.0.1:" + std::to_string(Cluster::first_port() + 99);
  const auto client = Client::open({.endpoints = {endpoint}}).value();
  const auto failed = client.put("a", "1");
  ASSERT_FALSE(failed);
  EXPECT_EQ(failed.error().message(),
            "Put at " + endpoint + ": connection refused; check that the server runs and listens at this address");
  EXPECT_FALSE(failed.error().may_be_applied());
  EXPECT_TRUE(patiently(milliseconds(300), [&client](milliseconds limit) {
    const auto watch = client.with_timeout(limit).watch("a");
    return !watch && watch.error().cause == "connection refused";
  }));
}

TEST(Errors, a_refusal_names_the_next_step) {
  const auto client = Cluster::shared().client();
  const auto failed = client.put("a", "1", {.lease = 12345});
  ASSERT_FALSE(failed);
  EXPECT_EQ(failed.error().kind, ErrorKind::rejected);
  EXPECT_EQ(failed.error().cause, "etcdserver: requested lease not found");
  EXPECT_EQ(failed.error().name, "LEASE_NOT_FOUND");
  EXPECT_EQ(failed.error().next_step, "grant a new lease: this one has ended");
  EXPECT_FALSE(client.put("", "1"));
}

TEST(Errors, a_timeout_limits_a_call) {
  const auto client = Cluster::shared().client();
  EXPECT_FALSE(client.with_timeout(milliseconds(0)).get("a"));
  EXPECT_TRUE(succeeded(client.get("a")));
}

class Secure : public testing::Test {
 protected:
  /// A node with TLS and users.
  static void SetUpTestSuite() {
    directory_ = std::filesystem::temp_directory_path() / ("concordkv-cpp-tls-" + std::to_string(getpid()));
    std::filesystem::create_directories(directory_);
    ASSERT_EQ(run({"openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes",
                   "-days", "2", "-subj", "/CN=server", "-addext", "subjectAltName=IP:127.0.0.1,DNS:kv.localhost",
                   "-keyout", file("key.pem"), "-out", file("cert.pem")}),
              0);
    cluster_ = std::make_unique<Cluster>(Cluster::Settings{.nodes = 1, .port_offset = 20, .tls = tls()});
  }

  static void TearDownTestSuite() {
    cluster_.reset();
    std::filesystem::remove_all(directory_);
  }

  static std::string file(const std::string& name) { return (directory_ / name).string(); }
  static Tls tls() { return {.ca_file = file("cert.pem"), .cert_file = file("cert.pem"), .key_file = file("key.pem")}; }

  static inline std::filesystem::path directory_;
  static inline std::unique_ptr<Cluster> cluster_;
};

TEST_F(Secure, wrong_settings_are_explained) {
  const auto foreign = cluster_->client({.tls = Tls{}}).put("a", "1");
  ASSERT_FALSE(foreign);
  EXPECT_NE(foreign.error().next_step.find("Tls::ca_file"), std::string::npos) << foreign.error().message();
  const auto plain = cluster_->client().put("a", "1");
  ASSERT_FALSE(plain);
  EXPECT_NE(plain.error().next_step.find("https://"), std::string::npos) << plain.error().message();
  EXPECT_FALSE(plain.error().may_be_applied());
}

TEST_F(Secure, a_proxy_gets_its_password_and_tls_checks_the_server) {
  const int port = detail::Endpoint::parse(cluster_->endpoints().front(), true).value().port;
  // The certificate lacks the name `localhost`, under which the client knows the proxy.
  for (const auto& [host, name] : {std::pair("kv.localhost", ""), std::pair("localhost", "kv.localhost")}) {
    HttpProxy proxy(port);
    const auto endpoint = host + (":" + std::to_string(port));
    auto files = tls();
    files.server_name = name;
    const auto client = Client::open({.endpoints = {endpoint},
                                      .tls = files,
                                      .call_timeout = seconds(60),
                                      .dial_timeout = seconds(60),
                                      .proxy = "http://ann:p%40ss@localhost:" + std::to_string(proxy.port())})
                            .value();
    ASSERT_TRUE(succeeded(client.put("a", "1")));
    const auto request = proxy.request();
    EXPECT_TRUE(request.starts_with("CONNECT " + endpoint + " ")) << request;
    EXPECT_NE(request.find("Proxy-Authorization: Basic YW5uOnBAc3M=\r\n"), std::string::npos) << request;
  }
}

TEST_F(Secure, users_log_in_and_keep_to_their_keys) {
  const std::string password = "secret";
  enable_users(*cluster_, tls(), password, "alice", "alice/");
  const auto alice = cluster_->client({.tls = tls(), .user = "alice", .password = password});
  EXPECT_TRUE(succeeded(alice.put("alice/a", "1")));
  const auto refused = alice.put("bob/a", "1");
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().cause, "etcdserver: permission denied");
  EXPECT_FALSE(alice.watch("bob/a"));
  auto watch = alice.watch("alice/a", {.start_revision = 1}).value();
  EXPECT_EQ(watch.next().value().size(), 1U);
  EXPECT_TRUE(succeeded(alice.lock("alice/lock")));

  EXPECT_FALSE(cluster_->client({.tls = tls(), .user = "alice", .password = "wrong"}).get("alice/a"));
  EXPECT_FALSE(cluster_->client({.tls = tls()}).get("alice/a"));

  // A restarted server does not know the token.
  cluster_->kill(0);
  cluster_->start(0);
  const auto patient = alice.with_timeout(seconds(30));
  auto again = patient.get("alice/a");
  while (!again && again.error().kind == ErrorKind::unreachable) {
    again = patient.get("alice/a");
  }
  EXPECT_TRUE(again) << again.error().message();
}

}  // namespace
}  // namespace concordkv::test
