#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/result.h"
#include "io/database/jobs/experiment_rows.h"
#include "io/database/jobs/item_rows.h"
#include "io/database/jobs/page_rows.h"
#include "io/database/schema/shared_connection.h"
#include "wire/pb.h"
#include "wire/results/gradings.h"
#include "wire/visibility.h"

namespace muster::io {

// What a pool's database tells people: pages of rows that the server wrote, never all of them.
// Reads only, beside the server.
//
// A call that takes a viewer finds only the jobs that this viewer may see; by default those that
// are not private. Only run() and runs_of() follow a visitor's links. Calls about the parts of one
// run do not check, so find the run first. Lists of runs omit the timelines; run() includes it.
//
// Errors are SharedConnection's; kDisk, too: a row cannot be read. Thread-safe.
class Archive {
 public:
  static constexpr size_t kMostRuns = 100;

  explicit Archive(DatabaseAddress address) : connection_(std::move(address)) {}

  // By what rows are listed, the latest first: where a page ends.
  struct Place {
    int64_t ms = 0;  // Unix time.
    std::string job;
    uint64_t number = 0;  // Of the run, or of the reason.
  };
  // What is listed; empty: whatever there is.
  struct Filter {
    std::vector<std::string> states;  // By their words (wire/job_state.h).
    std::string model;                // By its whole name.
    std::string commit;               // Of the model: the whole.
    std::string task;                 // That is among a run's.
    std::string researcher;           // Whose it is.
    std::string text;                 // In the model's or the run's name, or begins the id.
    std::string machine;              // That answered some item of it.
    std::optional<Place> shares;      // Another run than this, with a task of the same name.
    bool or_uploads = false;          // With `shares`: also any other run that may be an upload.
    wire::JobViewer viewer;
    bool hub_only = false;     // Excludes directories, whose names anyone can choose.
    bool is_abridged = false;  // Jobs with many tasks come as wire::abridged() rows.
    // `researcher` also matches the runs that were submitted with the operators' own tokens.
    bool or_operators = false;
    // Excludes the runs in the table `results`, which has the scores of all but the uploads.
    bool may_be_upload = false;
  };

  Result<pb::PoolRow> pool();
  // Accepted before `before`.
  Result<std::vector<pb::JobRow>> runs(const Filter& filter, const std::optional<Place>& before,
                                       size_t most);
  // Of one job, the latest first, kMostRuns of them.
  Result<std::vector<pb::JobRow>> runs_of(const std::string& job, const wire::JobViewer& viewer);
  // Without a number the latest. None: there is no such run.
  Result<std::optional<pb::JobRow>> run(const std::string& job, std::optional<uint32_t> number,
                                        const wire::JobViewer& viewer = {});
  // By what models are listed: where a page ends.
  struct ModelPlace {
    std::string name;
    std::string directory;  // Its digest: others may be called alike. Empty: it is of the Hub.
  };
  struct Model {
    ModelPlace place;
    int64_t runs = 0;  // Of all its commits.
    pb::JobRow latest;
  };
  // In order of their names, those behind `after`, with `text` in them.
  Result<std::vector<Model>> models(const std::string& text, const ModelPlace& after, size_t most,
                                    const wire::JobViewer& viewer = {});
  struct Count {
    std::string state;
    int64_t runs = 0;
  };
  Result<std::vector<Count>> count_runs(const wire::JobViewer& viewer = {});
  // Done ones that ended behind `after`, in order of that.
  Result<std::vector<pb::JobRow>> done_runs(const Place& after, size_t most,
                                            const wire::JobViewer& viewer = {});
  // Changes when the votes of a run that was done before are recounted (recount.h).
  Result<int64_t> recount_revision();
  // The latest first, of those below this number.
  Result<std::vector<pb::Reason>> reasons(const std::string& job, uint32_t run, int64_t before,
                                          size_t most);
  // The same of a machine, whatever run it was about.
  Result<std::vector<pb::Reason>> reasons_about(const std::string& machine,
                                                const std::optional<Place>& before, size_t most,
                                                const wire::JobViewer& viewer = {});
  // What became of a run's items, a task each: those of which some are settled.
  Result<std::vector<pb::TaskMarks>> marks(const std::string& job, uint32_t run);
  // Chunks of a task's items, those that have items from `from` up to `to`, without it; in order.
  Result<std::vector<KeptChunk>> items(const std::string& job, uint32_t run,
                                       const std::string& task, uint32_t from, uint32_t to);
  // As read_packed_chunks() and read_packed_text(). The caller unpacks only what it needs, while
  // the connection serves others.
  Result<std::vector<PackedItems>> packed_items(const std::string& job, uint32_t run,
                                                const std::string& task, uint32_t from);
  Result<pb::PackedTexts> packed_text(const std::string& digest);
  // A compressed page (page_rows.h). None: it is not stored.
  Result<std::optional<std::string>> page(const std::string& owner, const std::string& digest);
  // None: no metrics were reported for the run.
  Result<std::optional<StoredReport>> report(const std::string& job, uint32_t run);
  // As read_gradings() and read_grades() in grading_rows.h.
  Result<wire::Gradings> gradings(const pb::JobRow& run, const wire::JobViewer& viewer);
  Result<pb::ItemScores> grades(const std::string& job, uint32_t run, const std::string& id,
                                const std::string& task, uint32_t from, uint32_t to);
  // As read_experiments() in experiment_rows.h.
  Result<std::vector<pb::Experiment>> experiments(const ExperimentFilter& filter, size_t most);

 private:
  // Rows of a table, as their messages.
  struct Question {
    std::string table, where, order;
    std::vector<std::string> values;  // Of the placeholders in `where`.
    size_t most = 0;
    std::string column = "row";
  };
  template <typename Message>
  Result<std::vector<Message>> read(const Question& question);

  SharedConnection connection_;
};

}  // namespace muster::io
