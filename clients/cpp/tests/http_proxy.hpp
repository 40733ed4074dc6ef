#pragma once

#include <arpa/inet.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <future>
#include <string>
#include <system_error>
#include <thread>

namespace concordkv::test {

/// Accepts one `CONNECT`, and leads it to a port of this machine. Destroy its client first.
class HttpProxy {
 public:
  explicit HttpProxy(int target_port) {
    auto own = loopback(0);
    socklen_t size = sizeof own;
    if (bind(listener_, reinterpret_cast<sockaddr*>(&own), size) != 0 || listen(listener_, 1) != 0 ||
        getsockname(listener_, reinterpret_cast<sockaddr*>(&own), &size) != 0) {
      throw std::system_error(errno, std::generic_category(), "the port of the proxy");
    }
    port_ = ntohs(own.sin_port);
    thread_ = std::thread([this, target_port] { serve(target_port); });
  }
  HttpProxy(const HttpProxy&) = delete;
  HttpProxy& operator=(const HttpProxy&) = delete;
  ~HttpProxy() {
    shutdown(listener_, SHUT_RDWR);
    thread_.join();
    close(listener_);
  }

  [[nodiscard]] int port() const { return port_; }
  /// Waits for the request, and returns it with its headers.
  std::string request() { return request_.get_future().get(); }

 private:
  static sockaddr_in loopback(int port) {
    return {.sin_family = AF_INET,
            .sin_port = htons(static_cast<std::uint16_t>(port)),
            .sin_addr = {htonl(INADDR_LOOPBACK)},
            .sin_zero = {}};
  }

  void serve(int target_port) {
    const int client = accept(listener_, nullptr, nullptr);
    std::string head;
    for (char byte = 0; !head.ends_with("\r\n\r\n") && recv(client, &byte, 1, 0) == 1;) {
      head += byte;
    }
    request_.set_value(head);
    const int server = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    const auto target = loopback(target_port);
    const std::string accepted = "HTTP/1.1 200 OK\r\n\r\n";
    bool open = ::connect(server, reinterpret_cast<const sockaddr*>(&target), sizeof target) == 0 &&
                send(client, accepted.data(), accepted.size(), MSG_NOSIGNAL) > 0;
    std::array<pollfd, 2> ends{{{client, POLLIN, 0}, {server, POLLIN, 0}}};
    while (open && poll(ends.data(), ends.size(), -1) > 0) {
      const std::size_t from = ends[0].revents != 0 ? 0 : 1;
      std::array<char, 4096> bytes{};
      const auto count = recv(ends[from].fd, bytes.data(), bytes.size(), 0);
      open = count > 0 && send(ends[1 - from].fd, bytes.data(), static_cast<std::size_t>(count), MSG_NOSIGNAL) == count;
    }
    close(client);
    close(server);
  }

  int listener_ = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  int port_ = 0;
  std::promise<std::string> request_;
  std::thread thread_;
};

}  // namespace concordkv::test
