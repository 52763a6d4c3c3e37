#include "web/http/tls_files.h"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <cstring>

#include "wire/runs/waiting_words.h"

namespace muster::web {
namespace {

using boost::system::error_code;

bool is_there(const std::string& file) {
  std::error_code error;
  return std::filesystem::is_regular_file(file, error);
}

int64_t unix_seconds_of(const ASN1_TIME* time) {
  std::tm parts{};
  return ASN1_TIME_to_tm(time, &parts) == 1 ? ::timegm(&parts) : 0;
}

// OpenSSL's passphrase callback. It gives none, and sets the bool that `asked` points to.
int refuse_passphrase(char*, int, int, void* asked) {
  *static_cast<bool*>(asked) = true;
  return -1;
}

// If `may_prompt`, OpenSSL asks on the terminal for the passphrase of an encrypted key.
Status use_key_file(SSL_CTX* context, const std::string& key, const std::string& certificate,
                    bool may_prompt) {
  bool is_encrypted = false;
  const std::unique_ptr<BIO, decltype(&BIO_free)> file(BIO_new_file(key.c_str(), "r"), BIO_free);
  const std::unique_ptr<EVP_PKEY, decltype(&EVP_PKEY_free)> parsed(
      file ? PEM_read_bio_PrivateKey(file.get(), nullptr, may_prompt ? nullptr : refuse_passphrase,
                                     may_prompt ? nullptr : &is_encrypted)
           : nullptr,
      EVP_PKEY_free);
  // A context holds one key of each type, so it would accept an RSA key beside an EC certificate.
  const bool matches =
      parsed && X509_check_private_key(SSL_CTX_get0_certificate(context), parsed.get()) == 1 &&
      SSL_CTX_use_PrivateKey(context, parsed.get()) == 1;
  ERR_clear_error();  // Otherwise the next connection of this thread would report these errors.
  if (matches) return {};
  if (parsed) {
    return fail(Code::kInvalidArgument,
                key + ": this key does not match the certificate in " + certificate);
  }
  if (is_encrypted) {
    return fail(Code::kInvalidArgument,
                key + ": the key is encrypted; remove its passphrase with 'openssl pkey -in " +
                    key + " -out NEW_FILE'");
  }
  return fail(Code::kInvalidArgument, key + ": cannot read a private key in PEM format" +
                                          (may_prompt ? ", or the passphrase is wrong" : ""));
}

}  // namespace

Result<std::unique_ptr<TlsFiles>> TlsFiles::open(std::string certificate, std::string key,
                                                 std::function<void(const std::string&)> on_news) {
  std::unique_ptr<TlsFiles> files(
      new TlsFiles(std::move(certificate), std::move(key), std::move(on_news)));
  files->read_at_ = files->times();
  MUSTER_TRY(files->context_, files->read());
  files->looked_at_ = std::chrono::steady_clock::now();
  return files;
}

std::shared_ptr<TlsFiles::Context> TlsFiles::context(Time now) {
  const std::scoped_lock lock(mutex_);
  if (now - looked_at_ < kLookedAtEvery) return context_;
  looked_at_ = now;
  const Times written = times();
  if (written == read_at_) return context_;
  read_at_ = written;
  if (auto context = read()) {
    context_ = *std::move(context);
  } else {
    on_news_("cannot reload the TLS certificate, so the previous one stays in use: " +
             context.error().message);
  }
  return context_;
}

void TlsFiles::check(Time now, int64_t unix_seconds) {
  constexpr int64_t kDay = 86'400, kWarningSeconds = 14 * kDay;
  const std::shared_ptr<Context> current = context(now);
  const X509* certificate = SSL_CTX_get0_certificate(current->native_handle());
  const int64_t end = unix_seconds_of(X509_get0_notAfter(certificate));
  const int64_t life = end - unix_seconds_of(X509_get0_notBefore(certificate));
  const int64_t left = end - unix_seconds;
  const bool had_expired = has_expired_.exchange(left <= 0);
  const std::scoped_lock lock(mutex_);
  if (left > std::min(kWarningSeconds, life / 6)) return;
  if (std::abs(unix_seconds - warned_at_) < kDay && had_expired == has_expired_) return;
  warned_at_ = unix_seconds;
  on_news_("the certificate in " + certificate_ +
           (left > 0 ? " expires in " + wire::time_span_text(left * 1000) : " has expired") +
           "; replace the file and its key, which needs no restart");
}

Result<std::shared_ptr<TlsFiles::Context>> TlsFiles::read() const {
  for (const std::string* file : {&certificate_, &key_}) {
    if (!is_there(*file)) return fail(Code::kNotFound, *file + ": no such file");
    if (::access(file->c_str(), R_OK) != 0) {
      return fail(Code::kInvalidArgument, *file + ": " + std::strerror(errno));
    }
  }
  auto context = std::make_shared<Context>(Context::tls_server);
  error_code error;
  context->set_options(Context::default_workarounds | Context::no_sslv2 | Context::no_sslv3 |
                       Context::no_tlsv1 | Context::no_tlsv1_1);
  if (context->use_certificate_chain_file(certificate_, error)) {
    return fail(Code::kInvalidArgument, certificate_ + ": " + error.message());
  }
  // A prompt during a reload would stall every connection.
  const bool may_prompt = context_ == nullptr && ::isatty(STDIN_FILENO) == 1;
  MUSTER_TRY_STATUS(use_key_file(context->native_handle(), key_, certificate_, may_prompt));
  return context;
}

TlsFiles::Times TlsFiles::times() const {
  std::error_code error;  // Not there: the beginning of time.
  return {std::filesystem::last_write_time(certificate_, error),
          std::filesystem::last_write_time(key_, error)};
}

}  // namespace muster::web
