// Pins and fetches the kinds of repository that the Hub has, from a server on loopback.
#include "io/hub/hub_pinner.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <set>

#include "base/digest.h"
#include "dial/listener_for_test.h"
#include "io/hub/hub.h"

namespace muster::io {
namespace {

using dial::Listener;
using testing::ElementsAre;
using testing::HasSubstr;
using Files = std::map<std::string, std::string>;

constexpr char kCommit[] = "0123456789abcdef0123456789abcdef01234567";
// 1,100,048,384 parameters.
constexpr char kLargeLlama[] =
    R"({"model_type":"llama","hidden_size":2048,"intermediate_size":5632,"num_hidden_layers":22,)"
    R"("num_attention_heads":32,"num_key_value_heads":4,"vocab_size":32000,"dtype":"bfloat16"})";

class HubRepositories : public testing::Test {
 protected:
  ~HubRepositories() override { std::filesystem::remove_all(root); }

  void publish(const std::string& name, const Files& files, uint64_t stored_elements = 0) {
    const std::lock_guard lock(mutex);
    const std::string api = "/api/models/" + name;
    const Json revision = {{"sha", kCommit}, {"safetensors", {{"total", stored_elements}}}};
    for (const char* asked : {"main", "step1000"})
      pages[api + "/revision/" + asked] = revision.dump();
    std::map<std::string, Json> trees;
    for (const auto& [path, content] : files) {
      const std::string folder = Path("/" + path).parent_path();
      trees[folder == "/" ? "" : folder].push_back(
          {{"path", path}, {"lfs", {{"oid", sha256(content).hex()}, {"size", content.size()}}}});
      pages["/" + name + "/resolve/" + kCommit + "/" + path] = content;
    }
    Json whole = Json::array();
    for (const auto& [folder, tree] : trees) {
      pages[api + "/tree/" + kCommit + folder] = tree.dump();
      whole.insert(whole.end(), tree.begin(), tree.end());
    }
    pages[api + "/tree/" + kCommit + "?recursive=true"] = whole.dump();
  }
  Result<pb::ModelPin> pin(const std::string& model) {
    request.set_model(model);
    return hub.pin(request, fetch.stopped);
  }
  static std::set<std::string> files_in(const Result<Path>& snapshot) {
    if (!snapshot) return {snapshot.error().message};
    std::set<std::string> paths;
    for (const auto& entry : std::filesystem::recursive_directory_iterator(*snapshot)) {
      if (entry.is_regular_file()) paths.insert(entry.path().lexically_relative(*snapshot));
    }
    return paths;
  }
  void answer(int socket) {
    const std::string asked = Listener::read_to(socket, "\r\n\r\n");
    const std::lock_guard lock(mutex);
    const auto page = pages.find(asked.substr(4, asked.find(' ', 4) - 4));
    const std::string body = page == pages.end() ? "" : page->second;
    Listener::say(socket, std::string("HTTP/1.1 ") + (page == pages.end() ? "404" : "200") +
                              " X\r\nContent-Length: " + std::to_string(body.size()) + "\r\n\r\n" +
                              body);
  }

