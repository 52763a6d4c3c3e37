#include "cli/output/help.h"

#include <algorithm>
#include <cctype>
#include <sstream>
#include <vector>

#include "cli/output/short_help.h"

namespace muster::cli {
namespace {

constexpr size_t kHelpWidth = 100, kFlagColumn = 30, kCommandColumn = 16;

std::string upper_case(std::string text) {
  for (char& c : text) c = static_cast<char>(std::toupper(static_cast<unsigned char>(c)));
  return text;
}

// `label` on the left, and `text` wrapped from `column` on.
std::string help_row(const std::string& label, const std::string& text, size_t column) {
  std::string out, line = "  " + label;
  if (!label.empty() && line.size() + 2 > column) {
    out = line + "\n";
    line.clear();
  }
  line.resize(column, ' ');
  std::istringstream words(text);
  for (std::string word; words >> word;) {
    if (line.size() > column && line.size() + 1 + word.size() > kHelpWidth) {
      out.append(line).append("\n");
      line.assign(column, ' ');
    }
    line.append(line.size() > column ? " " : "").append(word);
  }
  return out + line + "\n";
}

std::string value_name(const CLI::Option& option) {
  // CLI11 gives the type, and after a colon the description of each check: "TEXT:{text,json}".
  const std::string described = option.get_type_name();
  std::string type = described.substr(0, described.find(':'));
  if (type != "TEXT" && type != "INT" && type != "UINT" && type != "FLOAT") return type;
  if (described.starts_with(type + ":{") && described.ends_with('}')) {
    std::string choices = described.substr(type.size() + 2, described.size() - type.size() - 3);
    std::replace(choices.begin(), choices.end(), ',', '|');
    return choices;
  }
  const std::string flag = option.get_name();
  std::string last_word = upper_case(flag.substr(flag.find_last_of("-_") + 1));
  return type == "TEXT" || last_word == "PORT" ? last_word : "N";
}

std::string option_label(const CLI::Option& option) {
  if (!option.nonpositional()) return upper_case(option.get_name());
  std::string label;
  for (const std::string& name : option.get_snames()) label.append("-").append(name).append(", ");
  label += option.get_name();
  if (option.get_items_expected_max() == 0) return label;
  return label + " " + value_name(option) + (option.get_expected_max() > 1 ? "..." : "");
}

std::string option_text(const CLI::Option& option) {
  std::string text = option.get_description();
  const bool takes_value = option.get_items_expected_max() > 0;
  if (takes_value && !option.get_default_str().empty()) {
    text += " (default: " + option.get_default_str() + ")";
  }
  if (!option.get_envname().empty()) text += " (variable: " + option.get_envname() + ")";
  return option.get_required() && option.nonpositional() ? text + " (required)" : text;
}

// Rows under headings. Headings keep the order in which they were first used.
class HelpSections {
 public:
  void add(const std::string& heading, const std::string& row) {
    auto found = std::find_if(sections_.begin(), sections_.end(),
                              [&](const Section& one) { return one.heading == heading; });
    if (found == sections_.end()) found = sections_.insert(found, {heading, ""});
    found->rows += row;
  }
  [[nodiscard]] std::string text() const {
    std::string out;
    for (const Section& one : sections_) {
      if (!one.rows.empty()) out.append("\n").append(one.heading).append(":\n").append(one.rows);
    }
    return out;
  }

