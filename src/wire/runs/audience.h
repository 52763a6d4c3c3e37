#pragma once

#include <cstdint>
#include <string>

#include "base/result.h"
#include "wire/pb.h"
#include "wire/visibility.h"

// Who may read a run's texts: its prompts, documents, system prompt and generated answers. The
// server and the website both ask here, after may_see(). Scores are not restricted.
//
// The audience follows from the stored row, including its model, so it also holds for runs that an
// earlier release stored.
namespace muster::wire {

// The tasks of a run whose texts someone may read.
enum class TextAccess : uint8_t { kNone, kUngated, kAll };

// Whether the viewer has submitted the run, or is an operator.
bool is_owner(const JobViewer& viewer, const pb::JobRow& run);

// Whether the template that a job applies belongs to a directory: that of tokenizer=, or else the
// model's. `model` is a pin with its options.
bool has_template_in_directory(const pb::ModelPin& model);

// Whether that template is inside a GGUF file, on the Hub or not.
bool has_template_in_gguf(const pb::ModelPin& model);

// Whether the texts are only for the run's owners. This holds for an upload, and for an unpublished
// run whose chat template comes from a directory, a GGUF file or shared weights.
bool has_owner_texts(const pb::JobRow& run);

// Whether text_access() can differ between viewers in a way that matters for some task.
bool may_have_restricted_texts(const pb::JobRow& run);

// The access of an owner who is no gated reader, or of someone who has the run's link key. The
// gated data of an upload came from the submitter's own token.
TextAccess owner_access(const pb::JobRow& run);

// `pool` names the gated readers.
TextAccess text_access(const JobViewer& viewer, const pb::JobRow& run, const pb::PoolRow& pool);

inline bool may_read(TextAccess access, bool is_gated) {
  return access >= (is_gated ? TextAccess::kAll : TextAccess::kUngated);
}

// Whether the viewer may see the run's gradings by a function or a judge. Their reasons may quote a
// task's texts, and therefore also require may_read().
bool may_see_gradings(const JobViewer& viewer, const pb::JobRow& run);

// Sets JobRow.shows_private_options if the viewer may read the options that count as texts: those
// with JobOption::is_private, and the prompt template. Labels then quote them instead of a hash.
void mark_readable_options(const JobViewer& viewer, pb::JobRow& run);

// The same, and it replaces those options unless the viewer may read them.
void hide_private_options(const JobViewer& viewer, pb::JobRow& run);

// What others see of a prompt template, such as "#033ad316". Hiding that again changes nothing.
std::string hidden_prompt(const std::string& prompt);

inline bool changes_publication(const pb::ChangeJob& change) {
  return change.has_publish() || change.has_publish_scores();
}

// kFailed: the change publishes a private run, or the texts of an upload or of gated data.
Status check_publishable(const pb::JobRow& run, const pb::ChangeJob& change);

}  // namespace muster::wire
