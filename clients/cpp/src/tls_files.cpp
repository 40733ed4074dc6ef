#include "tls_files.hpp"

#include <array>
#include <cerrno>
#include <fstream>
#include <iterator>
#include <system_error>

namespace concordkv::detail {

namespace {

/// Where distributions keep the authorities of the machine.
constexpr std::array machine_authorities{
    "/etc/ssl/certs/ca-certificates.crt",
    "/etc/pki/tls/certs/ca-bundle.crt",
    "/etc/ssl/ca-bundle.pem",
    "/etc/ssl/cert.pem",
};

unexpected<Error> unusable(const std::string& path, const std::string& cause, const std::string& next_step) {
  return unexpected(
      Error{.kind = ErrorKind::invalid, .call = "open", .endpoint = path, .cause = cause, .next_step = next_step});
}

Result<std::string> read_pem(const std::string& path, const char* content) {
  if (path.empty()) {
    return std::string();
  }
  errno = 0;
  std::ifstream file(path, std::ios::binary);
  std::string text((std::istreambuf_iterator<char>(file)), std::istreambuf_iterator<char>());
  if (!file.is_open() || file.bad()) {
    return unusable(path, errno == 0 ? "cannot read the file" : std::generic_category().message(errno),
                    "check the paths in Options::tls");
  }
  if (!text.contains("-----BEGIN ") || !text.contains(content)) {
    return unusable(path, std::string("the file has no PEM block ") + content, "give a file in PEM format");
  }
  return text;
}

}  // namespace

Result<TlsFiles> read_tls_files(const Tls& tls) {
  if (tls.cert_file.empty() != tls.key_file.empty()) {
    return unusable(tls.cert_file + tls.key_file, "a certificate needs its key, and a key its certificate",
                    "set both Tls::cert_file and Tls::key_file");
  }
  auto authorities = read_pem(tls.ca_file, "CERTIFICATE");
  for (const char* path : machine_authorities) {
    if (authorities && authorities->empty() && std::ifstream(path).is_open()) {
      authorities = read_pem(path, "CERTIFICATE");
    }
  }
  if (!authorities) {
    return unexpected(std::move(authorities).error());
  }
  auto certificate = read_pem(tls.cert_file, "CERTIFICATE");
  if (!certificate) {
    return unexpected(std::move(certificate).error());
  }
  auto key = read_pem(tls.key_file, "PRIVATE KEY");
  if (!key) {
    return unexpected(std::move(key).error());
  }
  return TlsFiles{.authorities = std::move(*authorities),
                  .certificate = std::move(*certificate),
                  .key = std::move(*key),
                  .server_name = tls.server_name};
}

}  // namespace concordkv::detail
