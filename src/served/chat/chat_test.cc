#include <gtest/gtest.h>

#include <chrono>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "eval/thinking.h"
#include "served/chat/chat_request.h"
#include "served/chat/endpoint.h"
#include "served/chat/ollama_body.h"
#include "served/chat/reply.h"
#include "served/chat/reply_notes.h"
#include "served/chat/reply_text.h"
#include "served/chat/server_error.h"
#include "served/chat/token_limit.h"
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

std::string event(const Json& content, const Json& reason = Json(), const Json& usage = Json()) {
  const Json choice{{"delta", Json{{"content", content}}}, {"finish_reason", reason}};
  return "data: " + Json{{"choices", Json::array({choice})}, {"usage", usage}}.dump() + "\n\n";
}

// What becomes of the reply's item.
std::string outcome_of(const ReplyReader& reader) {
  if (reader.error()) return remedy_for(*reader.error()) == Remedy::kRetry ? "retry" : "failed";
  const std::string unusual = unusual_ending(reader.reply());
  return (reader.reply().ending == pb::ENDING_LIMIT ? "cut" : "answer") +
         (unusual.empty() ? "" : " " + unusual);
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
      {R"({"error":"Something happened"})", Remedy::kRetry},
      {R"({"error":{"code":null,"type":"server_error"}})", Remedy::kRetry},
      {R"({"error":{"code":"context_length_exceeded"}})", Remedy::kRefuse},
      {R"({"error":{"type":"invalid_request_error"}})", Remedy::kRefuse},
      {R"({"error":{"code":"400"}})", Remedy::kRefuse},
      {R"({"error":{"code":"rate_limit_exceeded"}})", Remedy::kWait},
      {begun + "data: {\"error\":{\"code\":503}}\n", Remedy::kRetry},
      {R"({"error":{"code":402,"message":"No credit"}})", Remedy::kAddCredit},
      {R"({"choices":[{"message":{},"error":{"code":429}}]})", Remedy::kWait}};
  for (const auto& [body, remedy] : cases) {
    const auto error = read_bytewise(body).error();
    ASSERT_TRUE(error) << body;
    EXPECT_EQ(remedy_for(*error), remedy) << body;
  }
}

TEST(ReplyReader, TheReasonDecidesWhetherAReplyIsAnAnswer) {
  const std::vector<std::pair<std::string, std::string>> cases = {
      {event("4", "stop"), "answer"},
      {event("4", "STOP"), "answer"},
      {event("4", "eos_token"), "answer"},
      {event("", "stop"), "answer"},
      {event("4", "length"), "cut"},
      {event("4", "model_context_window_exceeded"), "cut"},
      {event("4", "repetition"), "cut repetition"},
      {event("", "network_error"), "retry"},
      {event("4", "network_error"), "retry"},
      {event("4", "sensitive"), "failed"},
      {event("", "content_filter: RECITATION"), "failed"},
      {event("4", "all_done"), "answer all_done"},
      {event("\n", "all_done"), "retry"},
      {event("4") + "data: [DONE]\n", "answer none"},
      {event("") + "data: [DONE]\n", "retry"},
      {event("4", "null"), "retry"},
      {event("", "stop", {{"prompt_tokens", 0}}), "retry"},
      {event("4", "stop", {{"prompt_tokens", 0}}), "answer"}};
  for (const auto& [body, outcome] : cases)
    EXPECT_EQ(outcome_of(read_bytewise(body)), outcome) << body;
}

TEST(ReplyReader, AReplyThatBreaksOffInRepetitionIsCut) {
  std::string loop, counting;
  for (int i = 0; i < 31; ++i) {
    loop += event(i % 2 == 0 ? "0" : " 0");
    counting += event(std::to_string(i));
  }
  const std::vector<std::pair<std::string, std::string>> cases = {
      {loop, "cut repetition"},
      {loop + "data: {\"error\":\"prediction aborted\"}\n", "cut repetition"},
      {loop + event("", "stop"), "answer"},
      {loop + event("", "content_filter"), "failed"},
      {loop + event("1"), "retry"},
      {event("0") + event("0"), "retry"},
      {counting, "retry"}};
  for (const auto& [body, outcome] : cases)
    EXPECT_EQ(outcome_of(read_bytewise(body)), outcome) << body;
  ReplyReader disconnected(false);
  disconnected.add(loop + "data: {");
  disconnected.break_off("reset");
  EXPECT_EQ(outcome_of(disconnected), "cut repetition");
  EXPECT_EQ(disconnected.reply().content.size(), 31U + 15U);
}

