// A target under libFuzzer, which brings main(). Besides libFuzzer's own flags:
//   fuzz --target=NAME --seeds DIR    writes the seeds into DIR, and the words to DIR.dict
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <fstream>

#include "base/digest.h"
#include "json_changes.h"
#include "message_changes.h"
#include "target.h"

namespace {

const muster::fuzz::Target* target = nullptr;

std::string quoted(const std::string& word) {
  std::string out = "\"";
  for (const unsigned char c : word) {
    char text[8];
    std::snprintf(text, sizeof text, "\\x%02X", c);
    out += text;
  }
  return out + "\"\n";
}

void write_seeds(const std::filesystem::path& folder) {
  std::filesystem::create_directories(folder);
  for (const std::string& seed : target->seeds()) {
    const std::string name = muster::sha256(seed).hex().substr(0, 40);
    std::ofstream(folder / name, std::ios::binary) << seed;
  }
  std::ofstream words(folder.string() + ".dict");
  for (const std::string& word : target->words()) words << quoted(word);
}

}  // namespace

extern "C" int LLVMFuzzerInitialize(int* argc, char*** argv) {
  target = &muster::fuzz::select_target(*argc > 1 ? (*argv)[1] : "");
  if (*argc == 4 && std::string_view((*argv)[2]) == "--seeds") {
    write_seeds((*argv)[3]);
    std::exit(0);
  }
  return 0;
}

extern "C" size_t LLVMFuzzerMutate(uint8_t* data, size_t size, size_t most);

// Every other change keeps the input's format, where it has one that is known here.
extern "C" size_t LLVMFuzzerCustomMutator(uint8_t* data, size_t size, size_t most, unsigned seed) {
  static const muster::fuzz::JsonChanges json(target->seeds(), target->words());
  muster::Rng rng(seed);
  std::string input(reinterpret_cast<const char*>(data), size);
  const bool changed =
      rng.below(2) == 0 && (muster::fuzz::change_message(input, rng) || json.change(input, rng));
  if (!changed || input.empty() || input.size() > most) return LLVMFuzzerMutate(data, size, most);
  return input.copy(reinterpret_cast<char*>(data), most);
}

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  target->run({reinterpret_cast<const char*>(data), size});
  return 0;
}
