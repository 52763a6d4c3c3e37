#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "results/listed_question.h"
#include "wire/pb.h"

namespace muster::cli {

// One printable line with at most about `bytes` of the text. It is the part around the grade's
// answer, which stands between » and «, or else the text's end.
std::string marked_excerpt(std::string_view text, const pb::Grade& grade, size_t bytes);

// The question in about `bytes` on one line, with a label for each image.
std::string question_excerpt(const results::ListedQuestion& question, size_t bytes);

}  // namespace muster::cli
