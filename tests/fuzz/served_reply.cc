// A chat server's reply (served/chat/reply.h). How the bytes are divided does not matter. An
// accepted reply has an ending and valid text, and its answer begins within that text. The first
// byte selects the format and the size of the pieces.
#include "base/check.h"
#include "base/printable.h"
#include "served/chat/chat_request.h"
#include "served/chat/reply_text.h"
#include "target.h"

namespace muster::fuzz::served_reply_target {

void run(std::string_view bytes) {
  if (bytes.empty()) return;
  const auto first = static_cast<unsigned char>(bytes.front());
  bytes.remove_prefix(1);
  served::requested_wait(bytes, bytes, 0);
  const Json json = parse_json(bytes, bytes.size()).value_or(Json());
  served::unsupported_field(served::read_server_error(400, json), Json{{"seed", 1}});

  served::ReplyReader whole(first % 2 == 1), divided(first % 2 == 1);
  whole.add(bytes);
  const size_t piece = first / 2 + 1;
  for (size_t at = 0; at < bytes.size(); at += piece) divided.add(bytes.substr(at, piece));
  whole.finish();
  divided.finish();
  MUSTER_CHECK(whole.error().has_value() == divided.error().has_value());
  if (whole.error()) return;
  const served::Reply& reply = whole.reply();
  MUSTER_CHECK(reply.content == divided.reply().content);
  MUSTER_CHECK(reply.reasoning == divided.reply().reasoning);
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
  return {stream,
          R"(2{"choices":[{"message":{"content":[{"thinking":[{"text":"a"}]},{"text":"b"}]}}]})",
          R"(1{"message":{"content":"<think>a</think>b"},"done":true,"done_reason":"length"})",
          R"(0[{"error":{"code":429,"message":"Unknown name seed","param":"seed"}}])",
          "0Thu, 01 Jan 1970 00:01:00 GMT"};
}

std::vector<std::string> words() {
  return {"data: ",       "error: ",    "[DONE]",  "\r\n",     "\"error\":", "\"delta\":",
          "\"content\":", "\"length\"", "<think>", "</think>", "[THINK]",    "null"};
}

const Registration kRegistration("served_reply", {run, seeds, words});

}  // namespace muster::fuzz::served_reply_target
