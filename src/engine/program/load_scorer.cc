#include "engine/program/load_scorer.h"

#include <cstdio>
#include <utility>

#include "base/printable.h"
#include "engine/families/stored_names.h"

namespace muster::engine {

Result<LoadedScorer> load_scorer(const Path& model) {
  MUSTER_TRY(auto scorer, Scorer::load(model));
  const Decoder& decoder = scorer.decoder();
  std::string note = note_on_head(decoder.spec(), decoder.checkpoint());
  if (!note.empty()) {
    std::fprintf(stderr, "muster-engine: note: %s\n", printable(note, 1000).c_str());
  }
  return LoadedScorer{std::move(scorer), std::move(note)};
}

}  // namespace muster::engine
