#include "eval/files/images/image_columns.h"

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "eval/files/column_names.h"
#include "eval/files/conversation.h"
#include "eval/files/images/image_parts.h"
#include "eval/files/layout.h"
#include "eval/files/messages.h"
#include "eval/files/prompt.h"
#include "eval/images/data_url.h"
#include "eval/images/markers.h"

namespace muster::eval::files {
namespace {

using ColumnSet = std::set<size_t>;

ColumnSet find_columns(const Table& table, const std::vector<std::string>& names) {
  ColumnSet columns;
  for (const std::string& name : names) {
    if (const auto column = name.empty() ? std::nullopt : table.find_column(name))
      columns.insert(*column);
  }
  return columns;
}

// "image" for "image_2".
std::string without_number(std::string key) {
  key.erase(key.find_last_not_of("0123456789") + 1);
  return key;
}

bool has_image_name(const std::string& key) {
  const auto has = [&](std::string_view word) { return key.find(word) != std::string::npos; };
  constexpr std::string_view kWords[] = {"image", "img", "photo", "picture", "screenshot"};
  // A generated or edited image is an answer, and no input.
  constexpr std::string_view kOthers[] = {"target", "output", "answer", "solution", "mask"};
  return std::ranges::any_of(kWords, has) && std::ranges::none_of(kOthers, has);
}

bool has_image_data(const std::string& text) {
  return text.find("data:image/") != std::string::npos || is_inline_image(text);
}

bool has_image_tag(const std::string& text) {
  constexpr std::string_view kTags[] = {kImagePlaceholder, "<image 1>", "<image_", "</img>"};
  return std::ranges::any_of(kTags,
                             [&](std::string_view tag) { return text.find(tag) != text.npos; });
}

bool has_image_marker(const std::string& text) { return find_image_marker(text).has_value(); }

bool has_text(const Json& cell, bool (*is_sought)(const std::string&)) {
  if (cell.is_string()) return is_sought(cell.get_ref<const std::string&>());
  return cell.is_structured() && std::any_of(cell.begin(), cell.end(), [&](const Json& part) {
           return has_text(part, is_sought);
         });
}

bool has_loaded_image(const Row& row) {
  return std::ranges::any_of(
      row.cells, [](const auto& cell) { return has_text(cell.second, has_image_marker); });
}

class ImageTaker {
 public:
  ImageTaker(Table& table, const Settings& settings, ImageSources& sources)
      : table_(table),
        settings_(settings),
        sources_(sources),
        flagged_(find_columns(table, settings.use.images.columns.value_or(Names()))) {
    Names names;
    for (const PromptPart& part : parse_prompt(settings.prompt.value_or("")).value_or(Parts()))
      names.push_back(part.column);
    in_prompt_ = find_columns(table, names);
  }

  Status take() && {
    for (const std::string& name : settings_.use.images.columns.value_or(Names())) {
      if (table_.find_column(name) || !settings_.use.images.needs_columns) continue;
      return bad_file("--image_column names the column " + quote(name) + ", but the file has " +
                      quote_all(table_.columns()));
    }
    ColumnSet chats;
    for (size_t column = 0; column < table_.columns().size(); ++column) {
      if (has_parts(column)) chats.insert(column);
    }
    const bool is_off = settings_.use.images.is_off();
    MUSTER_TRY(const ColumnSet chosen, is_off ? ColumnSet() : choose(chats));
    for (const size_t column : chats) MUSTER_TRY_STATUS(replace_parts(column));
    for (const size_t column : chosen) MUSTER_TRY_STATUS(replace_cells(column));
    table_.image_columns = in_order(chosen);
    table_.has_images |= !sources_.images.empty();
    if (!flagged_.empty() && !table_.has_images) {
      return bad_file("no row has an image in " + joined_names(in_order(flagged_)) +
                      "; put each image's path into its cell" + kWithoutImages);
    }
    MUSTER_TRY_STATUS(check_rubric());
    is_off ? warn_of_images_as_text() : warn_of_unseen(chats);
    return erase_binary_values();
  }

 private:
  using Names = std::vector<std::string>;
  using Parts = std::vector<PromptPart>;

  struct Content {
    bool has_image = false, has_only_images = true, is_in_file = false;
  };

  [[nodiscard]] bool has_parts(size_t column) const {
    const std::string& key = table_.meaning(column);
    const bool may_be_prompt = settings_.prompt
                                   ? in_prompt_.contains(column)
                                   : is_among(kMessagesNames, key) ||
                                         is_among(kContextNames, key) || is_among(kTextNames, key);
    return may_be_prompt && std::ranges::any_of(table_.rows(), [&](const Row& row) {
             return has_image_parts(row.at(column));
           });
  }

