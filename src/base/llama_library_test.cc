#include "base/llama_library.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include "base/file.h"

namespace muster {
namespace {

using ::testing::HasSubstr;

class LlamaPackage : public ::testing::Test {
 protected:
  void TearDown() override { std::filesystem::remove_all(root_); }

  // Returns the folder of the libraries.
  Path install(const std::string& packages, const std::string& version) {
    Path folder = root_ / packages / "llama_cpp/lib";
    std::filesystem::create_directories(folder);
    std::filesystem::create_directory(root_ / packages /
                                      ("llama_cpp_python-" + version + ".dist-info"));
    EXPECT_TRUE(write_file_atomically(folder / "libllama.so", ""));
    return folder;
  }

  LlamaLibrarySearch search() const {
    return find_llama_package({root_ / "a/bin", root_ / "b/bin/"});
  }

  const Path root_ = Path(::testing::TempDir()) / ("muster_llama_" + std::to_string(::getpid()));
  const std::string pinned_{kLlamaRequirement.substr(kLlamaRequirement.rfind('=') + 1)};
};

TEST_F(LlamaPackage, SkipsOtherVersions) {
  EXPECT_EQ(search().problem, "");
  install("a/lib/python3.11/site-packages", pinned_ + "1");
  EXPECT_TRUE(search().folder.empty());
  EXPECT_THAT(search().problem, HasSubstr("llama-cpp-python " + pinned_ + "1 in "));
  const Path usable = install("b/lib64/python3.13t/site-packages", pinned_ + "+cu124");
  EXPECT_EQ(search().folder, usable);
  EXPECT_EQ(search().problem, "");
}

TEST_F(LlamaPackage, RefusesDamagedInstallations) {
  std::filesystem::remove_all(install("a/lib/python3/dist-packages", pinned_));
  EXPECT_THAT(search().problem, HasSubstr("--force-reinstall"));
  install("a/lib/python3/dist-packages", "9.0");
  EXPECT_TRUE(search().folder.empty());
  EXPECT_THAT(search().problem, HasSubstr(pinned_ + " and 9.0"));
}

}  // namespace
}  // namespace muster
