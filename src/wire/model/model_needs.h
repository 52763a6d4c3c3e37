#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "wire/model/capabilities.h"
#include "wire/model/option_values.h"
#include "wire/pb.h"

// What a pinned model requires of the machines that run it. The client, the server and the worker
// all use these functions, so that they reach the same conclusion.
namespace muster::wire {

// Up to this many parameters, a job computes in float32 unless it asks for another dtype.
inline constexpr uint64_t kMaxFloat32Parameters = 1'000'000'000;

// Whether `dtype` is "float32", "bfloat16" or "float16".
bool is_dtype(std::string_view dtype);

inline bool is_packed(const pb::ModelPin& model) { return model.dtype() == kPackedDtype; }

// Whether a job with these options may have kPackedDtype. The error names what prevents it.
Status check_can_pack(const pb::ModelOptions& options);

// The dtype of a job: `requested` unless that is empty; otherwise float32 for a small model and the
// checkpoint's dtype for a large one. A checkpoint of another or unknown dtype gets bfloat16.
std::string resolve_dtype(std::string_view requested, uint64_t parameters,
                          std::string_view checkpoint_dtype);

// Two pins with the same key give the same answers. For a float32 model without options this is its
// commit.
std::string model_key(const pb::ModelPin& model);

// Identifies what an engine has loaded. A pin with a native obstacle has its own key, so that a
// worker whose native engine holds the same model loads it again.
std::string load_key(const pb::ModelPin& model);

// The sizing rule, which python/muster/engine/model/cards.py shares: a model fits on a set of cards
// if its weight_memory() is at most the sum of their card_room().
inline constexpr uint64_t kCardWorkingBytes = 1'500'000'000;
uint64_t card_room(uint64_t free_bytes);
// The weights in the type that the engine holds them in, plus a tenth. With kPackedDtype, the size
// of the files.
uint64_t weight_memory(const pb::ModelPin& model, const pb::Engine& engine);

// That, plus the working memory on the CPU or on each of the engine's cards. On the CPU, it
// includes what expanding a GGUF file takes.
uint64_t memory_needed(const pb::ModelPin& model, const pb::Engine& engine);

// The offers of a worker that apply to the model's dtype.
const google::protobuf::RepeatedPtrField<pb::Engine>& offers_for(const pb::Abilities& abilities,
                                                                 const pb::ModelPin& model);

// Whether an engine, or any engine of a worker, can run the model. The error (kUnsupported) is a
// phrase about the worker, such as "needs 16.1 GB of memory and has 8.0 GB".
Status can_run(const pb::Engine& engine, const pb::ModelPin& model);
Status can_run(const pb::Abilities& abilities, const pb::ModelPin& model);

// How many model families a worker reads; INT_MAX for any.
int family_count(const pb::Abilities& abilities);

}  // namespace muster::wire
