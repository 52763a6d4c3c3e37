#include "web/http/tls_files.h"

namespace muster::web {
namespace {

using boost::system::error_code;

bool is_there(const std::string& file) {
  std::error_code error;
  return std::filesystem::is_regular_file(file, error);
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

Result<std::shared_ptr<TlsFiles::Context>> TlsFiles::read() const {
  for (const std::string* file : {&certificate_, &key_}) {
    if (!is_there(*file)) return fail(Code::kNotFound, *file + ": no such file");
  }
  auto context = std::make_shared<Context>(Context::tls_server);
  error_code error;
  context->set_options(Context::default_workarounds | Context::no_sslv2 | Context::no_sslv3 |
                       Context::no_tlsv1 | Context::no_tlsv1_1);
  if (context->use_certificate_chain_file(certificate_, error)) {
    return fail(Code::kInvalidArgument, certificate_ + ": " + error.message());
  }
  if (context->use_private_key_file(key_, Context::pem, error)) {
    return fail(Code::kInvalidArgument, key_ + ": this key does not match the certificate in " +
                                            certificate_ + ": " + error.message());
  }
  return context;
}

TlsFiles::Times TlsFiles::times() const {
  std::error_code error;  // Not there: the beginning of time.
  return {std::filesystem::last_write_time(certificate_, error),
          std::filesystem::last_write_time(key_, error)};
}

}  // namespace muster::web
