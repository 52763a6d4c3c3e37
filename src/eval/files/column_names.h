#pragma once

#include <algorithm>
#include <span>
#include <string_view>

// The names by which a table's columns are recognized, in the form that column_key() returns.
namespace muster::eval::files {

using Names = std::span<const std::string_view>;

inline bool is_among(Names names, std::string_view key) {
  return std::ranges::count(names, key) > 0;
}

inline constexpr std::string_view kContextNames[] = {
    "context", "question", "questions", "questiontext", "questionstem", "prompt",
    "query",   "input",    "problem",   "passage",      "instruction"};
inline constexpr std::string_view kMessagesNames[] = {"messages", "conversation", "conversations"};
inline constexpr std::string_view kTextNames[] = {"text", "sentence", "document", "content"};
inline constexpr std::string_view kToolsNames[] = {"tools", "availabletools", "functions"};
inline constexpr std::string_view kListNames[] = {"choices", "options", "endings", "answerchoices",
                                                  "answeroptions"};
inline constexpr std::string_view kAnswerNames[] = {
    "gold",          "target",        "answer",    "label",       "correct",        "correctanswer",
    "correctoption", "correctchoice", "answerkey", "answerindex", "goldanswer",     "goldlabel",
    "solution",      "output",        "expected",  "reference",   "expectedanswer", "groundtruth"};
// Those of TRL, OpenAI's evals and verl. They count only if nothing else is the answer.
inline constexpr std::string_view kLastAnswerNames[] = {"completion", "ideal",
                                                        "rewardmodelgroundtruth"};
// A question can rarely be answered without such a column.
inline constexpr std::string_view kPassageNames[] = {
    "article",     "premise",  "hypothesis", "story",   "paragraph", "paragraphs", "passages",
    "passagetext", "contexts", "ctx",        "support", "scenario",  "dialogue",   "narrative"};
// In a table of responses.
inline constexpr std::string_view kResponseNames[] = {
    "response",     "responses",     "modelresponse",   "prediction",  "predictions",
    "pred",         "predicted",     "predictedanswer", "generation",  "generations",
    "generated",    "generatedtext", "generatedanswer", "modeloutput", "modelanswer",
    "actualoutput", "reply",         "predict"};

// with_known_columns() finds a prompt or an answer in these.
inline constexpr std::string_view kPromptSourceNames[] = {"userinput", "turns", "body", "params",
                                                          "vars"};
inline constexpr std::string_view kAnswerSourceNames[] = {"rewardmodel", "groundtruths", "assert",
                                                          "expected1"};

}  // namespace muster::eval::files
