#include <gtest/gtest.h>

#include <chrono>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "eval/thinking.h"
#include "served/chat/chat_request.h"
#include "served/chat/endpoint.h"
#include "served/chat/reply.h"
#include "served/chat/reply_text.h"
#include "served/chat/server_error.h"
#include "wire/pages/item_requests.h"

namespace muster::served {
namespace {

using std::chrono::milliseconds;

ReplyReader read_bytewise(const std::string& body, bool is_ollama = false) {
  ReplyReader reader(is_ollama);
  for (const char byte : body) reader.add({&byte, 1});
  reader.finish();
  return reader;
}

TEST(BaseUrl, NamesTheRootOfTheApi) {
  const std::vector<std::pair<std::string, std::string>> cases = {
      {"http://LocalHost:8000", "http://localhost:8000/v1"},
      {"http://[::1]:8000/v1/", "http://[::1]:8000/v1"},
      {"https://a.test/v1/chat/completions", "https://a.test/v1"},
      {"https://a.test/chat/completions", "https://a.test"},
      {"https://a.test/x/chat/completions?api-version=1", "https://a.test/x?api-version=1"}};
  for (const auto& [typed, root] : cases) EXPECT_EQ(parse_base_url(typed).value().of(), root);
}

TEST(BaseUrl, RefusesCredentialsWithoutQuotingThem) {
  for (const char* typed :
       {"secret", "ftp://secret", "http://a:secret@b.test", "http://b/?k=secret",
        "http://b/?api-version=1&k=secret", "http://b/v1\nsecret", "http://",
        "http://a:secret/x@b.test", "http://b/v1/completions"}) {
    const auto url = parse_base_url(typed);
    ASSERT_FALSE(url) << typed;
    EXPECT_EQ(url.error().message.find("secret"), std::string::npos);
  }
}

TEST(BaseUrl, KnowsWhenAKeyWouldTravelInTheClear) {
  EXPECT_TRUE(parse_base_url("http://a.test")->leaves_machine_unencrypted());
  EXPECT_TRUE(parse_base_url("http://localhost.test")->leaves_machine_unencrypted());
  for (const char* safe :
       {"https://a.test", "http://localhost:1", "http://127.0.0.2", "http://[::1]"})
    EXPECT_FALSE(parse_base_url(safe)->leaves_machine_unencrypted()) << safe;
}

TEST(ReplyReader, ReadsEachFormat) {
  const std::vector<std::pair<std::string, bool>> bodies = {
      {": "
       "wait\r\n\r\ndata:{\"choices\":[{\"delta\":{\"reasoning\":\"r\",\"reasoning_content\":\"r\"}"
       "}]}\r\n"
       "data: {\"choices\":[{\"delta\":{\"content\":\"é\"},\"finish_reason\":\"length\"}]}\n\n"
       "data: {\"choices\":[],\"usage\":{\"prompt_tokens\":3,\"completion_tokens\":2}}\n\n"
       "data: [DONE]",
       false},
      {R"(  {"choices": [{"finish_reason": "length", "message": {"content": [
           {"type": "thinking", "thinking": [{"text": "r"}]}, {"type": "text", "text": "é"}]}}],
           "usage": {"prompt_tokens": 3, "completion_tokens": 2}})",
       false},
      {R"({"message":{"thinking":"r"},"done":false})"
       "\n"
       R"({"message":{"content":"é"},"done":true,"done_reason":"length","prompt_eval_count":3,"eval_count":2})",
       true}};
  for (const auto& [body, is_ollama] : bodies) {
    const ReplyReader reader = read_bytewise(body, is_ollama);
    ASSERT_FALSE(reader.error()) << reader.error()->text;
    EXPECT_EQ(reader.reply().reasoning, "r");
    EXPECT_EQ(reader.reply().content, "é");
    EXPECT_EQ(reader.reply().ending, pb::ENDING_LIMIT);
    EXPECT_EQ(reader.reply().prompt_tokens, 3);
    EXPECT_EQ(reader.reply().generated_tokens, 2);
  }
}

TEST(ReplyReader, AnErrorWithStatus200IsNoAnswer) {
  const std::string begun = "data: {\"choices\":[{\"delta\":{\"content\":\"4\"}}]}\n";
  const std::vector<std::pair<std::string, Remedy>> cases = {
      {"", Remedy::kRetry},
      {"{}", Remedy::kRetry},
      {"data: [DONE]\n", Remedy::kRetry},
      {begun, Remedy::kRetry},
      {begun + "data: {\"error\":\"crashed\"}\ndata: [DONE]\n", Remedy::kRetry},
      {begun + "data: {\"choices\":[{\"finish_reason\":\"abort\"}]}\n", Remedy::kRetry},
      {R"({"error":"Context length exceeded"})", Remedy::kRefuse},
      {R"({"error":{"code":402,"message":"No credit"}})", Remedy::kAddCredit},
      {R"({"choices":[{"message":{},"error":{"code":429}}]})", Remedy::kWait}};
  for (const auto& [body, remedy] : cases) {
    const auto error = read_bytewise(body).error();
    ASSERT_TRUE(error) << body;
    EXPECT_EQ(remedy_for(*error), remedy) << body;
  }
}

