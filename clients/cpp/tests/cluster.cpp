#include "cluster.hpp"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <csignal>
#include <cstdlib>
#include <set>
#include <stdexcept>
#include <thread>

#include "core.hpp"
#include "etcd/rpc.pb.h"
#include "messages.hpp"
#include "tls_files.hpp"

extern char** environ;

namespace concordkv::test {

namespace {

using std::chrono::seconds;

constexpr seconds start_time(180);
constexpr std::chrono::milliseconds poll_pause(20);

const char* variable(const char* name, const char* other) {
  const char* value = std::getenv(name);
  return value == nullptr ? other : value;
}

pid_t spawn(const std::vector<std::string>& command, const std::string& log) {
  std::vector<char*> arguments;
  arguments.reserve(command.size() + 1);
  for (const auto& argument : command) {
    arguments.push_back(const_cast<char*>(argument.c_str()));
  }
  arguments.push_back(nullptr);
  posix_spawn_file_actions_t files;
  posix_spawn_file_actions_init(&files);
  posix_spawn_file_actions_addopen(&files, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
  posix_spawn_file_actions_addopen(&files, STDOUT_FILENO, log.c_str(), O_WRONLY | O_CREAT | O_APPEND, 0644);
  posix_spawn_file_actions_adddup2(&files, STDOUT_FILENO, STDERR_FILENO);
  posix_spawnattr_t attributes;
  posix_spawnattr_init(&attributes);
  posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETPGROUP);
  pid_t process = 0;
  const int error = posix_spawnp(&process, arguments.front(), &files, &attributes, arguments.data(), environ);
  posix_spawnattr_destroy(&attributes);
  posix_spawn_file_actions_destroy(&files);
  if (error != 0) {
    throw std::system_error(error, std::generic_category(), command.front());
  }
  return process;
}

/// A connection without a user.
std::shared_ptr<detail::Core> connect(const std::vector<std::string>& endpoints, const std::optional<Tls>& tls,
                                      seconds dial_timeout) {
  std::vector<detail::Endpoint> parsed;
  parsed.reserve(endpoints.size());
  for (const auto& text : endpoints) {
    parsed.push_back(detail::Endpoint::parse(text, tls.has_value()).value());
  }
  return std::make_shared<detail::Core>(
      Options{.dial_timeout = dial_timeout}, parsed,
      detail::Dialing{detail::start_pollers(1), dial_timeout, detail::TlsSource::open(tls.value_or(Tls{})).value()});
}

}  // namespace

int run(const std::vector<std::string>& command) {
  int status = 0;
  waitpid(spawn(command, "/dev/null"), &status, 0);
  return WIFEXITED(status) ? WEXITSTATUS(status) : -1;
}

int Cluster::first_port() { return std::stoi(variable("CONCORDKV_TEST_PORT", "25000")); }

Cluster& Cluster::shared() {
  static Cluster cluster{Settings{}};
  return cluster;
}

Cluster::Cluster(Settings settings) : settings_(std::move(settings)) {
  std::string pattern = (std::filesystem::temp_directory_path() / "concordkv-cpp-XXXXXX").string();
  if (mkdtemp(pattern.data()) == nullptr) {
    throw std::system_error(errno, std::generic_category(), pattern);
  }
  directory_ = pattern;
  for (int i = 0; i < settings_.nodes; i++) {
    nodes_.push_back({"n" + std::to_string(i), first_port() + settings_.port_offset + 2 * i, 0});
  }
  for (std::size_t i = 0; i < nodes_.size(); i++) {
    start(i);
  }
  leader();
}

Cluster::~Cluster() {
  for (std::size_t i = 0; i < nodes_.size(); i++) {
    kill(i);
  }
  // The logs explain a failure.
  if (!testing::UnitTest::GetInstance()->Failed()) {
    std::error_code ignored;
    std::filesystem::remove_all(directory_, ignored);
  }
}

std::string Cluster::peers() const {
  std::string all;
  for (const auto& node : nodes_) {
    all += (all.empty() ? "" : ",") + node.name + "=http://127.0.0.1:" + std::to_string(node.port + 1);
  }
  return all;
}

void Cluster::start(std::size_t index) {
  auto& node = nodes_.at(index);
  const std::string url = std::string(settings_.tls ? "https" : "http") + "://127.0.0.1:" + std::to_string(node.port);
  const std::string peer_url = "http://127.0.0.1:" + std::to_string(node.port + 1);
  // A server ends with the tests, even if they crash.
  std::vector<std::string> command{"setpriv",
                                   "--pdeathsig=KILL",
                                   variable("CONCORDKV_TEST_SERVER", "etcd"),
                                   "--name=" + node.name,
                                   "--data-dir=" + (directory_ / node.name).string(),
                                   "--listen-client-urls=" + url,
                                   "--advertise-client-urls=" + url,
                                   "--listen-peer-urls=" + peer_url,
                                   "--initial-advertise-peer-urls=" + peer_url,
                                   "--initial-cluster=" + peers()};
  if (settings_.tls) {
    command.push_back("--cert-file=" + settings_.tls->cert_file);
    command.push_back("--key-file=" + settings_.tls->key_file);
  }
  command.insert(command.end(), settings_.flags.begin(), settings_.flags.end());
  node.process = spawn(command, (directory_ / (node.name + ".log")).string());
}

void Cluster::kill(std::size_t index) {
  auto& node = nodes_.at(index);
  if (node.process != 0) {
    ::kill(-node.process, SIGKILL);
    waitpid(node.process, nullptr, 0);
    node.process = 0;
  }
}

void Cluster::freeze(std::size_t node) {
  const auto process = nodes_.at(node).process;
  ::kill(-process, SIGSTOP);
  waitpid(process, nullptr, WUNTRACED);  // until its threads have stopped
}

void Cluster::resume(std::size_t node) { ::kill(-nodes_.at(node).process, SIGCONT); }

std::vector<std::string> Cluster::endpoints() const {
  std::vector<std::string> all;
  all.reserve(nodes_.size());
  for (const auto& node : nodes_) {
    all.push_back("127.0.0.1:" + std::to_string(node.port));
  }
  return all;
}

Client Cluster::client(Options options) const {
  options.endpoints = endpoints();
  options.call_timeout = start_time;
  return Client::open(std::move(options)).value();
}

std::size_t Cluster::leader() const {
  static constexpr detail::Method status_method{"/etcdserverpb.Maintenance/Status", detail::local_read};
  const auto limit = detail::Clock::now() + start_time;
  std::string problem;
  while (detail::Clock::now() < limit) {
    std::size_t leader = nodes_.size();
    std::set<std::uint64_t> known;
    for (std::size_t i = 0; i < nodes_.size(); i++) {
      if (nodes_[i].process == 0) {
        continue;
      }
      if (waitpid(nodes_[i].process, nullptr, WNOHANG) != 0) {
        throw std::runtime_error(nodes_[i].name + " has stopped, see its log in " + directory_.string());
      }
      const auto core = connect({endpoints()[i]}, settings_.tls, seconds(1));
      const auto answer = core->call<etcdserverpb::StatusResponse>(status_method, etcdserverpb::StatusRequest(),
                                                                   detail::Clock::now() + seconds(1));
      known.insert(answer ? answer->leader() : 0);
      problem = answer ? "there is no leader" : answer.error().message();
      leader = answer && answer->header().member_id() == answer->leader() ? i : leader;
    }
    if (known.size() == 1 && leader < nodes_.size()) {
      return leader;
    }
    std::this_thread::sleep_for(poll_pause);
  }
  throw std::runtime_error("the cluster is not ready after 180 s, see " + directory_.string() + ": " + problem);
}

namespace {

template <class Answer>
void call(const Cluster& cluster, const char* path, const google::protobuf::MessageLite& request,
          const std::optional<Tls>& tls = {}) {
  const auto answer = connect(cluster.endpoints(), tls, start_time)
                          ->call<Answer>({path, detail::change}, request, detail::Clock::now() + start_time);
  if (!answer) {
    throw std::runtime_error(answer.error().message());
  }
}

}  // namespace

void compact(const Cluster& cluster, std::int64_t revision) {
  etcdserverpb::CompactionRequest request;
  request.set_revision(revision);
  call<etcdserverpb::CompactionResponse>(cluster, "/etcdserverpb.KV/Compact", request);
}

std::vector<std::int64_t> granted_ttls(const Cluster& cluster) {
  const auto core = connect(cluster.endpoints(), {}, start_time);
  const auto limit = detail::Limit::of(start_time);
  // A member lists its own state, which this read brings up to date.
  (void)detail::read(*core, "any", {}, limit).value();
  const auto all =
      core->call<etcdserverpb::LeaseLeasesResponse>({"/etcdserverpb.Lease/LeaseLeases", detail::repeatable_call},
                                                    etcdserverpb::LeaseLeasesRequest(), limit)
          .value();
  std::vector<std::int64_t> ttls;
  for (const auto& lease : all.leases()) {
    etcdserverpb::LeaseTimeToLiveRequest request;
    request.set_id(lease.id());
    ttls.push_back(core->call<etcdserverpb::LeaseTimeToLiveResponse>(
                           {"/etcdserverpb.Lease/LeaseTimeToLive", detail::repeatable_call}, request, limit)
                       .value()
                       .grantedttl());
  }
  return ttls;
}

void enable_users(const Cluster& cluster, const Tls& tls, const std::string& password, const std::string& user,
                  const std::string& prefix) {
  for (const auto& name : {std::string("root"), user}) {
    etcdserverpb::AuthUserAddRequest add;
    add.set_name(name);
    add.set_password(password);
    call<etcdserverpb::AuthUserAddResponse>(cluster, "/etcdserverpb.Auth/UserAdd", add, tls);
    etcdserverpb::AuthRoleAddRequest role;
    role.set_name(name);
    call<etcdserverpb::AuthRoleAddResponse>(cluster, "/etcdserverpb.Auth/RoleAdd", role, tls);
    etcdserverpb::AuthUserGrantRoleRequest grant;
    grant.set_user(name);
    grant.set_role(name);
    call<etcdserverpb::AuthUserGrantRoleResponse>(cluster, "/etcdserverpb.Auth/UserGrantRole", grant, tls);
  }
  const KeyRange keys = KeyRange::prefix(prefix);
  etcdserverpb::AuthRoleGrantPermissionRequest permission;
  permission.set_name(user);
  permission.mutable_perm()->set_permtype(authpb::Permission::READWRITE);
  permission.mutable_perm()->set_key(keys.key());
  permission.mutable_perm()->set_range_end(keys.end());
  call<etcdserverpb::AuthRoleGrantPermissionResponse>(cluster, "/etcdserverpb.Auth/RoleGrantPermission", permission,
                                                      tls);
  call<etcdserverpb::AuthEnableResponse>(cluster, "/etcdserverpb.Auth/AuthEnable", etcdserverpb::AuthEnableRequest(),
                                         tls);
}

}  // namespace concordkv::test
