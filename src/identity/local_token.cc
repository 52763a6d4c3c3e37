#include "identity/local_token.h"

#include <unistd.h>

#include <filesystem>
#include <string>

#include "base/network.h"

namespace muster::identity {
namespace {

constexpr size_t kMostFileBytes = 4096;
constexpr const char* kOperators = "operator.token";

Path link_of(int port) { return state_home() / "local" / std::to_string(port); }
Path host_file_of(int port) { return link_of(port).string() + ".host"; }

Result<std::string> read_line(const Path& file) {
  MUSTER_TRY(std::string line, read_file(file, kMostFileBytes));
  while (!line.empty() && line.back() == '\n') line.pop_back();
  return line;
}

}  // namespace

Status leave_local_token(const Path& folder, const std::string& role, const Token& token) {
  std::error_code error;
  std::filesystem::create_directories(folder, error);
  if (error) return fail(Code::kDisk, folder.string() + ": " + error.message());
  return write_file_atomically(folder / (role + ".token"), token.word() + "\n");
}

Status link_local_token(const Path& folder, const Address& server) {
  const Path file = std::filesystem::absolute(folder) / kOperators, link = link_of(server.port);
  std::error_code error;
  std::filesystem::create_directories(link.parent_path(), error);
  const Path beside = link.string() + "." + std::to_string(getpid());
  std::filesystem::create_symlink(file, beside, error);
  if (!error) std::filesystem::rename(beside, link, error);
  if (error) return fail(Code::kDisk, link.string() + ": " + error.message());
  const std::string host = plain_address(server.host);
  const bool is_everywhere = host == "0.0.0.0" || host == "::";
  return write_file_atomically(host_file_of(server.port),
                               (is_everywhere ? "127.0.0.1" : host) + "\n");
}

Result<Token> find_local_token(int port) {
  MUSTER_TRY(const std::string word, read_line(link_of(port)));
  return Token::parse(word);
}

std::optional<std::string> find_local_host(int port) {
  const auto address = read_line(host_file_of(port)).and_then(parse_address);
  if (!address) return std::nullopt;
  return address->host;
}

}  // namespace muster::identity
