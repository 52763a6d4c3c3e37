#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "eval/files/layout.h"
#include "eval/files/settings.h"
#include "eval/files/table.h"

// The columns beside the prompt and the answer that could change what a model replies.
namespace muster::eval::files {

// As column_key() returns them.
inline constexpr std::string_view kMessagesNames[] = {"messages", "conversation", "conversations"};

// Where a row's conversation has the row's prompt, from the closest relation to the loosest.
enum class Overlap : uint8_t { kIsAll, kInLastTurn, kInAnyTurn, kNone };

// The loosest relation in any row.
Overlap overlap_of(const Table& table, size_t prompt, size_t messages);

// The first of these columns that has system messages. A column that is only called "system" must
// have a sentence, because that name is also used for categories.
std::optional<size_t> find_system_column(const Table& table, const std::vector<size_t>& columns);

// For the result: what the prompts lack, and how to include it. It quotes no cell, has at most 400
// bytes, and is empty if the unused columns are harmless.
std::string note_on_dropped_columns(const Table& table, const Layout& layout,
                                    const Settings& settings);

}  // namespace muster::eval::files