 private:
  struct Section {
    std::string heading, rows;
  };
  std::vector<Section> sections_;
};

void add_command_rows(const CLI::App& app, HelpSections& sections) {
  for (const char* heading : {kForResearchers, kForLenders, kForOperators, kForDevelopers}) {
    sections.add(heading, "");
  }
  for (const CLI::App* command : app.get_subcommands({})) {
    std::string label = command->get_name();
    for (const std::string& alias : command->get_aliases()) label.append(", ").append(alias);
    sections.add(command->get_group() == "Subcommands" ? "Commands" : command->get_group(),
                 help_row(label, command->get_description(), kCommandColumn));
  }
}

void add_option_rows(const CLI::App& app, HelpSections& sections) {
  sections.add("Arguments", "");
  for (const CLI::Option* option : app.get_options()) {
    if (option == app.get_help_ptr() || option->get_group().empty()) continue;
    sections.add(option->nonpositional() ? option->get_group() : "Arguments",
                 help_row(option_label(*option), option_text(*option), kFlagColumn));
  }
  sections.add("Options",
               help_row("-h, --help", "Print a short help, or with --help all of it", kFlagColumn));
}

std::string usage_line(const CLI::App& app) {
  std::string usage = "Usage: " + command_path(app);
  if (!app.get_subcommands({}).empty()) usage += " COMMAND";
  usage += " [OPTIONS]";
  for (const CLI::Option* option : app.get_options()) {
    if (option->nonpositional()) continue;
    const std::string label = option_label(*option);
    usage += option->get_required() ? " " + label : " [" + label + "]";
  }
  return usage + "\n";
}

// The footer's text from its heading "Example:" or "Examples:" on.
std::string examples_in_footer(const CLI::App& app) {
  const std::string footer = app.get_footer();
  const size_t start = footer.find("Example");
  return start == std::string::npos ? "" : footer.substr(start) + "\n";
}

// The other commands are only named.
void add_common_commands(const CLI::App& app, const std::vector<std::string>& names,
                         HelpSections& sections) {
  for (const std::string& name : names) {
    for (const CLI::App* command : app.get_subcommands({})) {
      if (command->get_name() != name) continue;
      sections.add(command->get_group(),
                   help_row(name, command->get_description(), kCommandColumn));
    }
  }
  for (const char* heading : {kForResearchers, kForLenders, kForOperators, kForDevelopers}) {
    std::vector<std::string> others;
    for (const CLI::App* command : app.get_subcommands({})) {
      if (command->get_group() == heading && std::ranges::count(names, command->get_name()) == 0)
        others.push_back(command->get_name());
    }
    if (!others.empty()) sections.add(heading, help_row("", CLI::detail::join(others, ", "), 2));
  }
}

// Each flag has only the first sentence of its description.
void add_common_options(const CLI::App& app, const std::vector<std::string>& names,
                        HelpSections& sections) {
  for (const CLI::Option* option : app.get_options()) {
    if (option->nonpositional() || option->get_group().empty()) continue;
    sections.add("Arguments", help_row(option_label(*option), option_text(*option), kFlagColumn));
  }
  for (const std::string& name : names) {
    const CLI::Option* option = app.get_option_no_throw(name);
    if (option == nullptr) continue;
    const std::string text = option_text(*option);
    sections.add("Common options",
                 help_row(option_label(*option), text.substr(0, text.find(". ")), kFlagColumn));
  }
}

}  // namespace

std::string short_help(const CLI::App& command) {
  const std::string path = command_path(command);
  const auto* entry = std::ranges::find(kShortHelps, std::string_view(path), &ShortHelp::command);
  std::string examples = examples_in_footer(command), ending;
  HelpSections sections;
  if (entry == std::end(kShortHelps)) {
    add_command_rows(command, sections);
    add_option_rows(command, sections);
  } else {
    const std::vector<std::string> names = CLI::detail::split(std::string(entry->rows), ' ');
    const bool has_commands = !command.get_subcommands({}).empty();
    (has_commands ? add_common_commands : add_common_options)(command, names, sections);
    if (!entry->examples.empty()) examples = "Examples:\n" + std::string(entry->examples);
    ending =
        "\n'" + path + " --help' describes every " + (has_commands ? "command" : "option") + ".\n";
  }
  return command.get_description() + "\n\n" + (examples.empty() ? "" : examples + "\n") +
         usage_line(command) + sections.text() + ending;
}

std::string command_path(const CLI::App& command) {
  const CLI::App* parent = command.get_parent();
  return parent == nullptr ? command.get_name() : command_path(*parent) + " " + command.get_name();
}

std::string HelpFormatter::make_help(const CLI::App* app, std::string /*name*/,
                                     CLI::AppFormatMode /*mode*/) const {
  HelpSections sections;
  add_command_rows(*app, sections);
  add_option_rows(*app, sections);
  const std::string footer = app->get_footer();
  return app->get_description() + "\n\n" + usage_line(*app) + sections.text() +
         (footer.empty() ? "" : "\n" + footer + "\n");
}

}  // namespace muster::cli
