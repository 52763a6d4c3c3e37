#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdlib>
#include <fstream>

#include "io/hub/local_models.h"
#include "io/weights/shared_models.h"
#include "io/weights/weight_store.h"
#include "wire/model/shared_weights_for_test.h"

namespace muster::io {
namespace {

namespace fs = std::filesystem;
using namespace std::chrono_literals;
using testing::HasSubstr;
using Progress = WeightStore::Progress;

class FolderTest : public testing::Test {
 protected:
  ~FolderTest() override { fs::remove_all(top_); }
  static Path make_folder() {
    std::string name = testing::TempDir() + "weights-XXXXXX";
    return mkdtemp(name.data());
  }
  const Path top_ = make_folder(), folder_ = top_ / "shared";
};

// ---- The server's store, with a quota of 100 bytes.

class WeightStoreTest : public FolderTest {
 protected:
  WeightStoreTest() { restart(); }
  void restart(uint64_t spare_disk_bytes = 0) {
    store_ = std::make_unique<WeightStore>(folder_, WeightStore::Limits{100, spare_disk_bytes});
  }
  static pb::SharedFile file_of(const std::string& content) {
    return wire::shared_file_for_test("model/vocab.txt", content);
  }
  static pb::SharedWeights list_of(const std::string& content) {
    pb::SharedWeights shared;
    *shared.add_files() = file_of(content);
    return shared;
  }
  static std::string key_of(const std::string& content) {
    return wire::shared_file_key("ada", file_of(content));
  }
  Result<Progress> reserve(const std::string& content, const WeightStore::Keys& needed = {}) {
    now_ += 1s;
    MUSTER_TRY(const auto all, store_->reserve("ada", list_of(content), {needed, now_}, now_));
    return all.at(0);
  }
  Result<Progress> write(const std::string& content, uint64_t offset, const std::string& data) {
    return store_->write("ada", file_of(content), offset, data, now_);
  }
  void upload_and_submit(const std::string& content) {
    ASSERT_TRUE(reserve(content));
    ASSERT_EQ(write(content, 0, content), (Progress{content.size(), true}));
    ASSERT_TRUE(store_->hold("ada", list_of(content), now_));
    store_->release("ada", list_of(content), now_);
  }
  bool has(const std::string& content) { return store_->read(key_of(content), 0) == content; }

