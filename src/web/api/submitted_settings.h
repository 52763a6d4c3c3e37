#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "web/api/api.h"
#include "web/request/body.h"
#include "wire/pb.h"

// The fields of a submission for chat, thinking, generation, repeats and the scorer.
namespace muster::web {

// Whether a coordinator that is online has lm-eval.
bool has_lm_eval(const ApiSources& sources);

// `others`, followed by the names of these fields.
std::vector<std::string_view> with_setting_fields(std::vector<std::string_view> others);

// Copies the fields to `request`, and refuses those of a wrong type or size in `body`. A field that
// changes the prompts sets `lm_eval`.
void read_settings(Body& body, pb::JobRequest& request);

// Refuses, in `body`, the settings that contradict each other or that the pool cannot apply.
void check_settings(const pb::JobRequest& request, Body& body);

// Warns of the note on an unused chat template that the run would get. Empty if it would get none.
// `model` is null before the model's first run in this pool, and its name is then the only hint.
std::string template_warning(const pb::JobRequest& request, const pb::ModelPin* model);

// The field "name". Empty if it is absent or empty; `body` refuses an invalid one.
std::string read_own_run_name(Body& body);

}  // namespace muster::web