  // Under an image's name, one image among all cells is enough. Other columns are judged by their
  // first cells. Under "image", any link or binary value counts too.
  [[nodiscard]] Content content_of(size_t column) const {
    constexpr size_t kSampledCells = 20;
    const std::string& key = table_.meaning(column);
    const bool is_named = has_image_name(key);
    Content content;
    size_t cells = 0;
    for (const Row& row : table_.rows()) {
      if (row.at(column).is_null()) continue;
      if (++cells > kSampledCells && (!is_named || content.has_image)) break;
      const auto references = image_references(row.at(column));
      content.has_only_images &= references.has_value();
      for (const ImageReference& one : references.value_or(std::vector<ImageReference>())) {
        const bool is_link =
            one.form == ImageReference::Form::kAddress && one.name.starts_with("http");
        const bool is_image =
            looks_like_image(one, sources_) ||
            (key.starts_with("image") && (is_link || one.form == ImageReference::Form::kBinary));
        content.has_image |= is_image;
        content.has_only_images &= is_image;
        content.is_in_file |= is_image && one.is_in_file();
      }
    }
    return content;
  }

  [[nodiscard]] bool is_answer(size_t column) const {
    return settings_.gold_column.empty() ? is_among(kAnswerNames, table_.meaning(column))
                                         : table_.find_column(settings_.gold_column) == column;
  }

  [[nodiscard]] std::string joined_names(const std::vector<size_t>& columns) const {
    std::string names;
    for (const size_t column : columns)
      names.append(names.empty() ? "" : ",").append(table_.columns()[column]);
    return quote(names);
  }

  [[nodiscard]] tl::unexpected<Error> needs_consent(const ColumnSet& columns) const {
    return bad_file("the images in " + joined_names(in_order(columns)) +
                    " would leave this machine for " + settings_.use.images.receivers +
                    "; to send them, pass --image_column " + joined_names(in_order(columns)) +
                    kWithoutImages);
  }

  [[nodiscard]] Result<ColumnSet> choose(const ColumnSet& chats) const {
    ColumnSet named, found, in_file;
    std::set<std::string> stems;
    for (size_t column = 0; column < table_.columns().size(); ++column) {
      if (flagged_.contains(column) && !chats.contains(column)) named.insert(column);
      const bool has_name = has_image_name(table_.meaning(column)) && !is_answer(column);
      if (!has_name && !in_prompt_.contains(column)) continue;
      const Content content = content_of(column);
      if (!content.has_image || !(has_name || content.is_in_file)) continue;
      (in_prompt_.contains(column) ? named : found).insert(column);
      if (content.is_in_file) in_file.insert(column);
      stems.insert(without_number(table_.meaning(column)));
    }
    if (!named.empty() || !flagged_.empty() || found.empty()) return named;
    // Data sets often have an image's name or address beside its bytes.
    if (stems.size() > 1 && in_file.size() != 1) {
      return bad_file("several columns have images; name those that the model needs, as in " +
                      ("--image_column " + joined_names(in_order(found))) + kWithoutImages);
    }
    if (stems.size() > 1) found = in_file;
    if (settings_.use.images.leaves_machine()) return needs_consent(found);
    return found;
  }

  // As the flag lists them, and otherwise by their numbers.
  [[nodiscard]] std::vector<size_t> in_order(const ColumnSet& columns) const {
    const Names given = settings_.use.images.columns.value_or(Names());
    const auto rank = [&](size_t column) {
      const auto is_it = [&](const std::string& name) {
        return table_.find_column(name) == column;
      };
      return std::pair(std::ranges::find_if(given, is_it) - given.begin(),
                       number_in_name(table_.meaning(column)).value_or(0));
    };
    std::vector<size_t> ordered(columns.begin(), columns.end());
    std::ranges::stable_sort(ordered, {}, rank);
    return ordered;
  }

  [[nodiscard]] bool has_any(size_t column, bool (*is_sought)(const std::string&)) const {
    return std::ranges::any_of(table_.rows(),
                               [&](const Row& row) { return has_text(row.at(column), is_sought); });
  }

  // Data sets often have the name or the address of a row's image in a further column.
  [[nodiscard]] bool has_only_names(size_t column) const {
    const auto is_name = [&](const ImageReference& one) { return may_be_name(one, sources_); };
    return std::ranges::all_of(table_.rows(), [&](const Row& row) {
      const auto references = image_references(row.at(column));
      return references && (references->empty() ||
                            (has_loaded_image(row) && std::ranges::all_of(*references, is_name)));
    });
  }

  // A rubric is text, so the judge would get a path or base64 in place of the picture.
  [[nodiscard]] Status check_rubric() const {
    for (const size_t column : find_columns(table_, settings_.use.optional)) {
      const Content content = content_of(column);
      if (!settings_.use.has_rubric || !content.has_image || !content.has_only_images ||
          has_only_names(column))
        continue;
      return bad_file(
          "the rubric names the column " + quote(table_.columns()[column]) +
          ", but a judge gets only the images that the model saw; remove it from the rubric");
    }
    return {};
  }