  std::unique_ptr<WeightStore> store_;
  WeightStore::Time now_ = WeightStore::Clock::now();
  const std::string a_ = std::string(40, 'a'), b_ = std::string(40, 'b'), c_ = std::string(40, 'c');
};

TEST_F(WeightStoreTest, DiscardsFilesUnlessASubmissionHoldsThem) {
  upload_and_submit(a_);
  upload_and_submit(b_);
  ASSERT_TRUE(store_->hold("ada", list_of(b_), now_));
  store_->discard({key_of(a_), key_of(b_), key_of(c_)}, now_ + 1s);
  EXPECT_FALSE(fs::exists(folder_ / key_of(a_)));
  EXPECT_TRUE(has(b_));
  upload_and_submit(a_);
  EXPECT_TRUE(has(a_));
}

TEST_F(WeightStoreTest, ResumesAnUploadAfterARestart) {
  EXPECT_EQ(reserve("abcdef"), (Progress{0, false}));
  EXPECT_EQ(write("abcdef", 0, "abc"), (Progress{3, false}));
  EXPECT_EQ(write("abcdef", 0, "abc"), (Progress{3, false})) << "a repeated chunk is ignored";
  EXPECT_FALSE(store_->read(key_of("abcdef"), 0));
  EXPECT_FALSE(store_->hold("ada", list_of("abcdef"), now_));
  restart();
  EXPECT_EQ(write("abcdef", 3, "def").error().code, Code::kTryLater);
  EXPECT_EQ(reserve("abcdef"), (Progress{3, false}));
  EXPECT_EQ(write("abcdef", 3, "def"), (Progress{6, true}));
  restart();
  EXPECT_EQ(store_->read(key_of("abcdef"), 2), "cdef");
  EXPECT_EQ(store_->read(key_of("abcdef"), UINT64_MAX), "");
  EXPECT_EQ(reserve("abcdef"), (Progress{6, true}));
  EXPECT_EQ(fs::status(folder_).permissions(), fs::perms::owner_all);
}

TEST_F(WeightStoreTest, PutsChunksThatOvertookOthersInOrder) {
  ASSERT_TRUE(reserve("abcdef"));
  EXPECT_EQ(write("abcdef", 4, "ef"), (Progress{0, false}));
  for (int i = 0; i < 2; ++i) EXPECT_EQ(write("abcdef", 2, "cd"), (Progress{0, false}));
  EXPECT_EQ(write("abcdef", 0, "ab"), (Progress{6, true}));
}

TEST_F(WeightStoreTest, ASoftQuotaLimitsOnlyTheFilesThatNoJobNeeds) {
  store_ = std::make_unique<WeightStore>(folder_, WeightStore::Limits{100, 0, true});
  const std::string large(280, 'x');
  upload_and_submit(large);
  EXPECT_TRUE(reserve(a_, {key_of(large)}));
  EXPECT_TRUE(has(large));
  EXPECT_TRUE(reserve(b_));
  EXPECT_FALSE(has(large));
  pb::SharedWeights huge = list_of(c_);
  huge.mutable_files(0)->set_bytes(uint64_t{1} << 60);
  EXPECT_THAT(store_->reserve("ada", huge, {{}, now_}, now_).error().message,
              HasSubstr("disk has room for"));
}

TEST_F(WeightStoreTest, KeepsAnEmptyFile) {
  upload_and_submit("");
  EXPECT_TRUE(has(""));
}

TEST_F(WeightStoreTest, KeepsNothingWithAnotherDigestSizeOrFormat) {
  ASSERT_TRUE(reserve("abc"));
  EXPECT_EQ(write("abc", 0, "abd").error().code, Code::kDataLoss);
  EXPECT_EQ(write("abc", 0, "abcd").error().code, Code::kInvalidArgument);
  ASSERT_TRUE(reserve("PK\x03\x04"));
  EXPECT_EQ(write("PK\x03\x04", 0, "PK\x03\x04").error().code, Code::kUnsupported);
  EXPECT_TRUE(fs::is_empty(folder_));
  EXPECT_EQ(write("abc", 0, "abc"), (Progress{3, true}));
}

TEST_F(WeightStoreTest, AnotherUserGainsNothingFromADigest) {
  upload_and_submit(a_);
  EXPECT_EQ(store_->hold("bob", list_of(a_), now_).error().code, Code::kNotFound);
  EXPECT_EQ(store_->reserve("bob", list_of(a_), {{}, now_}, now_)->at(0), (Progress{0, false}));
  EXPECT_FALSE(store_->read(wire::shared_file_key("bob", file_of(a_)), 0));
}

TEST_F(WeightStoreTest, EvictsTheLeastRecentlyUsedFileThatNoJobNeeds) {
  upload_and_submit(a_);
  upload_and_submit(b_);
  EXPECT_EQ(reserve(std::string(101, 'x')).error().code, Code::kUnsupported);
  EXPECT_EQ(reserve(c_, {key_of(a_), key_of(b_)}).error().code, Code::kTryLater);
  EXPECT_EQ(reserve(std::string(61, 'x'), {key_of(a_)}).error().code, Code::kTryLater);
  EXPECT_TRUE(has(a_) && has(b_)) << "a refused upload evicts nothing";
  ASSERT_TRUE(reserve(a_));
  store_->release("ada", list_of(a_), now_);
  upload_and_submit(c_);
  EXPECT_TRUE(has(a_) && has(c_));
  EXPECT_FALSE(fs::exists(folder_ / key_of(b_)));
}

TEST_F(WeightStoreTest, SparesAJobThatBeganAfterTheNeededFilesWereListed) {
  const auto listed_at = now_;
  upload_and_submit(a_);
  const auto large = list_of(std::string(70, 'x'));
  EXPECT_FALSE(store_->reserve("ada", large, {{}, listed_at}, now_ + 1s));
  EXPECT_TRUE(store_->reserve("ada", large, {{}, now_ + 1s}, now_ + 1s));
}

TEST_F(WeightStoreTest, AnAbandonedUploadLosesItsSpaceAndThenItsBytes) {
  const std::string large(70, 'x');
  ASSERT_TRUE(reserve(large));
  ASSERT_TRUE(write(large, 0, "xx"));
  EXPECT_EQ(reserve(a_).error().code, Code::kTryLater);
  now_ += WeightStore::kReservation;
  upload_and_submit(a_);
  EXPECT_EQ(write(large, 2, "xx").error().code, Code::kTryLater);
  EXPECT_TRUE(fs::exists(folder_ / (key_of(large) + ".part")));
  store_->sweep(now_ + WeightStore::kKeepPartial);
  EXPECT_FALSE(fs::exists(folder_ / (key_of(large) + ".part")));
  EXPECT_TRUE(has(a_));
}

TEST_F(WeightStoreTest, LeavesSpareSpaceOnTheDisk) {
  restart(uint64_t{1} << 60);
  EXPECT_THAT(reserve(a_).error().message, HasSubstr("disk has room for 0 bytes"));
}

TEST_F(WeightStoreTest, ADiskThatFillsDuringAnUploadMeansTryLater) {
  ASSERT_TRUE(reserve(a_));
  fs::create_symlink("/dev/full", folder_ / (key_of(a_) + ".part"));
  const auto refused = write(a_, 0, a_);
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, Code::kTryLater);
  EXPECT_THAT(refused.error().message, HasSubstr("No space left"));
  EXPECT_EQ(refused.error().message.find('/'), std::string::npos);
  upload_and_submit(a_);
}

TEST_F(WeightStoreTest, ReplacesASuspectFileOnlyIfItIsDamaged) {
  upload_and_submit("abc");
  store_->suspect(key_of("abc"));
  EXPECT_EQ(reserve("abc"), (Progress{3, false}));
  EXPECT_EQ(write("abc", 3, ""), (Progress{3, true}));
  for (const char* damaged : {"abd", "a", "abcd"}) {
    std::ofstream(folder_ / key_of("abc")) << damaged;
    store_->suspect(key_of("abc"));
    EXPECT_EQ(write("abc", 3, "").error().code, Code::kDataLoss) << damaged;
    EXPECT_EQ(write("abc", 0, "abc"), (Progress{3, true}));
  }
  EXPECT_TRUE(has("abc"));
}

// ---- A worker's downloads.

class FakeChunks final : public ChunkSource {
 public:
  Result<std::string> read(const pb::SharedFile& file, uint64_t offset, const Fetch&) override {
    if (failures > 0 && bytes_sent >= fail_from_bytes) {
      --failures;
      return fail(failure, "no");
    }
    std::string data = files.at(file.name()).substr(offset, 4);
    bytes_sent += data.size();
    return data;
  }
  void report_damage(const pb::SharedFile& file, const Fetch&) override { damaged = file.name(); }
  void close() override {}

