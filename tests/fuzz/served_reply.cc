// A chat server's reply (served/chat/reply.h). How the bytes are divided does not matter. An
// accepted reply has a reason that allows it, an ending and valid text, and its answer begins
// within that text. The first byte selects the format, the size of the pieces and how the reply
// ends. The bytes also serve as an error, as extra_body and as a text with secrets.
#include "base/check.h"
#include "base/printable.h"
#include "served/chat/chat_request.h"
#include "served/chat/finish_reason.h"
#include "served/chat/ollama_body.h"
#include "served/chat/reply_notes.h"
#include "served/chat/reply_text.h"
#include "target.h"

namespace muster::fuzz::served_reply_target {

void run(std::string_view bytes) {
  if (bytes.empty()) return;
  const auto first = static_cast<unsigned char>(bytes.front());
  bytes.remove_prefix(1);
  served::requested_wait(bytes, bytes, 0);
  const Json json = parse_json(bytes, bytes.size()).value_or(Json());
  const served::ServerError error = served::read_server_error(first % 2 == 1 ? 400 : 0, json);
  served::remedy_for(error);
  served::unsupported_field(error, Json{{"seed", 1}, {"chat_template_kwargs", 1}}, {});
  served::Endpoint endpoint;
  endpoint.headers = {{"a", "A", "Basic 0123456789abcdef"}, {"b", "B", "k9"}};
  MUSTER_CHECK(endpoint.shown(std::string(bytes), 300).find("0123456789abcdef") ==
               std::string::npos);
  if (json.is_object()) {
    endpoint.extra_body = json;
    served::chat_body(endpoint, served::Dialect::kOllama, {}, {});
    for (const std::string& name : served::ignored_by_ollama(json))
      MUSTER_CHECK(json.contains(name));
  }

  served::ReplyReader whole(first % 2 == 1), divided(first % 2 == 1);
  whole.add(bytes);
  const size_t piece = first / 2 + 1;
  for (size_t at = 0; at < bytes.size(); at += piece) divided.add(bytes.substr(at, piece));
  for (served::ReplyReader* reader : {&whole, &divided})
    first < 192 ? reader->finish() : reader->break_off("reset");
  MUSTER_CHECK(whole.error().has_value() == divided.error().has_value());
  if (whole.error()) return;
  const served::Reply& reply = whole.reply();
  MUSTER_CHECK(reply.content == divided.reply().content);
  MUSTER_CHECK(reply.reasoning == divided.reply().reasoning);
  MUSTER_CHECK(!reply.reason.empty() && reply.reason == divided.reply().reason);
  const served::Finish finish = served::finish_of(reply.reason);
  MUSTER_CHECK(finish != served::Finish::kRetry && finish != served::Finish::kBlocked);
  MUSTER_CHECK(finish != served::Finish::kUnknown || !reply.content.empty());
  MUSTER_CHECK(is_utf8(served::note_on_endings({served::unusual_ending(reply)})));
  eval::Generation generation;
  generation.until = {"\n", "Q:"};
  const pb::Response stored =
      served::to_response(reply, generation, served::kDefaultThinkEnd, first % 4 > 1);
  MUSTER_CHECK(stored.ending() != pb::ENDING_UNSPECIFIED);
  MUSTER_CHECK(is_utf8(stored.text()) && stored.answer_offset() <= stored.text().size());
}

std::vector<std::string> seeds() {
  const std::string stream =
      "0data: {\"model\":\"m\",\"choices\":[{\"delta\":{\"reasoning\":\"a\"}}]}\n\n"
      "data: {\"choices\":[{\"delta\":{\"content\":\"4\\nQ:\"},\"finish_reason\":\"stop\"}]}\n\n"
      "data: {\"usage\":{\"prompt_tokens\":1,\"completion_tokens\":2}}\n\ndata: [DONE]\n\n";
  std::string loop = "1";
  for (int i = 0; i < 31; ++i) loop += "{\"message\":{\"content\":\"0\"}}\n";
  return {
      stream,
      loop,
      R"(0{"provider":"p","choices":[{"message":{"reasoning":" ","content":" b"},"finish_reason":"x: y"}],"usage":{"prompt_tokens":1,"completion_tokens":1,"total_tokens":9}})",
      R"(0{"error":{"code":"400","metadata":{"raw":"{\"error\":{\"message\":\"k9 0123456789abcdef\"}}"}}})",
      R"(0{"options":{},"top_p":1,"reasoning":{"effort":"none"},"response_format":{"type":"json_schema","json_schema":{"schema":{}}}})",
      R"(2{"choices":[{"message":{"content":[{"thinking":[{"text":"a"}]},{"text":"b"}]}}]})",
      R"(1{"message":{"content":"<think>a</think>b"},"done":true,"done_reason":"length"})",
      R"(0[{"error":{"code":429,"message":"Unknown name seed","param":"seed"}}])",
      "0Thu, 01 Jan 1970 00:01:00 GMT"};
}

std::vector<std::string> words() {
  return {"data: ",     "error: ",      "[DONE]",        "\r\n",      "\"error\":",
          "\"delta\":", "\"content\":", "\"length\"",    "<think>",   "</think>",
          "[THINK]",    "null",         "\"sensitive\"", "\"abort\"", "\"repetition\""};
}

const Registration kRegistration("served_reply", {run, seeds, words});

}  // namespace muster::fuzz::served_reply_target
