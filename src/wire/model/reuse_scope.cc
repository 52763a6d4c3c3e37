#include "wire/model/reuse_scope.h"

#include <set>

#include "base/digest.h"
#include "base/name_key.h"
#include "wire/model/model_needs.h"
#include "wire/runs/audience.h"

namespace muster::wire {
namespace {

// Raise it with any fix that changes what an engine answers, so that older answers are not reused.
constexpr const char* kScoringEdition = "2";

bool is_public_run(const pb::JobRow& row) {
  const pb::ModelPin& model = row.model();
  return !row.request().is_private() && !has_owner_texts(row) && model.path().empty() &&
         !model.has_shared() && model.options().tokenizer().path().empty() &&
         model.options().adapter().path().empty();
}

}  // namespace

ReuseScope reuse_scope(const pb::JobRow& row) {
  const pb::ModelPin& model = row.model();
  Hasher hasher;
  hasher.add_field(kScoringEdition);
  hasher.add_field(model.path().empty() ? model.name() : "");
  hasher.add_field(model_key(model));
  if (!row.request().setup().empty()) hasher.add_field("SETUP " + row.request().setup());
  // --share_with lets a researcher choose the voters, so those answers serve no other job.
  std::set<std::string> voters;
  for (const std::string& owner : model.shared().owners()) voters.insert(muster::key_of(owner));
  for (const std::string& owner : voters) hasher.add_field(owner);

  ReuseScope scope{.model = to_hex(hasher.finish().substr(0, 16))};
  // A public run that reused a private run's answers would reveal it, even if one user owns both.
  const char* kind = row.request().is_private() ? "private:" : "user:";
  scope.researcher = muster::key_of(row.researcher());
  scope.submitter = kind + scope.researcher;
  scope.audience = is_public_run(row) ? ReuseScope::kEveryone : scope.submitter;
  return scope;
}

}  // namespace muster::wire
