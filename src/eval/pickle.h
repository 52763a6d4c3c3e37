#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <utility>
#include <vector>

#include "base/result.h"

namespace muster::eval {

constexpr size_t kMaxPickleBytes = 16u << 20;
constexpr size_t kMaxPickleValues = 2'000'000;

// The data in a Python pickle of protocol 2 to 5. Nothing is imported or called: a call in the file
// becomes an inert value, and numbers() recognizes the calls that describe NumPy arrays and
// scalars. All errors are kDataLoss.
class Pickle {
 public:
  using Ref = uint32_t;  // Names a value of this pickle.

  // The result refers to `bytes`, which must outlive it. Time and memory are linear in their size.
  static Result<Pickle> parse(std::string_view bytes);

  [[nodiscard]] Ref root() const { return root_; }

  // The entries of a dictionary whose keys are strings, in the file's order.
  [[nodiscard]] Result<std::vector<std::pair<std::string_view, Ref>>> entries(Ref dictionary) const;
  // The value that these keys lead to from the root, through nested dictionaries.
  [[nodiscard]] Result<Ref> find(const std::vector<std::string_view>& keys) const;

  struct Numbers {
    std::vector<size_t> shape;   // Empty for a single number.
    std::vector<double> values;  // The last axis varies fastest.
  };
  // A number, a list or tuple of numbers, or a NumPy array of 32-bit or 64-bit floats or integers.
  [[nodiscard]] Result<Numbers> numbers(Ref value) const;

 private:
  class Parser;
  class NumpyReader;

  struct Value {
    enum class Type : uint8_t { kOther, kNumber, kText, kBytes, kList, kDictionary, kName, kCall };
    Type type = Type::kOther;
    double number = 0;
    std::string_view text;  // Of kText and kBytes; of kName without the module.
    // kList: the elements. kDictionary: keys and values in turn. kCall: the callable, its
    // arguments, and the state if one was set.
    std::vector<Ref> parts;
  };

  Pickle() = default;
  std::vector<Value> values_;
  Ref root_ = 0;
};

}  // namespace muster::eval
