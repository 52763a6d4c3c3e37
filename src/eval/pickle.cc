#include "eval/pickle.h"

#include <algorithm>
#include <bit>
#include <string>

#include "base/printable.h"

namespace muster::eval {
namespace {

tl::unexpected<Error> bad_pickle(std::string why) { return fail(Code::kDataLoss, std::move(why)); }

// Of at most 8 bytes.
uint64_t unsigned_in(std::string_view bytes, bool is_big_endian = false) {
  uint64_t value = 0;
  for (size_t i = 0; i < bytes.size(); ++i) {
    const char byte = bytes[is_big_endian ? i : bytes.size() - 1 - i];
    value = value << 8 | static_cast<unsigned char>(byte);
  }
  return value;
}

double signed_in(std::string_view bytes, bool is_big_endian = false) {
  if (bytes.empty()) return 0;
  const size_t unused_bits = 64 - 8 * bytes.size();
  const auto shifted = static_cast<int64_t>(unsigned_in(bytes, is_big_endian) << unused_bits);
  return static_cast<double>(shifted >> unused_bits);
}

double float_in(std::string_view bytes, bool is_big_endian) {
  const uint64_t bits = unsigned_in(bytes, is_big_endian);
  if (bytes.size() == 8) return std::bit_cast<double>(bits);
  return std::bit_cast<float>(static_cast<uint32_t>(bits));
}

}  // namespace

// Runs the opcodes, which Python documents in its module pickletools.
class Pickle::Parser {
 public:
  explicit Parser(std::string_view bytes) : rest_(bytes) {}

  Result<Pickle> run() && {
    MUSTER_TRY(const std::string_view header, take(2));
    if (header[0] != '\x80' || header[1] < 2 || header[1] > 5) {
      return bad_pickle("it is not a pickle of protocol 2 to 5");
    }
    for (;;) {
      MUSTER_TRY(const uint64_t opcode, take_unsigned(1));
      if (opcode == '.') break;
      MUSTER_TRY_STATUS(step(opcode));
      if (std::max({pickle_.values_.size(), stack_.size(), marks_.size(), memo_.size()}) >
          kMaxPickleValues) {
        return bad_pickle("it has more than " + std::to_string(kMaxPickleValues) + " values");
      }
    }
    MUSTER_TRY(pickle_.root_, top());
    return std::move(pickle_);
  }

 private:
  using Type = Value::Type;
  using Refs = std::vector<Ref>;

  // clang-format off
  Status step(uint64_t opcode) {
    switch (opcode) {
      case 0x95: return take(8).map([](std::string_view) {});             // FRAME
      case '(':  marks_.push_back(stack_.size()); return {};              // MARK
      case '0':  return pop(1).map([](const Refs&) {});                   // POP
      case '1':  return pop_to_mark().map([](const Refs&) {});            // POP_MARK
      case 'N':  return push({});                                         // NONE
      case 0x88: return push({.type = Type::kNumber, .number = 1});       // NEWTRUE
      case 0x89: return push({.type = Type::kNumber, .number = 0});       // NEWFALSE
      case 'K':  return push_unsigned(1);                                 // BININT1
      case 'M':  return push_unsigned(2);                                 // BININT2
      case 'J':  return push_signed(take(4));                             // BININT
      case 0x8a: return push_signed(take_counted(1));                     // LONG1
      case 'G':  return push_float();                                     // BINFLOAT
      case 0x8c: return push_text(Type::kText, take_counted(1));          // SHORT_BINUNICODE
      case 'X':  return push_text(Type::kText, take_counted(4));          // BINUNICODE
      case 0x8d: return push_text(Type::kText, take_counted(8));          // BINUNICODE8
      case 'C':  return push_text(Type::kBytes, take_counted(1));         // SHORT_BINBYTES
      case 'B':  return push_text(Type::kBytes, take_counted(4));         // BINBYTES
      case 0x8e:                                                          // BINBYTES8
      case 0x96: return push_text(Type::kBytes, take_counted(8));         // BYTEARRAY8
      case ']':                                                           // EMPTY_LIST
      case ')':                                                           // EMPTY_TUPLE
      case 0x8f: return push({.type = Type::kList});                      // EMPTY_SET
      case '}':  return push({.type = Type::kDictionary});                // EMPTY_DICT
      case 0x85:                                                          // TUPLE1
      case 0x86:                                                          // TUPLE2
      case 0x87: return push_parts(Type::kList, pop(opcode - 0x84));      // TUPLE3
      case 't':                                                           // TUPLE
      case 0x91: return push_parts(Type::kList, pop_to_mark());           // FROZENSET
      case 'a':  return extend(Type::kList, pop(1));                      // APPEND
      case 'e':                                                           // APPENDS
      case 0x90: return extend(Type::kList, pop_to_mark());               // ADDITEMS
      case 's':  return extend(Type::kDictionary, pop(2));                // SETITEM
      case 'u':  return extend(Type::kDictionary, pop_to_mark());         // SETITEMS
      case 'q':  return remember(take_unsigned(1));                       // BINPUT
      case 'r':  return remember(take_unsigned(4));                       // LONG_BINPUT
      case 0x94: return remember(memo_.size());                           // MEMOIZE
      case 'h':  return recall(take_unsigned(1));                         // BINGET
      case 'j':  return recall(take_unsigned(4));                         // LONG_BINGET
      case 'c':  return push_name_from_lines();                           // GLOBAL
      case 0x93: return push_name_from_stack();                           // STACK_GLOBAL
      case 'R':                                                           // REDUCE
      case 0x81: return push_parts(Type::kCall, pop(2));                  // NEWOBJ
      case 'b':  return extend(Type::kCall, pop(1));                      // BUILD
      default:   return bad_pickle("it has the unsupported opcode " + std::to_string(opcode));
    }
  }
  // clang-format on

