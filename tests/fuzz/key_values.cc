// The values of flags such as --model_args (cli/flags/key_values.h): two words with a zero byte
// between them. Two words mean what each means alone, with the later value of a key at its first
// position. Any text survives as a JSON string or in quotes.
#include "cli/flags/key_values.h"

#include <algorithm>

#include "base/check.h"
#include "base/json.h"
#include "base/printable.h"
#include "input.h"
#include "target.h"

namespace muster::fuzz::key_values_target {
namespace {

void check_merge(const std::string& first, const std::string& second) {
  const auto a = cli::parse_key_values({first}), b = cli::parse_key_values({second});
  const auto both = cli::parse_key_values({first, second});
  MUSTER_CHECK(both.has_value() == (a && b));
  if (!both) {
    MUSTER_CHECK(both.error().code == Code::kUnsupported);
    return;
  }
  nlohmann::ordered_map<std::string, cli::KeyValue> expected;
  for (const cli::KeyValue& pair : *a) expected[pair.key] = pair;
  for (const cli::KeyValue& pair : *b) expected[pair.key] = pair;
  MUSTER_CHECK(
      std::ranges::equal(*both, expected, [](const cli::KeyValue& pair, const auto& entry) {
        return pair.key == entry.first && pair.value == entry.second.value &&
               pair.is_quoted == entry.second.is_quoted;
      }));
}

// `word` sets `a` to the string `text`, and `b` to true.
void check_string(const std::string& word, const std::string& text) {
  const auto pairs = cli::parse_key_values({word});
  MUSTER_CHECK(pairs && pairs->size() == 2 && pairs->back().as_bool() == true);
  const cli::KeyValue& pair = pairs->front();
  MUSTER_CHECK(pair.key == "a" && pair.value == text && !pair.is_none() && !pair.as_bool());
}

}  // namespace

void run(std::string_view bytes) {
  Input input(bytes);
  const std::string first(input.text()), second(input.text());
  check_merge(first, second);
  if (is_utf8(first)) check_string(Json{{"a", first}, {"b", true}}.dump(), first);
  if (first.find('\'') == std::string::npos) check_string("a='" + first + "',b=True", first);
}

std::vector<std::string> seeds() {
  const std::string end(1, '\0');
  return {"pretrained=org/model,dtype=float32" + end + "dtype='bfloat16', max_length=None",
          R"({"until":["a","b"],"top_k":null,"do_sample":true})" + end + "top_k=5",
          R"(until=["a,b",'c'],x=(1,{2}))", "pretrained=it's,,b=1", "None"};
}

std::vector<std::string> words() {
  return {"=", ",", "'", "\"", "[", "]", "{", "}", "None", "True"};
}

const Registration kRegistration("key_values", {run, seeds, words});

}  // namespace muster::fuzz::key_values_target
