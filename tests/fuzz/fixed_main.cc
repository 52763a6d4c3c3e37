// A target without libFuzzer: its seeds, and a fixed number of mutations of them.
//   fuzz --target=NAME --runs N [--seed N]    the same inputs each time
//   fuzz --target=NAME PATH...                these inputs: files, or folders of them
// An input that ends the process is left beside the program as fuzz.NAME.finding, to be run alone.
#include <fcntl.h>
#include <sanitizer/common_interface_defs.h>
#include <unistd.h>

#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iterator>

#include "mutations.h"
#include "target.h"

namespace {

const muster::fuzz::Target* target = nullptr;
std::string finding;       // Where the input goes that ends the process.
std::string_view in_hand;  // The input that is being run.

void keep_input() {
  const int file = ::open(finding.c_str(), O_WRONLY | O_CREAT | O_TRUNC, 0666);
  const bool kept = file >= 0 && ::write(file, in_hand.data(), in_hand.size()) >= 0;
  if (kept) std::fprintf(stderr, "the input is in %s\n", finding.c_str());
}

void on_abort(int) {  // Of a MUSTER_CHECK, or of an exception that nobody caught.
  keep_input();
  std::signal(SIGABRT, SIG_DFL);
  std::abort();
}

void run(std::string_view input) {
  in_hand = input;
  target->run(input);
}

int run_files(int count, char** names) {
  std::vector<std::filesystem::path> paths;
  for (int i = 0; i < count; ++i) {
    if (std::filesystem::is_directory(names[i])) {
      paths.insert(paths.end(), std::filesystem::directory_iterator(names[i]), {});
    } else {
      paths.emplace_back(names[i]);
    }
  }
  if (paths.empty()) return std::fprintf(stderr, "no input: name files, or say --runs N\n"), 2;
  for (const std::filesystem::path& path : paths) {
    std::ifstream file(path, std::ios::binary);
    if (!file) return std::fprintf(stderr, "%s: no such file\n", path.c_str()), 2;
    const std::string input{std::istreambuf_iterator<char>(file), {}};
    run(input);
  }
  std::printf("%zu inputs: nothing found\n", paths.size());
  return 0;
}

int run_mutations(uint64_t runs, uint64_t seed) {
  const auto seeds = target->seeds();
  muster::fuzz::Mutations mutations(seeds, target->words(), muster::Rng(seed));
  for (const std::string& input : seeds) run(input);
  for (uint64_t i = 0; i < runs; ++i) run(mutations.next());
  std::printf("%zu seeds, %llu mutations: nothing found\n", seeds.size(),
              static_cast<unsigned long long>(runs));
  return 0;
}

}  // namespace

int main(int argc, char** argv) {
  const std::string flag = argc > 1 ? argv[1] : "";
  target = &muster::fuzz::select_target(flag);
  finding = std::string(argv[0]) + "." + flag.substr(flag.find('=') + 1) + ".finding";
  std::signal(SIGABRT, on_abort);
  __sanitizer_set_death_callback(keep_input);
  const bool fixed = (argc == 4 || argc == 6) && std::string_view(argv[2]) == "--runs";
  if (!fixed) return run_files(argc - 2, argv + 2);
  return run_mutations(std::strtoull(argv[3], nullptr, 10),
                       argc == 6 ? std::strtoull(argv[5], nullptr, 10) : 1);
}