  Result<std::string_view> take(uint64_t size) {
    if (size > rest_.size()) return bad_pickle("it is truncated");
    const std::string_view taken = rest_.substr(0, size);
    rest_.remove_prefix(size);
    return taken;
  }
  Result<uint64_t> take_unsigned(size_t size) {
    MUSTER_TRY(const std::string_view bytes, take(size));
    return unsigned_in(bytes);
  }
  Result<std::string_view> take_counted(size_t count_size) {
    MUSTER_TRY(const uint64_t size, take_unsigned(count_size));
    return take(size);
  }
  Result<std::string_view> take_line() {
    MUSTER_TRY(const std::string_view line, take(rest_.find('\n')));
    rest_.remove_prefix(1);
    return line;
  }

  [[nodiscard]] Result<Ref> top() const {
    if (stack_.empty()) return bad_pickle("an opcode lacks its operands");
    return stack_.back();
  }
  Result<Refs> pop(size_t count) {
    const size_t floor = marks_.empty() ? 0 : marks_.back();
    if (count > stack_.size() - floor) return bad_pickle("an opcode lacks its operands");
    Refs popped(stack_.end() - static_cast<ptrdiff_t>(count), stack_.end());
    stack_.resize(stack_.size() - count);
    return popped;
  }
  Result<Refs> pop_to_mark() {
    if (marks_.empty()) return bad_pickle("an opcode lacks its mark");
    auto popped = pop(stack_.size() - marks_.back());
    marks_.pop_back();
    return popped;
  }

  Status push(Value value) {
    stack_.push_back(static_cast<Ref>(pickle_.values_.size()));
    pickle_.values_.push_back(std::move(value));
    return {};
  }
  Status push_unsigned(size_t size) {
    MUSTER_TRY(const uint64_t number, take_unsigned(size));
    return push({.type = Type::kNumber, .number = static_cast<double>(number)});
  }
  Status push_signed(const Result<std::string_view>& bytes) {
    if (!bytes) return fail(bytes.error());
    if (bytes->size() > 8) return push({});
    return push({.type = Type::kNumber, .number = signed_in(*bytes)});
  }
  Status push_float() {
    MUSTER_TRY(const std::string_view bytes, take(8));
    return push({.type = Type::kNumber, .number = float_in(bytes, true)});
  }
  Status push_text(Type type, const Result<std::string_view>& text) {
    if (!text) return fail(text.error());
    return push({.type = type, .text = *text});
  }
  Status push_parts(Type type, Result<Refs> parts) {
    if (!parts) return fail(parts.error());
    return push({.type = type, .parts = *std::move(parts)});
  }
  Status push_name_from_lines() {
    MUSTER_TRY_STATUS(take_line());
    return push_text(Type::kName, take_line());
  }
  Status push_name_from_stack() {
    MUSTER_TRY(const Refs module_and_name, pop(2));
    return push_text(Type::kName, pickle_.values_[module_and_name[1]].text);
  }

