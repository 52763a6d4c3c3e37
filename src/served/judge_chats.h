#pragma once

#include <string>
#include <vector>

#include "base/json.h"
#include "eval/item.h"
#include "host/judge/judge_model.h"
#include "served/collect.h"

// Translates between a host::AskJudge and collect_replies().
namespace muster::served {

// The server's tokenizer is unknown, so the tokens of well-known templates are escaped.
ChatList judge_chats(std::vector<host::JudgeChat> chats, const eval::Generation& generation);

// One reply per chat. The collection has not stopped.
std::vector<host::JudgeReply> judge_replies(const ChatList& chats, const Journal& journal,
                                            const Collected& collected,
                                            const std::string& think_end_token);

}  // namespace muster::served
