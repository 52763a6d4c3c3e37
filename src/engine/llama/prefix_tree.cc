#include "engine/llama/prefix_tree.h"

#include <algorithm>
#include <utility>

#include "engine/scoring/encoder.h"

namespace muster::engine::llama {
namespace {

using Sequences = std::span<const Sequence* const>;

size_t shared_length(Sequences sorted) {
  return common_prefix(sorted.front()->tokens, sorted.back()->tokens);
}

size_t first_output_of(Sequences sequences) {
  return static_cast<size_t>(
      std::ranges::min(sequences, {}, &Sequence::first_output)->first_output);
}

}  // namespace

// Neighbours start in one branch if they share a token that both have to compute.
PrefixTree::PrefixTree(Context& context, Sequences sequences)
    : context_(&context), last_(sequences.back()), last_of_caller_(std::ranges::max(sequences)) {
  std::vector<Context::Match> cached;
  for (const Sequence* sequence : sequences)
    cached.push_back(context.find(sequence->tokens.first(sequence->first_output)));
  for (size_t begin = 0, end = 1; begin < sequences.size(); begin = end++) {
    while (end < sequences.size() && shared_length(sequences.subspan(end - 1, 2)) >
                                         std::max(cached[end - 1].usable, cached[end].usable))
      ++end;
    const Sequences root = sequences.subspan(begin, end - begin);
    const size_t reusable = std::min(shared_length(root), first_output_of(root));
    const Slot slot = context.acquire(root.front()->tokens.first(reusable));
    const size_t common = std::min(cached[begin].common, reusable);
    branches_.push_back({root, slot, common > context.length(slot) ? common : 0});
  }
}

size_t PrefixTree::Branch::end() const {
  return checkpoint > 0 ? checkpoint : shared_length(sequences);
}

bool PrefixTree::is_step(const Branch& branch) const {
  return branch.end() == context_->length(branch.slot) + 1;
}

// In a batch with one token per slot, each token attends only to its own slot's cells. Beside a
// prompt, all tokens scan the cells of all slots, which soon costs more than another batch.
bool PrefixTree::steps_go_alone() const {
  size_t cells = 0;
  for (const Branch& branch : branches_) cells += is_step(branch) ? branch.end() : 0;
  return std::cmp_greater(cells, 2 * kBatchTokens);
}

PrefixTree::Batch PrefixTree::next_batch() {
  for (const Branch& branch : std::exchange(branches_, {})) split(branch, branches_);
  // libllama computes recurrent sequences together only if their slots ascend.
  std::ranges::sort(branches_, {}, &Branch::slot);
  Batch batch;
  const Context::Settings& limits = context_->settings();
  const bool has_only_steps = steps_go_alone();
  for (const Branch& branch : branches_) {
    if (has_only_steps && !is_step(branch)) continue;
    const size_t end = branch.end();
    const size_t first_output = first_output_of(branch.sequences);
    for (size_t position = context_->length(branch.slot); position < end; ++position) {
      if (std::ssize(batch.rows) == limits.batch_tokens ||
          std::ssize(batch.outputs) == limits.batch_outputs)
        return batch;
      const bool is_output = position >= first_output;
      if (is_output)
        batch.outputs.push_back(
            {batch.rows.size(), static_cast<int64_t>(position), branch.sequences});
      batch.rows.push_back({branch.slot, branch.sequences.front()->tokens[position], is_output});
    }
  }
  return batch;
}

// Adds the branch to `open`, or its children if it has been computed to its end.
void PrefixTree::split(Branch branch, std::vector<Branch>& open) {
  const size_t done = context_->length(branch.slot);
  if (done > 0 && done == branch.checkpoint) {
    context_->save_checkpoint(branch.slot);
    branch.checkpoint = 0;
  }
  if (done < shared_length(branch.sequences)) return open.push_back(branch);
  Sequences rest = branch.sequences;
  // Attention gets slower with each cached token. Groups are sorted by tokens and calls by text, so
  // the next one shares the most with the last sequence in one of those orders.
  bool is_needed_later = false;
  for (; !rest.empty() && rest.front()->tokens.size() == done; rest = rest.subspan(1)) {
    is_needed_later |=
        rest.front()->may_grow || rest.front() == last_ || rest.front() == last_of_caller_;
  }
  if (rest.empty()) return context_->release(branch.slot, is_needed_later);
  if (is_needed_later) context_->save_checkpoint(branch.slot);
  while (!rest.empty()) {
    size_t count = 1;
    while (count < rest.size() && rest[count]->tokens[done] == rest.front()->tokens[done]) ++count;
    open.push_back(
        {rest.first(count), count == rest.size() ? branch.slot : context_->fork(branch.slot)});
    rest = rest.subspan(count);
  }
}

}  // namespace muster::engine::llama
