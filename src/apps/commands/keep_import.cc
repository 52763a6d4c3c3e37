#include "apps/commands/keep_import.h"

#include <fcntl.h>

#include "cli/local/kept_runs.h"
#include "cli/local/local_run.h"
#include "io/database/kept/run_store.h"
#include "io/unix_time.h"
#include "wire/bounds.h"
#include "wire/pages/pages.h"

namespace muster::apps {

Result<pb::JobRow> keep_imported_run(const client::ImportedRun& run, const std::string& name) {
  MUSTER_TRY(const wire::PackedJob pages, wire::pack_pages(run.tasks));
  pb::JobRow row = run.row;
  row.mutable_request()->set_manifest(pages.manifest);
  row.set_ended_at_ms(io::unix_ms_now());
  if (row.accepted_at_ms() == 0) row.set_accepted_at_ms(row.ended_at_ms());
  pb::Submitter& submitter = *row.add_submitters();
  submitter.set_name(name);
  submitter.set_named_at_ms(row.accepted_at_ms());
  // The server must be able to send whatever is stored.
  MUSTER_TRY_STATUS(wire::check_bounds(row));
  for (const std::vector<pb::ItemChunk>& chunks : run.chunks) {
    for (const pb::ItemChunk& chunk : chunks) {
      if (wire::check_bounds(chunk) && chunk.ByteSizeLong() < wire::kMaxEnvelopeBytes) continue;
      return fail(Code::kUnsupported, chunk.task() + ": a response from item " +
                                          std::to_string(chunk.first()) +
                                          " on is too long to be kept; the limit is 1 MiB");
    }
  }
  const Path file = cli::own_store_file();
  const auto mark_as_used = [&] {
    const Descriptor created(
        ::open(cli::used_store_marker(file).c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600));
  };
  MUSTER_TRY(const auto store,
             io::RunStore::open({.file = file, .own_file = {}, .on_kept = mark_as_used}));
  MUSTER_TRY(const uint32_t number, store->add_run(row, pages, run.chunks));
  row.set_run(number);
  return row;
}

}  // namespace muster::apps
