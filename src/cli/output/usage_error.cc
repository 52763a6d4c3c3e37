#include "cli/output/usage_error.h"

#include "base/suggestion.h"
#include "cli/output/help.h"
#include "cli/output/spellings.h"

namespace muster::cli {
namespace {

Error with_help_pointer(const CLI::App& command, const std::string& what) {
  return {Code::kInvalidArgument, what + "; see '" + command_path(command) + " --help'"};
}

Error unknown_command(const CLI::App& parent, const std::string& word) {
  std::vector<std::string> names;
  for (const CLI::App* command : parent.get_subcommands({})) {
    names.push_back(command->get_name());
    names.insert(names.end(), command->get_aliases().begin(), command->get_aliases().end());
  }
  const std::string what = "unknown command '" + word + "'", meant = suggest(word, names);
  // The nearest spelling is `report`, which uploads metrics.
  if (word == "export" && parent.get_parent() == nullptr) {
    return {Code::kInvalidArgument,
            what + "; 'muster results NAME' exports with --table, --output_path or --html"};
  }
  if (meant.empty()) return with_help_pointer(parent, what);
  return {Code::kInvalidArgument,
          what + "; did you mean '" + command_path(parent) + " " + meant + "'?"};
}

// The names `serve` and `server` differ by one letter. Empty unless the other one has the flag.
std::string advice_on_similar_command(const CLI::App& command, const std::string& flag) {
  const bool is_serve = command.get_name() == "serve";
  if (command.get_parent() == nullptr || (!is_serve && command.get_name() != "server")) return "";
  const auto others = command.get_parent()->get_subcommands([&](const CLI::App* other) {
    return other->get_name() == (is_serve ? "server" : "serve") &&
           other->get_option_no_throw(flag) != nullptr;
  });
  if (others.empty()) return "";
  return is_serve ? "it belongs to 'muster server', which runs a pool's server"
                  : "it belongs to 'muster serve', which offers models through OpenAI's API";
}

// `next` is the word that follows, and may be empty.
Error unexpected_word(const CLI::App& command, const std::string& word, const std::string& next) {
  const bool is_flag = word.starts_with('-');
  const std::string flag = word.substr(0, word.find('='));
  std::string meant;
  if (is_flag) {
    if (const std::string advice = advice_on_similar_command(command, flag); !advice.empty())
      return {Code::kInvalidArgument, "unknown flag '" + flag + "'; " + advice};
    const std::string following = next.starts_with('-') ? "" : next;
    meant =
        spelling_of_flag(command, flag, flag == word ? following : word.substr(flag.size() + 1));
  } else {
    meant = spelling_of_argument(command, word);
  }
  const std::string what =
      is_flag ? "unknown flag '" + flag + "'" : "unexpected argument '" + word + "'";
  if (meant.empty()) return with_help_pointer(command, what);
  return {Code::kInvalidArgument, what + "; did you mean " + meant + "?"};
}

}  // namespace

Result<const CLI::App*> find_command(const CLI::App& app, const std::vector<std::string>& words) {
  const CLI::App* command = &app;
  for (const std::string& word : words) {
    if (word.starts_with('-') || command->get_subcommands({}).empty()) break;
    const auto named =
        command->get_subcommands([&](const CLI::App* one) { return one->check_name(word); });
    if (named.empty()) return fail(unknown_command(*command, word));
    command = named.front();
  }
  return command;
}

Error usage_error(const CLI::App& command, const CLI::ParseError& error) {
  const std::vector<std::string> unexpected = command.remaining();
  if (!unexpected.empty())
    return unexpected_word(command, unexpected.front(), unexpected.size() > 1 ? unexpected[1] : "");
  const std::string what = error.what();
  // CLI11 says "--limit: 1 required N missing".
  if (error.get_name() == "ArgumentMismatch" && what.ends_with(" missing")) {
    return with_help_pointer(command, what.substr(0, what.find(':')) + " needs a value");
  }
  return with_help_pointer(command, what);
}

}  // namespace muster::cli
