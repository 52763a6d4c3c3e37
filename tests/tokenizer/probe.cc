// Gives transformers_test.py access to the native tokenizer. Each line of stdin is a JSON object
// with a model "directory", "texts" to encode and lists of "ids" to decode. Each gets one line of
// stdout.
#include <iostream>
#include <string>
#include <vector>

#include "base/json.h"
#include "engine/tokenizer/tokenizer.h"

namespace muster::engine {
namespace {

constexpr size_t kMaxLineBytes = 64u << 20;

Json describe(const Error& error) {
  return {{"error", error.message}, {"unsupported", error.code == Code::kUnsupported}};
}

Result<Json> answer(const std::string& line) {
  MUSTER_TRY(const Json request, parse_json(line, kMaxLineBytes));
  MUSTER_TRY(const std::string directory, get_string(request, "directory"));
  MUSTER_TRY(Tokenizer tokenizer, Tokenizer::load(directory));
  Json encoded = Json::array(), decoded = Json::array();
  for (const Json& entry : get_or_null(request, "texts")) {
    const auto text = entry.get<std::string>();
    MUSTER_TRY(const auto plain, tokenizer.encode(text, false));
    MUSTER_TRY(const auto special, tokenizer.encode(text, true));
    MUSTER_TRY(const auto prompt, tokenizer.encode_prompt(text));
    encoded.push_back(Json::array({plain, special, prompt}));
  }
  if (const Status decoding = tokenizer.can_decode(); !decoding) {
    decoded = describe(decoding.error());
  } else {
    for (const Json& entry : get_or_null(request, "ids")) {
      const auto ids = entry.get<std::vector<TokenId>>();
      decoded.push_back(Json::array({tokenizer.decode(ids, false), tokenizer.decode(ids, true)}));
    }
  }
  return Json{{"prefix", tokenizer.prefix_token()},
              {"end", tokenizer.end_token()},
              {"encoded", encoded},
              {"decoded", decoded}};
}

}  // namespace
}  // namespace muster::engine

int main() {
  std::ios::sync_with_stdio(false);
  for (std::string line; std::getline(std::cin, line);) {
    const auto answer = muster::engine::answer(line);
    std::cout << (answer ? *answer : muster::engine::describe(answer.error())) << '\n'
              << std::flush;
  }
}
