#include "tls_files.hpp"

#include <openssl/err.h>
#include <openssl/pem.h>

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

/// Frees an object of OpenSSL.
template <auto Free>
struct Freeing {
  void operator()(auto* object) const { Free(object); }
};

template <class T, auto Free>
using Owned = std::unique_ptr<T, Freeing<Free>>;

Owned<BIO, BIO_free> reading(const std::string& text) {
  return Owned<BIO, BIO_free>(BIO_new_mem_buf(text.data(), static_cast<int>(text.size())));
}

/// Keeps OpenSSL from asking for a password at the terminal.
int no_password(char* /*buffer*/, int /*size*/, int /*writing*/, void* /*data*/) { return -1; }

Owned<X509, X509_free> first_certificate(const std::string& pem) {
  return Owned<X509, X509_free>(PEM_read_bio_X509_AUX(reading(pem).get(), nullptr, no_password, nullptr));
}

bool is_pair(const TlsFiles& files) {
  const auto certificate = first_certificate(files.certificate);
  const Owned<EVP_PKEY, EVP_PKEY_free> key(
      PEM_read_bio_PrivateKey(reading(files.key).get(), nullptr, no_password, nullptr));
  return certificate && key && X509_check_private_key(certificate.get(), key.get()) == 1;
}

/// gRPC accepts any text, and then fails each connection.
Result<void> check_contents(const Tls& paths, const TlsFiles& files) {
  const bool trusts = paths.ca_file.empty() || first_certificate(files.authorities) != nullptr;
  const bool identifies = paths.cert_file.empty() || is_pair(files);
  ERR_clear_error();
  if (!trusts) {
    return unusable(paths.ca_file, "the certificate is damaged", "give a file in PEM format");
  }
  if (!identifies) {
    return unusable(paths.cert_file, "the certificate is damaged, or does not match its key",
                    "give a certificate and its key without a password");
  }
  return {};
}

}  // namespace

Result<std::shared_ptr<TlsSource>> TlsSource::open(const Tls& paths) {
  auto files = read_tls_files(paths);
  if (!files) {
    return unexpected(std::move(files).error());
  }
  return check_contents(paths, *files).transform([&] { return std::make_shared<TlsSource>(paths, std::move(*files)); });
}

std::shared_ptr<const TlsFiles> TlsSource::current() {
  const std::scoped_lock lock(mutex_);
  if (auto files = read_tls_files(paths_); files && *files != *files_ && check_contents(paths_, *files)) {
    files_ = std::make_shared<const TlsFiles>(std::move(*files));
  }
  return files_;
}

}  // namespace concordkv::detail