  const Path root = Path(testing::TempDir()) / ("hub-pinner-" + random_suffix());
  const Fetch fetch{[](const std::string&) {}, [] { return false; }};
  pb::JobRequest request;
  std::mutex mutex;
  Files pages;
  Listener listener{[this](int socket) { answer(socket); }};
  Hub hub{
      HubSettings{.endpoint = "http://127.0.0.1:" + std::to_string(listener.port), .cache = root}};
};

TEST_F(HubRepositories, PickledShardsWithSentencePiece) {
  publish("old", {{"config.json", kLargeLlama},
                  {"tokenizer.model", "pieces"},
                  {"pytorch_model.bin.index.json", R"({"weight_map":{"w":"pytorch_model-2.bin"}})"},
                  {"pytorch_model-1.bin", "stale"},
                  {"pytorch_model-2.bin", "weights"},
                  {"training_args.bin", "arguments"},
                  {"modeling.py", "code"}});
  const auto model = pin("old@step1000");
  ASSERT_TRUE(model) << model.error().message;
  EXPECT_EQ(model->name(), "old");
  EXPECT_EQ(model->revision(), "step1000");
  EXPECT_EQ(model->parameters(), 1'100'048'384u);
  EXPECT_EQ(model->dtype(), "bfloat16");
  EXPECT_TRUE(model->has_pickle());
  EXPECT_THAT(files_in(hub.obtain(*model, fetch)),
              ElementsAre("config.json", "pytorch_model-2.bin", "pytorch_model.bin.index.json",
                          "tokenizer.model"));
  EXPECT_EQ(read_file(root / "models--old/refs/step1000", 100).value_or(""), kCommit);
}

TEST_F(HubRepositories, APinReadsCachedFilesUnlessTheyAreDamaged) {
  publish(
      "a/b",
      {{"config.json", kLargeLlama}, {"tokenizer.json", "{}"}, {"model.safetensors", "weights"}});
  const pb::ModelPin first = pin("a/b").value();
  const Path config = hub.obtain(first, fetch).value() / "config.json";
  std::string damaged = kLargeLlama;
  ASSERT_TRUE(write_file_atomically(config, damaged.replace(damaged.find("22"), 2, "11")));
  EXPECT_EQ(pin("a/b").value().parameters(), first.parameters());
  ASSERT_TRUE(write_file_atomically(config, kLargeLlama));
  {
    const std::lock_guard lock(mutex);
    ASSERT_EQ(pages.erase(std::string("/a/b/resolve/") + kCommit + "/config.json"), 1u);
  }
  EXPECT_EQ(pin("a/b").value().SerializeAsString(), first.SerializeAsString());
}

// Release 1 goes by the Hub's count, or by the size of the files if there is none.
TEST_F(HubRepositories, WhatRelease1AcceptsStaysInFloat32) {
  const Files files = {
      {"config.json", kLargeLlama}, {"tokenizer.json", "{}"}, {"model.safetensors", "weights"}};
  publish("a/counted", files, 1'100'048'384);
  publish("a/uncounted", files);
  EXPECT_EQ(pin("a/counted").value().dtype(), "bfloat16");
  EXPECT_EQ(pin("a/uncounted").value().dtype(), "float32");
  request.mutable_options()->set_dtype("float16");
  EXPECT_EQ(pin("a/uncounted").value().dtype(), "float16");
  EXPECT_FALSE(pin("a/uncounted").value().has_options());
}

TEST_F(HubRepositories, ASubfolderWithATokenizerAndAnAdapter) {
  publish(
      "a/model",
      {{"config.json", "{}"}, {"x/config.json", kLargeLlama}, {"x/model.safetensors", "weights"}});
  publish("a/words",
          {{"x/vocab.json", "{}"}, {"x/merges.txt", "a b"}, {"x/model.safetensors", "other"}});
  publish(
      "a/lora",
      {{"adapter_config.json", "{}"}, {"adapter_model.bin", "delta"}, {"optimizer.pt", "state"}});
  pb::ModelOptions& options = *request.mutable_options();
  options.set_subfolder("x");
  EXPECT_THAT(pin("a/model").error().message, HasSubstr("a/model: it has no tokenizer"));
  options.mutable_tokenizer()->set_name("a/words");
  options.mutable_adapter()->set_name("a/lora");
  const auto model = pin("a/model@step1000");
  ASSERT_TRUE(model) << model.error().message;
  EXPECT_EQ(model->options().tokenizer().commit(), kCommit);
  EXPECT_EQ(model->options().adapter().revision(), "step1000");
  EXPECT_EQ(model->options().adapter().bytes(), 7u);
  EXPECT_TRUE(model->has_pickle());
  EXPECT_THAT(files_in(hub.obtain(*model, fetch)),
              ElementsAre("x/config.json", "x/model.safetensors"));
  EXPECT_THAT(files_in(hub.obtain_part(*model, ModelSource::Part::kTokenizer, fetch)),
              ElementsAre("x/merges.txt", "x/vocab.json"));
  EXPECT_THAT(files_in(hub.obtain_part(*model, ModelSource::Part::kAdapter, fetch)),
              ElementsAre("adapter_config.json", "adapter_model.bin"));
}

TEST_F(HubRepositories, ADirectoryWithATokenizerFromTheHub) {
  publish("a/words", {{"tokenizer.json", "{}"}});
  request.mutable_directory_pin()->set_commit("digest");
  request.mutable_options()->mutable_tokenizer()->set_name("a/words");
  const auto model = pin("checkpoint-500");
  ASSERT_TRUE(model) << model.error().message;
  EXPECT_EQ(model->commit(), "digest");
  EXPECT_EQ(model->options().tokenizer().commit(), kCommit);
}

TEST_F(HubRepositories, OneGgufFileOfSeveral) {
  const std::string empty = std::string("GGUF\3", 5) + std::string(19, '\0');
  publish("a/gguf", {{"m.Q4_0.gguf", "other"}, {"m.Q8_0.gguf", empty}, {"config.json", "{}"}});
  request.mutable_options()->set_gguf_file("m.Q8_0.gguf");
  const auto model = pin("a/gguf");
  ASSERT_TRUE(model) << model.error().message;
  EXPECT_THAT(files_in(hub.obtain(*model, fetch)), ElementsAre("m.Q8_0.gguf"));
}

TEST_F(HubRepositories, ATagSelectsAGgufFileOnlineAndInTheCache) {
  const std::string empty = std::string("GGUF\3", 5) + std::string(19, '\0');
  publish("a/gguf",
          {{"m.Q4_0.gguf", "other"}, {"x/m.Q8_0.gguf", empty}, {"mmproj-Q8_0.gguf", "p"}});
  request.mutable_options()->set_gguf_file(":q8_0");
  const auto model = pin("a/gguf");
  ASSERT_TRUE(model) << model.error().message;
  EXPECT_THAT(files_in(hub.obtain(*model, fetch)), ElementsAre("x/m.Q8_0.gguf"));
  HubSettings settings{.cache = root};
  settings.offline = true;
  Hub offline(settings);
  EXPECT_EQ(offline.pin(request, fetch.stopped).value().options().gguf_file(), "x/m.Q8_0.gguf");
  request.mutable_options()->set_gguf_file(":Q4_0");
  EXPECT_THAT(offline.pin(request, fetch.stopped).error().message, HasSubstr("HF_HUB_OFFLINE"));
}

TEST_F(HubRepositories, ATagMeansTheSameFileOffline) {
  const std::string empty = std::string("GGUF\3", 5) + std::string(19, '\0');
  publish("a/gguf", {{"m-Q4_0.gguf", empty}, {"m-UD-Q4_0.gguf", empty}});
  request.mutable_options()->set_gguf_file("m-UD-Q4_0.gguf");
  ASSERT_TRUE(hub.obtain(pin("a/gguf").value(), fetch));
  request.mutable_options()->set_gguf_file(":Q4_0");
  Hub offline(HubSettings{.cache = root, .offline = true});
  EXPECT_THAT(offline.pin(request, fetch.stopped).error().message, HasSubstr("may mean another"));
  EXPECT_EQ(pin("a/gguf").value().options().gguf_file(), "m-Q4_0.gguf");
  EXPECT_THAT(offline.pin(request, fetch.stopped).error().message,
              HasSubstr("no file m-Q4_0.gguf"));
}

TEST_F(HubRepositories, OneGgufModelWithoutOtherWeightsNeedsNoTag) {
  publish(
      "a/one",
      {{"x/m-00001-of-00002.gguf", "1"}, {"x/m-00002-of-00002.gguf", "2"}, {"mmproj.gguf", "p"}});
  publish("a/two", {{"m-Q4_0.gguf", "4"}, {"x/m-Q8_0.gguf", "8"}});
  publish("a/both", {{"m.gguf", "g"}, {"model.safetensors", "s"}});
  EXPECT_EQ(hub.only_gguf_model({"a/one", "main"}, ""), "x/m-00001-of-00002.gguf");
  EXPECT_EQ(hub.only_gguf_model({"a/two", "main"}, "x"), "m-Q8_0.gguf");
  for (const char* name : {"a/two", "a/both", "a/none"})
    EXPECT_EQ(hub.only_gguf_model({name, "main"}, ""), "") << name;
  const Hub offline(HubSettings{.cache = root, .offline = true});
  EXPECT_EQ(offline.only_gguf_model({"a/one", kCommit}, ""), "x/m-00001-of-00002.gguf");
  EXPECT_EQ(offline.only_gguf_model({"a/two", kCommit}, ""), "");
}

TEST_F(HubRepositories, AGgufHeaderIsFetchedOnlyOnce) {
  publish("a/gguf", {{"m.gguf", std::string("GGUF\3", 5) + std::string(19, '\0')}});
  request.mutable_options()->set_gguf_file("m.gguf");
  ASSERT_TRUE(pin("a/gguf"));
  {
    const std::lock_guard lock(mutex);
    ASSERT_EQ(pages.erase(std::string("/a/gguf/resolve/") + kCommit + "/m.gguf"), 1U);
  }
  EXPECT_TRUE(pin("a/gguf"));
}

TEST_F(HubRepositories, GenerationSettingsComeFromTheSubfolder) {
  publish("a/model", {{"generation_config.json", R"({"top_k":1})"},
                      {"x/generation_config.json", R"({"top_k":2})"},
                      {"x/chat_template.jinja", "template"},
                      {"x/config.json", kLargeLlama},
                      {"x/tokenizer.json", "{}"},
                      {"x/model.safetensors", "weights"}});
  request.mutable_options()->set_subfolder("x");
  const pb::ModelPin model = pin("a/model").value();
  EXPECT_EQ(model.generation().top_k(), 2u);

  const Path snapshot = hub.obtain(model, fetch).value();
  Hub offline(HubSettings{.cache = root, .offline = true});
  EXPECT_EQ(offline.pin(request, fetch.stopped).value().generation().top_k(), 2u);
  EXPECT_EQ(read_file(snapshot / "x/chat_template.jinja", 100), "template");
  // If the snapshot lacks the file, config.json must not silently take its place.
  std::filesystem::remove(snapshot / "x/generation_config.json");
  EXPECT_THAT(offline.pin(request, fetch.stopped).value().generation_obstacle(),
              HasSubstr("not in the coordinator's cache"));

  {
    const std::lock_guard lock(mutex);
    pages.erase(std::string("/a/model/resolve/") + kCommit + "/x/generation_config.json");
  }
  EXPECT_THAT(pin("a/model").value().generation_obstacle(), HasSubstr("could not be read"));
}

TEST_F(HubRepositories, ARefusalSaysWhenTheLoginHasExpired) {
  const Listener refusing([](int socket) {
    (void)Listener::read_to(socket, "\r\n\r\n");
    Listener::say(socket, "HTTP/1.1 401 X\r\nContent-Length: 0\r\n\r\n");
  });
  std::filesystem::create_directories(root);
  ASSERT_TRUE(
      write_file_atomically(root / "stored_tokens",
                            "[a]\nhf_token = old\nexpires_at = 1000\n\n[b]\nhf_token = lasting\n\n"
                            "[c]\nexpires_at = 99999999999\nhf_token = new\n"));
  Hub gated(HubSettings{.endpoint = "http://127.0.0.1:" + std::to_string(refusing.port),
                        .token_file = root / "token",
                        .cache = root});
  request.set_model("a/model");
  for (const auto& [token, text] :
       {std::pair{"old", "has expired"}, {"lasting", "rejects"}, {"new", "rejects"}}) {
    ASSERT_TRUE(write_file_atomically(root / "token", token));
    EXPECT_THAT(gated.pin(request, fetch.stopped).error().message, HasSubstr(text));
  }
}

TEST_F(HubRepositories, ALocalPickledAdapterMarksThePin) {
  publish(
      "a/model",
      {{"config.json", kLargeLlama}, {"tokenizer.json", "{}"}, {"model.safetensors", "weights"}});
  pb::ModelPart& adapter = *request.mutable_options()->mutable_adapter();
  adapter.set_path("/lora");
  EXPECT_FALSE(pin("a/model").value().has_pickle());
  adapter.set_has_pickle(true);
  EXPECT_TRUE(pin("a/model").value().has_pickle());
}

}  // namespace
}  // namespace muster::io