TEST(ServerError, ReadsEachFormOfRetryAfter) {
  EXPECT_EQ(requested_wait("20.5", "3", 0), milliseconds(20));
  EXPECT_EQ(requested_wait("", "1.5", 0), milliseconds(1500));
  EXPECT_EQ(requested_wait("", "Thu, 01 Jan 1970 00:01:00 GMT", 50'000), milliseconds(10'000));
  for (const char* bad : {"", "-1", "nan", "soon"}) EXPECT_FALSE(requested_wait(bad, bad, 0));
}

TEST(ChatRequest, DropsOnlyAFieldThatIsNotSupported) {
  const Json body{
      {"messages", "m"}, {"temperature", 3}, {"seed", 1}, {"stream", true}, {"stream_options", 1}};
  const std::vector<std::pair<std::string, std::string>> cases = {
      {"Extra inputs are not permitted: stream_options; got temperature", "stream_options"},
      {"Unrecognized request argument supplied: seed", "seed"},
      {"temperature must be at most 2", ""},
      {"Unsupported role in messages", ""},
      {"unknown seeds", ""}};
  for (const auto& [text, field] : cases)
    EXPECT_EQ(unsupported_field({400, text}, body), field) << text;
  EXPECT_EQ(unsupported_field({500, "unknown seed"}, body), "");
  EXPECT_EQ(unsupported_field({400, "unknown seed", "", "messages"}, body), "");
}

TEST(ChatRequest, NamesEachSettingAsTheServerDoes) {
  eval::Request request;
  request.context = R"([{"role":"user","content":"Hi"}])";
  request.generation.max_tokens = 9;
  request.generation.top_k = 5;  // A greedy request ignores it.
  Endpoint endpoint;
  endpoint.model = "m";
  endpoint.template_args = {{"enable_thinking", false}};
  const Json ollama = chat_body(endpoint, Dialect::kOllama, request, {});
  EXPECT_EQ(ollama["options"].dump(),
            R"({"temperature":0,"seed":1234,"repeat_penalty":1.0,"num_predict":9})");
  EXPECT_EQ(ollama["think"], false);
  request.generation.repetition_penalty = 1.5;
  EXPECT_EQ(chat_body(endpoint, Dialect::kLlamaServer, request, {})["repeat_penalty"], 1.5);
  const Json other = chat_body(endpoint, Dialect::kOpenAi, request, {"stream"});
  EXPECT_EQ(other["repetition_penalty"], 1.5);
  EXPECT_EQ(other["chat_template_kwargs"], endpoint.template_args);
  EXPECT_FALSE(other.contains("stream") || other.contains("stream_options"));
}

TEST(ChatRequest, EachSampleHasItsOwnSeedOf31Bits) {
  eval::Request request;
  request.generation.do_sample = true;
  std::set<uint32_t> seeds;
  for (uint32_t i = 0; i < 1000; ++i) {
    request.generation.repeat = eval::sample_number(i / 100, i % 100);
    seeds.insert(served_seed(request));
  }
  EXPECT_EQ(seeds.size(), 1000U);
  EXPECT_LT(*seeds.rbegin(), 1U << 31);
}

// The views must find the same answer in the stored response.
TEST(ReplyText, IsStoredSoThatViewsFindItsAnswer) {
  struct Case {
    Reply reply;
    bool template_thinks;
    const char* answer;  // Null: the thinking never ended.
  };
  constexpr pb::Ending kEnd = pb::ENDING_END_TOKEN, kCut = pb::ENDING_LIMIT;
  const std::vector<Case> cases = {{{"", " 4\n5", kEnd}, true, " 4\n"},
                                   {{"a\nb", "\n\n4\n5", kEnd}, false, "4\n"},
                                   {{"a", "4 </think> 5", kEnd}, false, "4 </think> 5"},
                                   {{"", "<think>a\nb</think>\n4", kEnd}, false, "4"},
                                   {{"", "[THINK]a\nb[/THINK]4", kEnd}, false, "4"},
                                   {{"", "a\nb</think>4", kCut}, false, "4"},
                                   {{"", "4", kCut}, false, "4"},
                                   {{"", "", kEnd}, false, ""},
                                   {{"", "4", kCut}, true, nullptr},
                                   {{"", "<think>4", kEnd}, false, nullptr},
                                   {{"I end with </think> 4", "", kEnd}, false, nullptr},
                                   {{"", "", kCut}, false, nullptr}};
  eval::Generation generation;
  generation.until = {"\n"};
  eval::prepare_to_split("", kDefaultThinkEnd, generation);
  for (const Case& one : cases) {
    SCOPED_TRACE(one.reply.reasoning + "|" + one.reply.content);
    const std::vector stored{
        to_response(one.reply, generation, kDefaultThinkEnd, one.template_thinks)};
    const eval::Response response = wire::to_responses(stored).front();
    EXPECT_EQ(eval::has_unfinished_thinking(generation, response), one.answer == nullptr);
    EXPECT_EQ(stored.front().has_answer_offset(), one.answer != nullptr);
    EXPECT_EQ(eval::split_thinking(generation, response).answer,
              one.answer != nullptr ? one.answer : "");
  }
}

}  // namespace
}  // namespace muster::served
