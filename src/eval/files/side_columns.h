#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "eval/files/column_names.h"
#include "eval/files/layout.h"
#include "eval/files/settings.h"
#include "eval/files/table.h"

// The columns beside the prompt and the answer that could change what a model replies.
namespace muster::eval::files {

// Where a row's conversation has the row's prompt, from the closest relation to the loosest.
enum class Overlap : uint8_t { kIsAll, kInLastTurn, kInAnyTurn, kNone };

// The loosest relation in any row.
Overlap overlap_of(const Table& table, size_t prompt, size_t messages);

// The first of these columns that has system messages. A column that is only called "system" must
// have a sentence, because that name is also used for categories.
std::optional<size_t> find_system_column(const Table& table, const std::vector<size_t>& columns);

// Whether the column has sentences, code or tables, rather than ids, numbers or categories.
bool has_running_text(const Table& table, size_t column);

// For the result: Table::caveats, what the prompts lack, and how to include it. It quotes no cell,
// has at most 400 bytes, and is empty if nothing that matters is lost. Without `shows_names`, it
// has no column name that the user has invented either.
std::string note_on_dropped_columns(const Table& table, const Layout& layout,
                                    const Settings& settings, bool shows_names);

}  // namespace muster::eval::files