  std::map<std::string, std::string> files = {
      {"model/config.json", "{}"},
      {"model/model.safetensors", wire::safetensors_for_test("weights")},
      {"model/tokenizer.json", "{ }"}};
  static constexpr size_t kAllBytes = 22;
  size_t bytes_sent = 0, fail_from_bytes = 0, failures = 0;
  Code failure = Code::kUnavailable;
  std::string damaged;
};

class SharedModelsTest : public FolderTest {
 protected:
  FakeChunks server_;
  LocalModels local_{""};
  SharedModels models_{local_, server_, folder_, {0ms, 0ms}};
  pb::ModelPin pin_ = wire::shared_pin_for_test(server_.files);
  const Fetch fetch_{[](const std::string&) {}, [] { return false; }};
};

TEST_F(SharedModelsTest, DownloadsPrivatelyAndDeletesOnRelease) {
  const Path place = models_.obtain(pin_, fetch_).value();
  EXPECT_EQ(read_file(place / "tokenizer.json", 100), "{ }");
  EXPECT_EQ(fs::status(folder_).permissions(), fs::perms::owner_all);
  EXPECT_TRUE(models_.still_has(place, pin_));
  models_.release(pin_);
  EXPECT_FALSE(fs::exists(folder_));
}

TEST_F(SharedModelsTest, KeepsEachModelUntilItIsReleasedOrItsSpaceIsNeeded) {
  const Path first = models_.obtain(pin_, fetch_).value();
  server_.files["model/model.safetensors"].back() = '!';
  const pb::ModelPin other = wire::shared_pin_for_test(server_.files);
  const Path second = models_.obtain(other, fetch_).value();
  EXPECT_EQ(models_.obtain(pin_, fetch_), first);
  EXPECT_EQ(server_.bytes_sent, 2 * FakeChunks::kAllBytes);
  models_.release(other);
  EXPECT_FALSE(fs::exists(second));
  EXPECT_EQ(models_.trim_shared(pin_, 0), 0u);
  EXPECT_EQ(models_.trim_shared(other, FakeChunks::kAllBytes), FakeChunks::kAllBytes);
  EXPECT_TRUE(fs::exists(first));
  EXPECT_EQ(models_.trim_shared(other, FakeChunks::kAllBytes - 1), 0u);
  EXPECT_FALSE(fs::exists(first));
}

TEST_F(SharedModelsTest, DeletesLeftoversAtTheStart) {
  ASSERT_TRUE(models_.obtain(pin_, fetch_));
  const SharedModels restarted(local_, server_, folder_, {});
  EXPECT_FALSE(fs::exists(folder_));
}

TEST_F(SharedModelsTest, UsesADirectoryThatIsHereAlready) {
  fs::rename(models_.obtain(pin_, fetch_).value(), top_ / "own");
  pin_.set_path((top_ / "own").string());
  EXPECT_EQ(models_.obtain(pin_, fetch_), top_ / "own");
  models_.release(pin_);
  EXPECT_TRUE(fs::exists(top_ / "own/config.json"));
  EXPECT_EQ(server_.bytes_sent, FakeChunks::kAllBytes);
}

TEST_F(SharedModelsTest, ResumesAfterAFailedAttempt) {
  server_.fail_from_bytes = 10;
  server_.failures = 1;
  EXPECT_EQ(models_.obtain(pin_, fetch_).error().message, "cannot download the shared weights: no");
  EXPECT_TRUE(models_.obtain(pin_, fetch_));
  EXPECT_EQ(server_.bytes_sent, FakeChunks::kAllBytes);
}

TEST_F(SharedModelsTest, OutlastsTheRefusalsOfARestartedServerUntilItIsStopped) {
  SharedModels patient(local_, server_, folder_, {1h, 0ms});
  server_.failure = Code::kPermission;
  server_.failures = 6;
  const Fetch stopping{fetch_.say, [&] { return server_.failures == 3; }};
  EXPECT_EQ(patient.obtain(pin_, stopping).error().code, Code::kInterrupted);
  EXPECT_TRUE(patient.obtain(pin_, fetch_));
}

TEST_F(SharedModelsTest, RefusesAndReportsOtherBytes) {
  server_.files["model/model.safetensors"].back() = '!';
  EXPECT_EQ(models_.obtain(pin_, fetch_).error().code, Code::kDataLoss);
  EXPECT_EQ(server_.damaged, "model/model.safetensors");
  EXPECT_FALSE(fs::exists(fs::directory_iterator(folder_)->path() / "model/model.safetensors"));
}

TEST_F(SharedModelsTest, RefusesWhatADishonestServerLetThrough) {
  const std::map<std::string, std::string> good = server_.files;
  const std::tuple<const char*, const char*, const char*> cases[] = {
      {"model/../../escaped.json", "{}", "a name may have only"},
      {"model/pytorch_model.bin", "x", "only safetensors"},
      {"model/model.safetensors", "PK\x03\x04 a renamed pickle", "not in safetensors format"},
      {"model/unpinned.json", "{}", "do not match its pin"}};
  for (const auto& [name, content, why] : cases) {
    server_.files = good;
    server_.files[name] = content;
    const auto obtained = models_.obtain(wire::shared_pin_for_test(server_.files), fetch_);
    ASSERT_FALSE(obtained) << name;
    EXPECT_EQ(obtained.error().code, Code::kUnsupported) << name;
    EXPECT_THAT(obtained.error().message, HasSubstr(why));
  }
}

}  // namespace
}  // namespace muster::io
