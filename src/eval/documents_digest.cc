#include "eval/documents_digest.h"

namespace muster::eval {

Digest document_hash(const Json& doc) {
  return sha256(doc.dump(2, ' ', false, Json::error_handler_t::replace));
}

Digest documents_digest(const ItemList& items) {
  std::vector<Digest> hashes;
  hashes.reserve(items.size());
  for (const Item& item : items) hashes.push_back(document_digest(item));
  return frozen_digest(hashes);
}

Digest document_digest(const Item& item) {
  return item.doc.empty() ? request_digest(item.requests) : document_hash(item.doc);
}

}  // namespace muster::eval