TEST(ReplyReader, CountsThinkingThatOnlyTheTotalHas) {
  eval::Generation generation;
  generation.max_tokens = 100;
  const auto stored = [&](int total) {
    const Json usage{{"prompt_tokens", 10}, {"completion_tokens", 2}, {"total_tokens", total}};
    return to_response(read_bytewise(event("4", "length", usage)).reply(), generation,
                       kDefaultThinkEnd, false);
  };
  EXPECT_EQ(stored(107).tokens(), 97U);
  EXPECT_FALSE(stored(107).filled_context());
  EXPECT_EQ(stored(12).tokens(), 2U);
  EXPECT_TRUE(stored(12).filled_context());
}

TEST(ServerError, HasTheProvidersOwnReason) {
  const Json metadata{{"provider_name", "Acme"}, {"raw", R"({"error":{"message":"No seed"}})"}};
  const Json error{{"message", "Provider returned error"}, {"metadata", metadata}};
  EXPECT_EQ(read_server_error(400, Json{{"error", error}}).text,
            "Provider returned error: Acme: No seed");
}

TEST(Endpoint, WaitsLongerForSilentThinkingUnlessTheUserHasSetATimeout) {
  Endpoint endpoint;
  EXPECT_EQ(endpoint.thinking_timeout(1024).count(), 600);
  EXPECT_EQ(endpoint.thinking_timeout(100'000).count(), 5000);
  endpoint.given_timeout = std::chrono::seconds(5);
  EXPECT_EQ(endpoint.thinking_timeout(100'000).count(), 5);
}

TEST(Endpoint, HidesAShortHeaderInErrorsButChangesNoAnswer) {
  Endpoint endpoint;
  endpoint.headers = {{"a", "A", "42"}, {"b", "B", "Basic 0123456789abcdef"}};
  EXPECT_EQ(endpoint.shown("42, 420, 0123456789abcdef", 100), "[key], 420, [key]");
  EXPECT_EQ(endpoint.without_secrets("42, Basic 0123456789abcdef"), "42, [key]");
}

TEST(ServerError, ReadsEachFormOfRetryAfter) {
  EXPECT_EQ(requested_wait("20.5", "3", 0), milliseconds(20));
  EXPECT_EQ(requested_wait("", "1.5", 0), milliseconds(1500));
  EXPECT_EQ(requested_wait("", "Thu, 01 Jan 1970 00:01:00 GMT", 50'000), milliseconds(10'000));
  for (const char* bad : {"", "-1", "nan", "soon"}) EXPECT_FALSE(requested_wait(bad, bad, 0));
}

TEST(ChatRequest, DropsTheSettingThatTheErrorNames) {
  const Json body{{"messages", "m"},          {"temperature", 0},    {"seed", 1},
                  {"stream", true},           {"stream_options", 1}, {"max_tokens", 99},
                  {"chat_template_kwargs", 1}};
  eval::Generation generation;
  generation.max_tokens = 99;
  const std::vector<std::pair<std::string, std::string>> cases = {
      {"Extra inputs are not permitted: stream_options; got temperature", "stream_options"},
      {"Unrecognized request argument supplied: seed", "seed"},
      {"`temperature` is deprecated for this model.", "temperature"},
      {"chat_template is not supported for Mistral tokenizers.", "chat_template_kwargs"},
      {"No max_tokens here. Use max_completion_tokens.", "max_tokens"},
      {"max_tokens must be at most 50", ""},
      {"Unsupported role in messages", ""},
      {"unknown seeds", ""}};
  for (const auto& [text, field] : cases)
    EXPECT_EQ(unsupported_field({400, text}, body, generation), field) << text;
  EXPECT_EQ(unsupported_field({500, "unknown seed"}, body, generation), "");
  EXPECT_EQ(unsupported_field({400, "unknown seed", "", "messages"}, body, generation), "");
  generation.do_sample = true;
  generation.temperature = 3;
  const ServerError error{400, "temperature must be at most 2"};
  EXPECT_EQ(unsupported_field(error, body, generation), "");
  EXPECT_EQ(unsupported_field(error, body, with_ordinary_values(generation)), "temperature");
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

TEST(ChatRequest, EarlierCallsAndResultsHaveWhatEachServerReads) {
  eval::Request request{.context = R"([{"role": "assistant", "tool_calls": [{"function": {}}]},
                                       {"role": "tool", "name": "weather", "content": "sun"}])"};
  const auto messages = [&](const char* model, Dialect dialect) {
    Endpoint endpoint;
    endpoint.backend = kLocalChatBackend;
    endpoint.model = model;
    return chat_body(endpoint, dialect, request, {})["messages"];
  };
  EXPECT_EQ(
      messages("models/gemini-3-pro", Dialect::kOpenAi)[0]["tool_calls"][0]["extra_content"].dump(),
      R"({"google":{"thought_signature":"skip_thought_signature_validator"}})");
  EXPECT_EQ(messages("gpt", Dialect::kOpenAi), Json::parse(request.context));
  EXPECT_EQ(messages("gemini-distilled", Dialect::kVllm), Json::parse(request.context));
  EXPECT_EQ(messages("smol", Dialect::kOllama)[1]["tool_name"], "weather");
}

TEST(ChatRequest, LmStudioGetsNoPenaltyAndSglangItsOwnTopK) {
  eval::Request request;
  request.generation.do_sample = true;
  request.generation.temperature = 0.6;
  request.generation.top_k = 0;
  EXPECT_EQ(chat_body({}, Dialect::kLmStudio, request, {})["repeat_penalty"], 1);
  EXPECT_EQ(chat_body({}, Dialect::kVllm, request, {})["top_k"], -1);
  EXPECT_EQ(chat_body({}, Dialect::kOpenAi, request, {})["top_k"], 0);
}

TEST(ChatRequest, SamplingWithoutATemperatureIsTheServersOwn) {
  eval::Request request;
  request.generation.do_sample = true;
  for (const Dialect dialect : {Dialect::kOpenAi, Dialect::kOllama, Dialect::kLlamaServer}) {
    const std::string body = chat_body({}, dialect, request, {}).dump();
    EXPECT_EQ(body.find("temperature"), std::string::npos) << body;
    EXPECT_EQ(body.find("penalty"), std::string::npos) << body;
  }
}

TEST(ChatRequest, AChatTaskLeavesRoomForThePromptWhereTheServerRequiresIt) {
  const auto limit = [](Dialect dialect, int64_t context_length, const char* name) {
    std::vector<eval::TaskData> tasks{{.task = name}};
    tasks.front().items.push_back(
        {.requests = {{.kind = eval::Kind::kGenerate, .generation = {.max_tokens = 32768}}}});
    fit_chat_tasks(dialect, context_length, tasks);
    return tasks.front().items.front().requests.front().generation.max_tokens;
  };
  EXPECT_EQ(limit(Dialect::kVllm, 4096, "muster_aime25"), 2048U);
  EXPECT_EQ(limit(Dialect::kVllm, 32768, "muster_aime25"), 28672U);
  EXPECT_EQ(limit(Dialect::kVllm, 40960, "muster_aime25"), 32768U);
  EXPECT_EQ(limit(Dialect::kVllm, 0, "muster_aime25"), 32768U);
  EXPECT_EQ(limit(Dialect::kVllm, 4096, "aime25"), 32768U);
  EXPECT_EQ(limit(Dialect::kOllama, 4096, "muster_aime25"), 32768U);
}

TEST(ChatRequest, OllamaGetsOpenAisFieldsInItsOwnForm) {
  Endpoint endpoint;
  endpoint.template_args = {{"reasoning_effort", "none"}};
  endpoint.extra_body = Json::parse(R"({"top_p": 0.5, "options": {"num_gpu": 0}, "logit_bias": {},
      "response_format": {"type": "json_schema", "json_schema": {"schema": {"type": "string"}}}})");
  const Json body = chat_body(endpoint, Dialect::kOllama, {}, {});
  EXPECT_EQ(body["think"], false);
  EXPECT_EQ(body["format"].dump(), R"({"type":"string"})");
  EXPECT_EQ(body["options"]["top_p"], 0.5);
  EXPECT_EQ(body["options"]["num_gpu"], 0);
  EXPECT_EQ(body["options"]["seed"], 1234);
  EXPECT_EQ(ignored_by_ollama(endpoint.extra_body), std::vector<std::string>{"logit_bias"});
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
                                   {{"", "<think>a\nb</think>\n4", kEnd, true}, false, "4"},
                                   {{"\n\n", "\n\nB\nC", kEnd}, false, "B\n"},
                                   {{"\n\n", "\n\nB", kCut}, true, "B"},
                                   {{"\n\n", "\n\n", kEnd}, false, ""},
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