  // Entries that are added to an object of another type, such as an OrderedDict, are dropped.
  Status extend(Type type, const Result<Refs>& parts) {
    if (!parts) return fail(parts.error());
    if (type == Type::kDictionary && parts->size() % 2 != 0) {
      return bad_pickle("a dictionary has a key without a value");
    }
    MUSTER_TRY(const Ref target, top());
    Value& value = pickle_.values_[target];
    if (value.type == type) value.parts.insert(value.parts.end(), parts->begin(), parts->end());
    return {};
  }

  Status remember(const Result<uint64_t>& key) {
    if (!key) return fail(key.error());
    // Python numbers its memo consecutively.
    if (*key > memo_.size()) return bad_pickle("its memo has a gap");
    MUSTER_TRY(const Ref value, top());
    if (*key == memo_.size()) memo_.emplace_back();
    memo_[*key] = value;
    return {};
  }
  Status recall(const Result<uint64_t>& key) {
    if (!key) return fail(key.error());
    if (*key >= memo_.size()) return bad_pickle("it refers to a value that it has not stored");
    stack_.push_back(memo_[*key]);
    return {};
  }

  std::string_view rest_;
  Pickle pickle_;
  Refs stack_, memo_;
  std::vector<size_t> marks_;  // Heights of the stack, none above the current one.
};

// Recognizes the calls that NumPy writes:
//
//   scalar(dtype, bytes)
//   _reconstruct(...) with the state (version, shape, dtype, is_fortran, bytes)
//   _frombuffer(bytes, dtype, shape, "C" or "F")
//   dtype("f8", ...) with the state (version, "<", ...)
class Pickle::NumpyReader {
 public:
  explicit NumpyReader(const Pickle& pickle) : values_(pickle.values_) {}

  [[nodiscard]] Result<double> number(const Value& value) const {
    if (value.type == Type::kNumber) return value.number;
    if (!is_call(value, "scalar")) return bad_pickle("it is not a number");
    MUSTER_TRY(const auto one, decode(argument(value, 0), argument(value, 1)));
    if (one.size() != 1) return bad_pickle("it is not a number");
    return one.front();
  }

  [[nodiscard]] Result<Numbers> numbers(const Value& value) const {
    if (is_call(value, "_reconstruct")) {
      const Value& state = part(value, 2);
      return array(part(state, 1), part(state, 2), part(state, 4), part(state, 3).number != 0);
    }
    if (is_call(value, "_frombuffer")) {
      const std::string_view order = argument(value, 3).text;
      if (order != "C" && order != "F") return bad_pickle("an array has an unsupported order");
      return array(argument(value, 2), argument(value, 1), argument(value, 0), order == "F");
    }
    if (value.type != Type::kList) {
      MUSTER_TRY(const double one, number(value));
      return Numbers{{}, {one}};
    }
    Numbers list{{value.parts.size()}, {}};
    for (const Ref element : value.parts) {
      MUSTER_TRY(const double one, number(values_[element]));
      list.values.push_back(one);
    }
    return list;
  }

 private:
  using Type = Value::Type;
  static constexpr size_t kMaxAxes = 8;

  // None if it is absent.
  [[nodiscard]] const Value& part(const Value& value, size_t index) const {
    return index < value.parts.size() ? values_[value.parts[index]] : none_;
  }
  [[nodiscard]] const Value& argument(const Value& call, size_t index) const {
    return part(part(call, 1), index);
  }
  [[nodiscard]] bool is_call(const Value& value, std::string_view name) const {
    return value.type == Type::kCall && part(value, 0).type == Type::kName &&
           part(value, 0).text == name;
  }

  // Protocol 2 writes bytes as encode(text, "latin1"), and no bytes as bytes().
  [[nodiscard]] Result<std::string> bytes_of(const Value& value) const {
    if (value.type == Type::kBytes) return std::string(value.text);
    if (is_call(value, "bytes") && part(value, 1).parts.empty()) return std::string();
    const std::string_view text = argument(value, 0).text;
    if (!is_call(value, "encode") || !is_utf8(text)) return bad_pickle("an array has no data");
    std::string bytes;
    for (size_t at = 0; at < text.size(); ++at) {
      const auto lead = static_cast<unsigned char>(text[at]);
      if (lead > 0xc3) return bad_pickle("an array's data is not Latin-1");
      bytes += static_cast<char>(lead < 0x80 ? lead : (lead & 3) << 6 | (text[++at] & 0x3f));
    }
    return bytes;
  }

