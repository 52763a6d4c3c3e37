#pragma once

#include "base/result.h"
#include "eval/files/documents.h"

namespace muster::eval::files {

// Turns multiple choice into questions that list their choices and ask for a letter, for a model
// without log-likelihoods. Other files stay as they are. kDataLoss: a row has more than 26 choices.
Status ask_with_letters(FileDocuments& file);

// The texts that ask_with_letters() may have appended to the prompt of this Item::doc.
std::vector<std::string> lettered_endings(const Json& doc);

}  // namespace muster::eval::files
