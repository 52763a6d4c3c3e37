#include "served/judge_chats.h"

#include <memory>

#include "eval/tasks/evaluate.h"
#include "eval/text.h"
#include "host/judge/judge_prompt.h"
#include "served/chat/reply_text.h"

namespace muster::served {

ChatList judge_chats(std::vector<host::JudgeChat> chats, const eval::Generation& generation) {
  host::escape_chat_tokens(chats, {});
  const auto requests = std::make_shared<std::vector<eval::Request>>();
  ChatList list{.digests = {}, .read = [requests](size_t index) { return (*requests)[index]; }};
  for (host::JudgeChat& chat : chats) {
    eval::Request& request = requests->emplace_back();
    request.context = chat.messages.dump(-1, ' ', false, Json::error_handler_t::replace);
    request.kind = eval::Kind::kGenerate;
    request.generation = generation;
    request.images = std::move(chat.images);
    list.digests.push_back(eval::request_digest({request}));
  }
  return list;
}

std::vector<host::JudgeReply> judge_replies(const ChatList& chats, const Journal& journal,
                                            const Collected& collected,
                                            const std::string& think_end_token) {
  const bool thinks = template_thinks(journal, think_end_token);
  const eval::Generation generation = chats.read(0).generation;
  std::vector<host::JudgeReply> replies;
  for (const Digest& request : chats.digests) {
    host::JudgeReply& reply = replies.emplace_back();
    const auto found = journal.replies().find(request);
    if (found == journal.replies().end()) {
      reply.failure = "the judge failed: " + collected.failures.at(request);
      continue;
    }
    const pb::Response response =
        to_response(found->second.reply, generation, thinking_marker(think_end_token), thinks);
    if (response.has_answer_offset()) {
      reply.text = eval::cut_at_stops(eval::strip(response.text().substr(response.answer_offset())),
                                      generation.until);
    } else {
      reply.failure = host::kJudgeStillThinking;
    }
  }
  return replies;
}

}  // namespace muster::served
