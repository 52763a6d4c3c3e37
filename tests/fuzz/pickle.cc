// A Python pickle (eval/pickle.h), also read as tinyBenchmarks' parameters (eval/irt.h). Every
// refusal is kDataLoss. An array has as many values as its shape says, and parameters that are
// accepted give a finite estimate.
#include "eval/pickle.h"

#include <cmath>

#include "base/check.h"
#include "eval/irt.h"
#include "target.h"

namespace muster::fuzz::pickle_target {
namespace {

using namespace std::string_literals;

void check_numbers(const eval::Pickle& pickle, eval::Pickle::Ref value) {
  const auto numbers = pickle.numbers(value);
  MUSTER_CHECK(numbers || numbers.error().code == Code::kDataLoss);
  if (!numbers) return;
  size_t count = 1;
  for (const size_t size : numbers->shape) count *= size;
  MUSTER_CHECK(count == numbers->values.size());
}

std::string small(size_t number) { return {'K', static_cast<char>(number)}; }
std::string text(const std::string& value) {
  return "\x8c"s + static_cast<char>(value.size()) + value;
}
std::string call(const std::string& name, const std::string& arguments) {
  return "cnumpy\n" + name + "\n(" + arguments + "tR";
}
std::string dtype(const std::string& code) {
  return call("dtype", text(code)) + "(" + small(3) + text("<") + "tb";
}
std::string entry(const std::string& key, const std::string& value) {
  return "}" + text(key) + value + "s";
}
std::string range(size_t end) {
  std::string list = "](";
  for (size_t i = 0; i < end; ++i) list += small(i);
  return list + "e";
}

// One dimension and 101 items.
std::string irt_file() {
  const std::string data = "B\x94\x01\0\0"s + std::string(404, '?');
  const std::string shape = small(1) + small(1) + small(101) + "\x87";
  const std::string array = call("_frombuffer", data + dtype("f4") + shape + text("C"));
  return entry("mmlu", "}(" + text("irt_parameters") + entry("A", array + "\x94") + text("B") +
                           "h\0s"s + text("scenarios_position") + entry("mmlu", range(101)) +
                           text("subscenarios_position") + entry("mmlu", entry("all", range(101))) +
                           text("seen_examples") + range(100) + text("examples_weights") +
                           entry("mmlu", range(100)) + text("optimal_lambdas") +
                           entry("mmlu", small(0)) + "u");
}

}  // namespace

void run(std::string_view input) {
  const auto pickle = eval::Pickle::parse(input);
  MUSTER_CHECK(pickle || pickle.error().code == Code::kDataLoss);
  if (!pickle) return;
  check_numbers(*pickle, pickle->root());
  const auto parameters = eval::read_irt_parameters(input, "mmlu");
  MUSTER_CHECK(parameters || parameters.error().code == Code::kDataLoss);
  if (!parameters) return;
  std::vector<double> values(eval::kIrtAnchors);
  for (size_t i = 0; i < values.size(); i += 3) values[i] = 1;
  MUSTER_CHECK(std::isfinite(eval::gp_irt(**parameters, values)));
}

std::vector<std::string> seeds() {
  const std::string latin1 =
      call("encode", text("abcdefghijklmn\xc3\xa9\xc2\x80") + text("latin1"));
  const std::string state = small(1) + small(2) + small(2) + "\x86" + dtype("i4") + "\x88" + latin1;
  std::vector<std::string> all;
  for (const std::string& value :
       {irt_file(), call("_reconstruct", "") + "(" + state + "tb",
        call("scalar", dtype("f8") + "C\x08"s + "12345678"), "]q\0(h\0G12345678\x8a\x02xye"s}) {
    all.push_back(std::string("\x80\x04").append(value).append("."));
  }
  MUSTER_CHECK(eval::read_irt_parameters(all.front(), "mmlu").has_value());
  return all;
}

std::vector<std::string> words() {
  return {"(",       "t",       "R",         "b",
          "e",       "u",       "0",         "1",
          "\x93",    "\x94",    "h\0"s,      "J\xff\xff\xff\xff",
          text("F"), text(">"), dtype("i8"), call("bytes", "")};
}

const Registration kRegistration("pickle", {run, seeds, words});

}  // namespace muster::fuzz::pickle_target
