#include "cli/local/run_setup.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <set>

namespace muster::cli {
namespace {

TEST(RunSetup, ChangesWithTheDeviceAndTheModelOfTheCards) {
  for (const char* engine : {"MUSTER_TRANSFORMERS_ENGINE", "MUSTER_VLLM_ENGINE"})
    ::setenv(engine, "", 1);
  std::string name = (std::filesystem::temp_directory_path() / "muster-setup-XXXXXX").string();
  ASSERT_NE(::mkdtemp(name.data()), nullptr);
  const Path root = name, card = root / "proc/driver/nvidia/gpus/0000:01:00.0";
  const std::string on_cpu = local_setup({"cpu", {}}, root);
  EXPECT_EQ(local_setup({"auto", {}}, root), on_cpu);

  std::filesystem::create_directories(root / "dev/nvidiactl");
  std::filesystem::create_directories(card);
  std::set<std::string> setups = {on_cpu, slurm_setup("cpu", {}), slurm_setup("cpu", {"-p", "a"})};
  for (const char* text : {"Model: Tesla T4\nIRQ: 7\n", "Model: H100\nIRQ: 7\n"}) {
    EXPECT_TRUE(write_file_atomically(card / "information", text));
    EXPECT_EQ(local_setup({"cpu", {}}, root), on_cpu);
    setups.insert(local_setup({"auto", {}}, root));
    for (const char* id : {"0", "1"})
      setups.insert(local_setup({"cuda", {{"CUDA_VISIBLE_DEVICES", id}}}, root));
  }
  EXPECT_TRUE(write_file_atomically(card / "information", "Model: H100\nIRQ: 8\n"));
  setups.insert(local_setup({"auto", {}}, root));
  EXPECT_EQ(setups.size(), 9u);
  std::filesystem::remove_all(root);
}

TEST(RunSetup, ChangesWithTheDataAndNotWithTheSpellingOfItsPath) {
  for (const char* engine : {"MUSTER_TRANSFORMERS_ENGINE", "MUSTER_VLLM_ENGINE"})
    ::setenv(engine, "", 1);
  std::string name = (std::filesystem::temp_directory_path() / "muster-setup-XXXXXX").string();
  ASSERT_NE(::mkdtemp(name.data()), nullptr);
  const Path root = name, rows = root / "org/set/test.jsonl";
  std::filesystem::create_directories(rows.parent_path());
  std::filesystem::create_directory_symlink(root, root / "loop");
  const auto setup_with = [&](const char* variable, const Path& path) {
    ::setenv(variable, path.c_str(), 1);
    std::string setup = local_setup({"cpu", {}}, root);
    ::unsetenv(variable);
    return setup;
  };
  std::set<std::string> setups;
  for (const char* text : {"one", "another"}) {
    EXPECT_TRUE(write_file_atomically(rows, text));
    setups.insert({setup_with("MUSTER_DATA_DIR", root), setup_with("MUSTER_IRT_FILE", rows)});
  }
  EXPECT_EQ(setups.size(), 4u);
  EXPECT_TRUE(write_file_atomically(root / ".cache", "hidden"));
  EXPECT_TRUE(setups.contains(setup_with("MUSTER_DATA_DIR", root / "loop")));
  std::filesystem::remove_all(root);
}

}  // namespace
}  // namespace muster::cli
