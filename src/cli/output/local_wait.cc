#include "cli/output/local_wait.h"

#include "base/cause.h"
#include "wire/failure.h"

namespace muster::cli {
namespace {

// Empty if the text has no colon.
std::string detail_after_colon(const std::string& text) {
  const size_t colon = text.find(": ");
  return colon == std::string::npos ? "" : text.substr(colon + 2);
}

}  // namespace

std::string local_wait_words(const pb::JobRow& row) {
  std::string detail = detail_after_colon(row.reason());
  switch (wire::waiting_cause(row)) {
    case Cause::kNoCoordinator:
    case Cause::kNoFreeMachine:
      return "";
    case Cause::kBetweenLeases:
      return "waiting for the engine";
    case Cause::kLoadingModel:
      return detail.empty() ? "loading the model" : "loading the model: " + detail;
    case Cause::kMachineUnable:
      return detail;
    case Cause::kPreparingRun:
      return "preparing the run";
    case Cause::kReadingRecords:
      return "reading the saved answers";
    case Cause::kSavingAnswers:
      return "saving the answers";
    case Cause::kNoStorage:
      return "the answers cannot be saved yet";
    default:
      return row.reason();
  }
}

}  // namespace muster::cli