  [[nodiscard]] Result<std::vector<double>> decode(const Value& dtype, const Value& data) const {
    const std::string_view code = is_call(dtype, "dtype") ? argument(dtype, 0).text : "";
    if (code != "f4" && code != "f8" && code != "i4" && code != "i8") {
      return bad_pickle("an array has the unsupported type '" + printable(code, 20) + "'");
    }
    const bool is_big_endian = part(part(dtype, 2), 1).text == ">";
    const size_t width = code[1] == '4' ? 4 : 8;
    MUSTER_TRY(const std::string bytes, bytes_of(data));
    if (bytes.size() % width != 0) return bad_pickle("an array ends within a number");
    std::vector<double> values;
    values.reserve(bytes.size() / width);
    for (size_t at = 0; at < bytes.size(); at += width) {
      const std::string_view one = std::string_view(bytes).substr(at, width);
      values.push_back(code[0] == 'f' ? float_in(one, is_big_endian)
                                      : signed_in(one, is_big_endian));
    }
    return values;
  }

  [[nodiscard]] Result<Numbers> array(const Value& shape, const Value& dtype, const Value& data,
                                      bool is_fortran) const {
    Numbers out;
    MUSTER_TRY(out.values, decode(dtype, data));
    if (shape.parts.size() > kMaxAxes) return bad_pickle("an array has more than 8 axes");
    double count = 1;
    for (const Ref axis : shape.parts) {
      const double size = values_[axis].number;
      if (!(size >= 0 && size <= kMaxPickleBytes)) return bad_pickle("an array has a bad shape");
      out.shape.push_back(static_cast<size_t>(size));
      count *= static_cast<double>(out.shape.back());
    }
    if (count != static_cast<double>(out.values.size())) {
      return bad_pickle("an array's data does not fit its shape");
    }
    if (is_fortran) out.values = in_row_order(out);
    return out;
  }

  // In a Fortran array the first axis varies fastest.
  static std::vector<double> in_row_order(const Numbers& fortran) {
    std::vector<double> values(fortran.values.size());
    for (size_t from = 0; from < values.size(); ++from) {
      size_t to = 0, rest = from;
      for (const size_t size : fortran.shape) {
        to = to * size + rest % size;
        rest /= size;
      }
      values[to] = fortran.values[from];
    }
    return values;
  }

  const std::vector<Value>& values_;
  Value none_;
};

Result<Pickle> Pickle::parse(std::string_view bytes) {
  if (bytes.size() > kMaxPickleBytes) {
    return bad_pickle("it has " + std::to_string(bytes.size()) + " bytes; the limit is " +
                      std::to_string(kMaxPickleBytes));
  }
  return Parser(bytes).run();
}

Result<std::vector<std::pair<std::string_view, Pickle::Ref>>> Pickle::entries(
    Ref dictionary) const {
  const Value& value = values_.at(dictionary);
  if (value.type != Value::Type::kDictionary) return bad_pickle("a dictionary was expected");
  std::vector<std::pair<std::string_view, Ref>> found;
  for (size_t i = 0; i < value.parts.size(); i += 2) {
    const Value& key = values_[value.parts[i]];
    if (key.type != Value::Type::kText) return bad_pickle("a key is not a string");
    found.emplace_back(key.text, value.parts[i + 1]);
  }
  return found;
}

Result<Pickle::Ref> Pickle::find(const std::vector<std::string_view>& keys) const {
  Ref at = root_;
  for (const std::string_view key : keys) {
    MUSTER_TRY(const auto all, entries(at));
    const auto found =
        std::find_if(all.rbegin(), all.rend(), [&](const auto& one) { return one.first == key; });
    if (found == all.rend()) return bad_pickle("it has no entry '" + printable(key, 64) + "'");
    at = found->second;
  }
  return at;
}

Result<Pickle::Numbers> Pickle::numbers(Ref value) const {
  return NumpyReader(*this).numbers(values_.at(value));
}

}  // namespace muster::eval
