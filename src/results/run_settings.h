#pragma once

#include <string>
#include <vector>

#include "base/json.h"
#include "wire/pb.h"

// Which scores are comparable, by the rows of wire::kJobOptions. The settings of a run are a JSON
// object with the options that separate scores, by key. That of a default run is empty.
namespace muster::results {

// The key of a file's --prompt. It is no job option, because the uploaded items already contain it.
inline constexpr const char* kPromptSetting = "prompt";

Json run_settings(const pb::JobRequest& request);

// The same, for the functions below, which then show a digest in place of a private option such as
// the system prompt, unless the row is marked by wire::mark_readable_options(). Their ids do not
// depend on that mark. Do not show the object itself.
Json public_settings(const pb::JobRow& run);

// The values behind describe_settings(public_settings(run)), uncut.
Json shown_settings(const pb::JobRow& run);

// The settings that the files of an imported run state. Null means the default, and a setting
// without a key is unknown.
Json stated_settings(const pb::JobRow& run);

// Those of public_settings() that can change the score of this task or group. A score that
// a later correction may have changed has a further key.
Json score_settings(const pb::JobRow& run, const pb::TaskResult& task);

// Without the settings in which a plain prompt must differ from a chat.
Json without_form(Json settings);

// Why an option, such as a seed, keeps this score from being ranked. Empty if none does.
std::string why_not_default(const pb::JobRequest& request, const pb::TaskResult& task);

// 16 hex digits that identify the settings. Empty for a default run.
std::string settings_id(const Json& settings);

// One printable line, such as "chat template, enable_thinking=true, 8 samples, lm-eval 0.4.13".
std::string describe_settings(const Json& settings);

// The same, with a phrase for each setting.
std::vector<std::string> list_settings(const Json& settings);

// A sentence that names the settings which only A or only B has. Empty if they are equal.
std::string describe_difference(const Json& a, const Json& b, const std::string& name_a = "A",
                                const std::string& name_b = "B");

}  // namespace muster::results
