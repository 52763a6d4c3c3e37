#include "engine/program/load_scorer.h"

#include <c10/core/CachingDeviceAllocator.h>

#include <cstdio>
#include <utility>

#include "base/guarded.h"
#include "base/printable.h"
#include "engine/model/stored_names.h"
#include "engine/program/gpu.h"

namespace muster::engine {
namespace {

void say(const std::string& words) {
  std::fprintf(stderr, "muster-engine: %s\n", printable(words, 1000).c_str());
}

// LibTorch keeps what was freed there, of a model that did not fit or of the one before.
Status give_memory_back() {
  c10::getDeviceAllocator(at::kCUDA)->emptyCache();
  return {};
}

Status move_to_gpu(Scorer& scorer) {
  MUSTER_TRY(const std::string name, open_gpu());
  const Status moved = scorer.move_to(at::kCUDA);
  (void)guarded(give_memory_back);  // A GPU that does not work has said so.
  if (!moved) {
    const std::string& why = moved.error().message;  // LibTorch's goes on with its stack.
    return fail(Code::kFailed, name + ": " + why.substr(0, why.find('\n')));
  }
  say("computing on " + name);
  return {};
}

Status place(Scorer& scorer, Device device) {
  if (device == Device::kCpu) return {};
  const Status moved = move_to_gpu(scorer);
  if (moved) return {};
  if (device == Device::kCuda)
    return fail(Code::kFailed, "no GPU to compute on: " + moved.error().message);
  if (moved.error().code != Code::kNotFound) say("computing on the CPU: " + moved.error().message);
  return {};
}

}  // namespace

Result<LoadedScorer> load_scorer(const Path& model, Device device) {
  MUSTER_TRY(auto scorer, Scorer::load(model));
  MUSTER_TRY_STATUS(place(scorer, device));
  const Decoder& decoder = scorer.decoder();
  std::string note = note_on_head(decoder.spec(), decoder.checkpoint());
  if (!note.empty()) say("note: " + note);
  return LoadedScorer{std::move(scorer), std::move(note)};
}

}  // namespace muster::engine
