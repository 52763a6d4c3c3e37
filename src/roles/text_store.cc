#include "roles/text_store.h"

#include "base/check.h"

namespace muster::roles {
namespace {

pb::Response parse_stored_numbers(std::string_view bytes) {
  pb::Response numbers;
  MUSTER_CHECK(numbers.ParseFromArray(bytes.data(), static_cast<int>(bytes.size())));
  return numbers;
}

}  // namespace

std::vector<pb::Response> Responses::whole() const { return restored(true); }

SharedBytes Responses::text() const {
  return text_ ? text_->get().part(0, text_bytes_) : SharedBytes(front().text());
}

std::vector<pb::Response> Responses::restored(bool with_text) const {
  std::vector<pb::Response> all(begin(), end());
  if (all.empty() || !text_) return all;
  all[0].mutable_logprobs()->Swap(parse_stored_numbers(logprobs_->get().view()).mutable_logprobs());
  if (!with_text) return all;
  const SharedBytes bytes = text_->get();
  all[0].set_text(std::string(bytes.view().substr(0, text_bytes_)));
  all[0].mutable_token_ids()->Swap(
      parse_stored_numbers(bytes.view().substr(text_bytes_)).mutable_token_ids());
  return all;
}

void TextStore::store(Responses& responses) {
  if (responses.size() != 1 || responses.text_) return;
  pb::Response& response = responses.front();
  if (response.text().empty() && response.token_ids().empty()) return;
  std::string text;
  pb::Response tokens, logprobs;
  response.mutable_text()->swap(text);
  response.mutable_token_ids()->Swap(tokens.mutable_token_ids());
  response.mutable_logprobs()->Swap(logprobs.mutable_logprobs());
  if (!tokens.token_ids().empty()) response.add_token_ids(tokens.token_ids(0));
  if (!logprobs.logprobs().empty()) response.add_logprobs(logprobs.logprobs(0));
  responses.text_bytes_ = text.size();
  responses.text_ = intern(text, tokens);
  responses.logprobs_ = intern("", logprobs);
}

std::shared_ptr<const MovableBytes> TextStore::intern(const std::string& text,
                                                      const pb::Response& numbers) {
  std::string bytes = numbers.SerializeAsString();
  Hasher hasher;
  hasher.add_field(text);
  hasher.add_field(bytes);
  std::shared_ptr<MovableBytes>& entry = stored_[hasher.finish_sha256()];
  if (entry) return entry;
  bytes.insert(0, text);
  batch_bytes_ += bytes.size();
  entry = batch_.emplace_back(std::make_shared<MovableBytes>(std::move(bytes)));
  return entry;
}

std::vector<std::shared_ptr<MovableBytes>> TextStore::take_batch() {
  if (batch_bytes_ < kBatchBytes) return {};
  batch_bytes_ = 0;
  return std::exchange(batch_, {});
}

}  // namespace muster::roles
