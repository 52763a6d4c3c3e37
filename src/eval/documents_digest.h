#pragma once

#include "base/digest.h"
#include "eval/item_list.h"

namespace muster::eval {

// lm-eval's doc_hash: the SHA-256 of the document as JSON with an indent of 2.
Digest document_hash(const Json& doc);

// Identifies the documents of a task and their order, whatever prompts were built from them. An
// item without a document is identified by its requests.
Digest documents_digest(const ItemList& items);

// One item's part of documents_digest().
Digest document_digest(const Item& item);

}  // namespace muster::eval