  // Empty if the model misses no image of this column, whose cells are as the prompts get them.
  [[nodiscard]] std::string warning_on(size_t column) const {
    const std::string name = quote(table_.columns()[column]);
    if (const Content content = content_of(column); content.has_image && content.has_only_images) {
      if (has_only_names(column)) return "";
      std::vector<size_t> all = table_.image_columns;
      all.push_back(column);
      return "the model does not see the images in the column " + name +
             "; to show them, pass --image_column " + joined_names(all);
    }
    if (has_any(column, has_image_data)) {
      return "the column " + name + " has image data that the model does not get as images; " +
             "move it to a column of its own, or give its path to --image_column";
    }
    for (const Row& row : table_.rows()) {
      const std::string path = unloaded_file_in(row.at(column), sources_);
      if (path.empty()) continue;
      return "the column " + name + " names the image " + quote(path) + ", which the model " +
             "does not see; put its path into a column, and name that with --image_column";
    }
    if (table_.has_images || !has_any(column, has_image_tag)) return "";
    return "the column " + name + " has tags for images, but muster has found none; put their " +
           "paths into a column, and name it with --image_column";
  }

  void warn_of_unseen(const ColumnSet& chats) {
    std::vector<size_t> used = table_.image_columns;
    used.insert(used.end(), chats.begin(), chats.end());
    for (size_t column = 0; column < table_.columns().size(); ++column) {
      const bool is_taken = is_or_has_part_among(table_, column, used) && !chats.contains(column);
      if (is_taken || is_answer(column)) continue;
      if (const std::string text = warning_on(column); !text.empty())
        table_.notes.push_back("warning: " + text);
    }
    if (!table_.has_images) return;
    const auto without = std::ranges::count(table_.rows(), false, has_loaded_image);
    if (without == 0) return;
    table_.notes.push_back("warning: " + std::to_string(without) + " of " +
                           std::to_string(table_.rows().size()) + " rows " +
                           (without == 1 ? "has" : "have") + " no image");
  }

  void warn_of_images_as_text() {
    for (const size_t column : in_prompt_) {
      if (!content_of(column).has_image) continue;
      table_.notes.push_back("warning: the model gets the paths or data in the column " +
                             quote(table_.columns()[column]) +
                             " as text; to leave them out, remove it from --prompt");
    }
  }

  // `change` may be called twice for a row (Table::fill_column()).
  Status change_cells(size_t column, const std::function<Result<Json>(const Row&)>& change) {
    Status changed;
    MUSTER_TRY_STATUS(table_.fill_column(column, [&](const Row& row) {
      Result<Json> cell = changed ? change(row) : Json();
      if (!cell) changed = fail(cell.error().in(table_.place(row, column)));
      return std::move(cell).value_or(Json());
    }));
    return changed;
  }

  Result<std::string> load(const std::vector<ImageReference>& references, const Row& row,
                           size_t column) {
    auto markers = load_images(references, table_.place(row, column),
                               /*is_confined=*/!flagged_.contains(column), sources_);
    if (!markers && markers.error().code == Code::kDataLoss)
      markers.error().message += kWithoutImages;
    return markers;
  }

  Status replace_cells(size_t column) {
    return change_cells(column, [&](const Row& row) -> Result<Json> {
      MUSTER_TRY(const auto references, image_references(row.at(column)));
      MUSTER_TRY(std::string markers, load(references, row, column));
      if (!is_among(kListNames, table_.meaning(column))) return Json(std::move(markers));
      Json choices;
      for (const ImageMarker& marker : find_image_markers(markers))
        choices.push_back(image_marker(marker.digest));
      return choices;
    });
  }

  Status replace_parts(size_t column) {
    const bool is_off = settings_.use.images.is_off();
    const bool may_open_files = !settings_.use.images.leaves_machine() ||
                                flagged_.contains(column) || in_prompt_.contains(column);
    const auto text_of = [&](const Row& row, const Json& source) -> Result<std::string> {
      if (is_off) return std::string();
      table_.has_images = true;
      MUSTER_TRY(const auto references, image_references(source));
      const auto is_path = [](const ImageReference& one) {
        return one.form == ImageReference::Form::kPath;
      };
      if (!may_open_files && std::ranges::any_of(references, is_path))
        return needs_consent({column});
      return references.empty() ? std::string(kImagePlaceholder) : load(references, row, column);
    };
    return change_cells(column, [&](const Row& row) {
      return replace_image_parts(row.at(column),
                                 [&](const Json& source) { return text_of(row, source); });
    });
  }

  // Those that are no images of the prompts have no text, and so count as empty.
  Status erase_binary_values() {
    for (size_t column = 0; sources_.binary_values.is_open() && column < table_.columns().size();
         ++column) {
      MUSTER_TRY_STATUS(table_.fill_column(
          column, [column](const Row& row) { return without_binary_values(row.at(column)); }));
    }
    return {};
  }

  Table& table_;
  const Settings& settings_;
  ImageSources& sources_;
  ColumnSet flagged_, in_prompt_;
};

}  // namespace

Status take_images(Table& table, const Settings& settings, ImageSources& sources) {
  return ImageTaker(table, settings, sources).take();
}

}  // namespace muster::eval::files
