#include "eval/statistics/chrf.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <vector>

namespace muster::eval {
namespace {

constexpr size_t kMaxOrder = 6;

// The characters from one position on. Those beyond the end of the text are 0.
using Gram = std::array<uint32_t, kMaxOrder>;

// As Python's str.isspace().
bool is_python_space(uint32_t code) {
  return (code >= 0x09 && code <= 0x0D) || (code >= 0x1C && code <= 0x20) || code == 0x85 ||
         code == 0xA0 || code == 0x1680 || (code >= 0x2000 && code <= 0x200A) || code == 0x2028 ||
         code == 0x2029 || code == 0x202F || code == 0x205F || code == 0x3000;
}

// Sorted, so that the n-grams of every order are sorted too.
std::vector<Gram> sorted_grams(std::string_view text) {
  std::vector<uint32_t> codes;
  for (size_t at = 0; at < text.size();) {
    const auto lead = static_cast<unsigned char>(text[at++]);
    int rest = lead >= 0xF0 ? 3 : lead >= 0xE0 ? 2 : lead >= 0xC0 ? 1 : 0;
    uint32_t code = rest == 0 ? lead : lead & (0x3FU >> rest);
    for (; rest > 0 && at < text.size(); --rest)
      code = code << 6U | (static_cast<unsigned char>(text[at++]) & 0x3FU);
    if (!is_python_space(code)) codes.push_back(code + 1);
  }
  std::vector<Gram> grams(codes.size());
  for (size_t i = 0; i < codes.size(); ++i)
    std::copy_n(&codes[i], std::min(kMaxOrder, codes.size() - i), grams[i].begin());
  std::ranges::sort(grams);
  return grams;
}

size_t count_matches(const std::vector<Gram>& a, const std::vector<Gram>& b, size_t order) {
  size_t matches = 0;
  for (size_t i = 0, j = 0; i < a.size() && j < b.size();) {
    size_t same = 0;
    while (same < order && a[i][same] == b[j][same]) ++same;
    if (same < order) {
      ++(a[i][same] < b[j][same] ? i : j);
      continue;
    }
    if (a[i][order - 1] != 0) ++matches;
    ++i;
    ++j;
  }
  return matches;
}

}  // namespace

double chrf(std::string_view text, std::span<const std::string> references) {
  constexpr double kBetaSquared = 4;
  const std::vector<Gram> own = sorted_grams(text);
  double best = 0;
  for (const std::string& reference : references) {
    const std::vector<Gram> other = sorted_grams(reference);
    const size_t orders = std::min({kMaxOrder, own.size(), other.size()});
    double precision = 0, recall = 0;
    for (size_t order = 1; order <= orders; ++order) {
      const auto matches = static_cast<double>(count_matches(own, other, order));
      precision += matches / static_cast<double>(own.size() - order + 1);
      recall += matches / static_cast<double>(other.size() - order + 1);
    }
    if (precision == 0) continue;
    precision /= static_cast<double>(orders);
    recall /= static_cast<double>(orders);
    best = std::max(best,
                    (1 + kBetaSquared) * precision * recall / (kBetaSquared * precision + recall));
  }
  return best;
}

}  // namespace muster::eval
