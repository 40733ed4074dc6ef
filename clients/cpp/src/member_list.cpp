#include "member_list.hpp"

#include <algorithm>

namespace concordkv::detail {

namespace {
constexpr Method member_list_method{"/etcdserverpb.Cluster/MemberList", repeatable_call};
constexpr std::size_t max_listed_endpoints = 256;
}  // namespace

std::vector<Endpoint> usable_endpoints(const etcdserverpb::MemberListResponse& list,
                                       const std::vector<Endpoint>& given) {
  const bool needs_tls = std::ranges::any_of(given, [](const Endpoint& each) { return each.secure; });
  const bool local = std::ranges::any_of(given, [](const Endpoint& each) { return each.loopback(); });
  std::vector<Endpoint> usable;
  for (const auto& member : list.members()) {
    // A member that has not started has no name.
    if (member.islearner() || member.iswitness() || member.name().empty()) {
      continue;
    }
    for (const auto& url : member.clienturls()) {
      const auto endpoint = Endpoint::parse(url, false);
      if (endpoint && !endpoint->wildcard() && (endpoint->secure || !needs_tls) && (local || !endpoint->loopback()) &&
          usable.size() < max_listed_endpoints) {
        usable.push_back(*endpoint);
      }
    }
  }
  return usable;
}

void follow_members(Core& core, const std::stop_token& stop) {
  etcdserverpb::MemberListRequest request;
  request.set_linearizable(true);
  do {
    const auto list = core.call<etcdserverpb::MemberListResponse>(member_list_method, request,
                                                                  Limit::of(core.options().call_timeout, stop));
    if (list && !list->members().empty()) {
      core.set_listed(usable_endpoints(*list, core.given()));
    }
  } while (sleep_unless_stopped(core.options().follow_members, stop));
}

}  // namespace concordkv::detail
