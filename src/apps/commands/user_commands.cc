// The commands user create, invite, confirm, reset, list, disable and enable. They need access
// to the pool's database.
#include <iostream>
#include <memory>
#include <string>
#include <utility>

#include "apps/commands/commands.h"
#include "apps/daemon/pool_state.h"
#include "base/json.h"
#include "cli/flags/flag_checks.h"
#include "cli/flags/secret_prompt.h"
#include "cli/flags/server_address.h"
#include "cli/output/table.h"
#include "cli/output/times.h"
#include "client/pool_client.h"
#include "io/database/accounts/invitations.h"
#include "io/database/accounts/people.h"
#include "io/database/machines/token_archive.h"
#include "io/database/schema/person_keys.h"
#include "io/state_dir.h"
#include "io/unix_time.h"
#include "web/accounts/passwords.h"

namespace muster::apps {
namespace {

constexpr size_t kPage = 200;

struct UserOptions {
  std::string name, email, role = "researcher", state_dir;
  std::string new_role;  // Of `confirm`. Empty: the role stays.
  PoolStateFlags state;
  cli::ServerAddress server;                   // Of `disable` and `enable`.
  std::string url = "http://127.0.0.1:30001";  // Of the website.
  bool password_stdin = false, json = false, revoke = false;

  [[nodiscard]] Result<io::DatabaseAddress> database() const {
    return state.address(server_folder(state_dir));
  }
};

io::Asker command_line() { return {"", "", io::unix_ms_now()}; }

Json person_json(const io::Person& person, int64_t seen_ms, int64_t runs) {
  return {{"user", person.id},
          {"name", person.name},
          {"email", person.email},
          {"role", io::to_word(person.role)},
          {"verified_ms", person.verified_ms},
          {"created_ms", person.created_ms},
          {"disabled_ms", person.disabled_ms},
          {"seen_ms", seen_ms},
          {"runs", runs}};
}

Result<std::string> password_from_stdin() {
  std::string line;
  std::getline(std::cin, line);
  if (line.ends_with('\r')) line.pop_back();
  return line;
}

Result<std::string> password_from_terminal() {
  MUSTER_TRY(auto first, cli::ask_secret("Password (at least 12 characters)"));
  MUSTER_TRY_STATUS(web::Passwords::check(first));
  MUSTER_TRY(const auto second, cli::ask_secret("Repeat the password"));
  if (first == second) return first;
  return fail(Code::kInvalidArgument, "the passwords do not match; try again");
}

// kInvalidArgument as of a flag, before anybody is asked for a password.
Status check_flags(const UserOptions& options) {
  if (const auto fits = io::check_name(options.name); !fits) {
    return fail(fits.error().in("'" + options.name + "'"));
  }
  if (const auto fits = io::check_address(options.email); !fits) {
    return fail(fits.error().in("--email"));
  }
  return {};
}

Status create(const UserOptions& options) {
  MUSTER_TRY_STATUS(check_flags(options));
  MUSTER_TRY(const auto database, options.database());
  MUSTER_TRY(const auto password,
             options.password_stdin ? password_from_stdin() : password_from_terminal());
  MUSTER_TRY_STATUS(web::Passwords::check(password));
  web::Passwords passwords;
  io::People::Newcomer newcomer{.name = options.name, .email = options.email};
  newcomer.role = io::to_person_role(options.role).value_or(io::PersonRole::kLender);
  MUSTER_TRY(newcomer.password, passwords.hash(password));
  io::SharedConnection connection(database);
  io::People people(connection);
  MUSTER_TRY(const auto came, people.create(newcomer, command_line()));
  if (came != io::People::Came::kNew) {
    const bool by_name = came == io::People::Came::kNameTaken;
    return fail(Code::kUnsupported, by_name
                                        ? "another user already has the name '" + options.name + "'"
                                        : options.email + " already has an account");
  }
  MUSTER_TRY(const auto made, people.find_by_name(options.name, io::unix_ms_now()));
  if (options.json) {
    if (made) std::cout << person_json(*made, 0, 0).dump(-1, ' ', true) << "\n";
  } else {
    std::cout << options.name << " can now sign in as " << options.role << "\n";
  }
  return {};
}

Result<io::Person> find_user(io::People& people, const std::string& name) {
  MUSTER_TRY(auto person, people.find_by_name(name, io::unix_ms_now()));
  if (!person) return fail(Code::kNotFound, "there is no user named '" + name + "'");
  return std::move(*person);
}

// Prints the link on standard output, and `note` on standard error.
void print_user_link(const UserOptions& options, const std::string& path, Json json,
                     const std::string& note) {
  const std::string link = options.url.substr(0, options.url.find_last_not_of('/') + 1) + path;
  json["link"] = link;
  std::cout << (options.json ? json.dump(-1, ' ', true) : link) << "\n";
  if (!options.json) std::cerr << "muster: " << note << "\n";
}

Status revoke_user_invitation(io::Invitations& invitations, const UserOptions& options) {
  MUSTER_TRY(const bool was_open, invitations.revoke(options.email, command_line()));
  if (!was_open) return fail(Code::kNotFound, options.email + " has no open invitation");
  std::cout << (options.json ? Json{{"revoked", options.email}}.dump(-1, ' ', true)
                             : "the invitation of " + options.email + " is revoked")
            << "\n";
  return {};
}

Status invite_user(const UserOptions& options) {
  if (const auto fits = io::check_address(options.email); !fits) {
    return fail(fits.error().in("'" + options.email + "'"));
  }
  MUSTER_TRY(const auto database, options.database());
  io::SharedConnection connection(database);
  io::Invitations invitations(connection);
  if (options.revoke) return revoke_user_invitation(invitations, options);
  const auto role = io::to_person_role(options.role).value_or(io::PersonRole::kLender);
  MUSTER_TRY(const auto created, invitations.create(options.email, role, command_line()));
  const int64_t expires_ms = created.invitation.expires_ms;
  const std::string delivery = created.is_emailed ? "the mailer is sending it to "
                                                  : "no mailer is running, so send it yourself to ";
  print_user_link(options, created.link,
                  {{"email", options.email},
                   {"role", options.role},
                   {"expires_ms", expires_ms},
                   {"emailed", created.is_emailed}},
                  "the link works once, until " + cli::local_time(expires_ms) + "; " + delivery +
                      options.email);
  return {};
}

Status confirm_user(const UserOptions& options) {
  MUSTER_TRY(const auto database, options.database());
  io::SharedConnection connection(database);
  io::People people(connection);
  MUSTER_TRY(const io::Person before, find_user(people, options.name));
  MUSTER_TRY(const io::Person person, people.confirm(before.id, command_line()));
  if (const auto role = io::to_person_role(options.new_role)) {
    MUSTER_TRY(const auto changed,
               people.change(person.id, {.role = role, .is_disabled = {}}, command_line()));
    if (changed != io::People::Changed::kDone) {
      return fail(Code::kUnsupported,
                  person.name + " is confirmed, but stays the pool's only operator");
    }
  }
  if (options.json) {
    std::cout << Json{{"user", person.id}, {"name", person.name}, {"email", person.email}}.dump(
                     -1, ' ', true)
              << "\n";
  } else {
    std::cout << person.name << " is confirmed with the address " << person.email << "\n";
  }
  return {};
}

Status reset_user_password(const UserOptions& options) {
  MUSTER_TRY(const auto database, options.database());
  io::SharedConnection connection(database);
  io::People people(connection);
  MUSTER_TRY(const io::Person person, find_user(people, options.name));
  const io::Asker asker = command_line();
  MUSTER_TRY(const std::string path, people.create_reset_link(person.id, asker));
  print_user_link(
      options, path,
      {{"user", person.id},
       {"name", person.name},
       {"expires_ms", asker.now_ms + io::People::kResetMs}},
      "give the link to " + person.name + "; it sets a new password once, within 1 hour");
  return {};
}

std::string state_of(const io::Person& person) {
  if (person.disabled_ms != 0) return "disabled";
  if (person.verified_ms == 0) return "not confirmed";
  return person.pending_email.empty() ? "good" : "changing to " + person.pending_email;
}

Status list(const UserOptions& options) {
  MUSTER_TRY(const auto database, options.database());
  io::SharedConnection connection(database);
  io::People people(connection);
  Json rows = Json::array();
  cli::Table table({{"Name"}, {"E-mail"}, {"Role"}, {"State"}, {"Since"}, {"Seen"}});
  std::string after;
  while (true) {
    MUSTER_TRY(const auto page, people.list("", after, kPage, io::unix_ms_now()));
    for (const auto& [person, seen_ms, runs] : page) {
      if (options.json) rows.push_back(person_json(person, seen_ms, runs));
      table.add_row({person.name, person.email, std::string(io::to_word(person.role)),
                     state_of(person), cli::local_time(person.created_ms),
                     seen_ms == 0 ? "never" : cli::local_time(seen_ms)});
      after = io::key_of(person.name);
    }
    if (page.size() < kPage) break;
  }
  std::cout << (options.json ? Json{{"users", rows}}.dump(-1, ' ', true) + "\n" : table.text());
  return {};
}

Status tell_server(const UserOptions& options, const std::string& name, bool is_disabled) {
  cli::ServerAddress server = options.server;
  const Path token_file = server_folder(options.state_dir) / "operator.token";
  if (server.token_file.empty() && std::filesystem::exists(token_file))
    server.token_file = token_file.string();
  MUSTER_TRY(const auto access, server.access());
  pb::SetAccount account;
  account.set_name(name);
  account.set_state(is_disabled ? pb::SetAccount::STATE_DISABLED : pb::SetAccount::STATE_ENABLED);
  return client::PoolClient(access).set_account(account);
}

Status set_disabled(const UserOptions& options, bool is_disabled) {
  MUSTER_TRY(const auto database, options.database());
  io::SharedConnection connection(database);
  io::People people(connection);
  MUSTER_TRY(const io::Person person, find_user(people, options.name));
  MUSTER_TRY(const auto changed,
             people.change(person.id, {.role = {}, .is_disabled = is_disabled}, command_line()));
  if (changed == io::People::Changed::kOnlyOperator) {
    return fail(Code::kUnsupported, person.name +
                                        " is the pool's only operator; first create another with "
                                        "'muster user create --role operator'");
  }
  MUSTER_TRY(const auto tokens, io::TokenArchive(connection).unrevoked_ids(person.name));
  // A server reads the accounts at its start. That of an SQLite database locks its directory.
  const bool is_server_down =
      !database.is_postgres() && options.state.database.empty() &&
      io::StateDir::open(server_folder(options.state_dir), "server").has_value();
  const Status told = is_server_down ? Status() : tell_server(options, person.name, is_disabled);
  if (!told && !tokens.empty()) {
    return fail(told.error().code,
                "the account is changed, but its tokens follow only at the server's next start; if "
                "the server is running, repeat the command with its --ip (" +
                    told.error().message + ")");
  }
  if (options.json) {
    const Json result{{"user", person.id}, {"name", person.name}, {"tokens", tokens}};
    std::cout << result.dump(-1, ' ', true) << "\n";
    return {};
  }
  std::cout << person.name
            << (is_disabled ? " is signed out everywhere and can no longer sign in"
                            : " can sign in again")
            << "\n";
  if (!tokens.empty())
    std::cout << "the user's tokens and logins " << (is_disabled ? "are suspended" : "work again")
              << "\n";
  return {};
}

CLI::App* add(CLI::App& user, const char* name, const char* what,
              const std::shared_ptr<UserOptions>& options) {
  auto* command = user.add_subcommand(name, what);
  command->add_option("--state_dir", options->state_dir,
                      "The state directory of the server or of 'muster up' (default: "
                      "~/.local/state/muster/server)");
  add_database_flag(*command, options->state);
  command->add_flag("--json", options->json, "Print JSON instead of text");
  return command;
}

void add_user_name(CLI::App& command, UserOptions& options) {
  command.add_option("NAME", options.name, "The user's name")
      ->required()
      ->check(cli::line_of_text(cli::kMostNameBytes));
}

void add_user_role(CLI::App& command, UserOptions& options) {
  command
      .add_option("--role", options.role,
                  "A lender can lend machines, a researcher can also evaluate models, and an "
                  "operator can do everything")
      ->check(CLI::IsMember({"lender", "researcher", "operator"}))
      ->capture_default_str();
}

void add_website_url(CLI::App& command, UserOptions& options) {
  constexpr size_t kMaxUrlBytes = 500;
  const auto check_scheme = [](const std::string& url) {
    return url.starts_with("http://") || url.starts_with("https://")
               ? ""
               : "must begin with http:// or https://";
  };
  command.add_option("--url", options.url, "The website's public URL, for the link")
      ->type_name("URL")
      ->check(cli::line_of_text(kMaxUrlBytes))
      ->check(CLI::Validator(check_scheme, ""))
      ->capture_default_str();
}

CLI::App* add_invite_command(CLI::App& user, const std::shared_ptr<UserOptions>& options) {
  auto* command =
      add(user, "invite",
          "Print a link that creates one account, and email it if a mailer is running", options);
  command->add_option("EMAIL", options->email, "The address to invite")
      ->required()
      ->check(cli::line_of_text(io::kMostAddressBytes));
  add_user_role(*command, *options);
  add_website_url(*command, *options);
  command->add_flag("--revoke", options->revoke, "Revoke the address's invitation instead");
  command->footer("Example:\n  muster user invite bob@example.org --url https://pool.example.org");
  return command;
}

CLI::App* add_confirm_command(CLI::App& user, const std::shared_ptr<UserOptions>& options) {
  auto* command =
      add(user, "confirm", "Confirm a new account or a new address without an email", options);
  add_user_name(*command, *options);
  command
      ->add_option("--role", options->new_role,
                   "Also set the role. An operator owns the runs that are submitted on the "
                   "server's machine")
      ->check(CLI::IsMember({"lender", "researcher", "operator"}));
  command->footer("Example:\n  muster user confirm Bob");
  return command;
}

CLI::App* add_reset_command(CLI::App& user, const std::shared_ptr<UserOptions>& options) {
  auto* command = add(user, "reset", "Print a link with which a user sets a new password", options);
  add_user_name(*command, *options);
  add_website_url(*command, *options);
  command->footer("Example:\n  muster user reset Bob --url https://pool.example.org");
  return command;
}

}  // namespace

void add_user_commands(CLI::App& app, cli::Commands& commands) {
  constexpr const char* kExample =
      "Example:\n  muster user create Ada --email ada@example.org --role operator";
  auto* user = app.add_subcommand(
      "user", "Create, invite, confirm, list, disable or enable website accounts");
  user->require_subcommand(1);
  user->footer(kExample);
  const auto creating = std::make_shared<UserOptions>(), listing = std::make_shared<UserOptions>(),
             disabling = std::make_shared<UserOptions>();
  auto* made =
      add(*user, "create", "Create an account; the command asks for its password", creating);
  made->add_option("NAME", creating->name, "The user's public name")
      ->required()
      ->check(cli::line_of_text(cli::kMostNameBytes));
  made->add_option("--email", creating->email, "The user's email address")
      ->required()
      ->check(cli::line_of_text(io::kMostAddressBytes));
  add_user_role(*made, *creating);
  made->add_flag("--password_stdin", creating->password_stdin,
                 "Read the password from the first line of standard input");
  made->footer(kExample);
  auto* listed = add(*user, "list", "List all accounts by name", listing);
  listed->alias("ls");  // As tokens and machines are listed.
  listed->footer("Example:\n  muster user list --json");
  auto* disabled = add(
      *user, "disable",
      "Sign a user out, block further sign-ins, and suspend their tokens and logins", disabling);
  auto* enabled =
      add(*user, "enable", "Restore a disabled user's account, tokens and logins", disabling);
  for (CLI::App* command : {disabled, enabled}) {
    add_user_name(*command, *disabling);
    cli::add_server_flags(*command, disabling->server);
    command->footer("Example:\n  muster user " + command->get_name() + " Ada");
  }
  const auto admitting = std::make_shared<UserOptions>();
  const auto* invited = add_invite_command(*user, admitting);
  const auto* confirmed = add_confirm_command(*user, admitting);
  const auto* reset = add_reset_command(*user, admitting);
  commands["user"] = [=] {
    if (invited->parsed()) return invite_user(*admitting);
    if (confirmed->parsed()) return confirm_user(*admitting);
    if (reset->parsed()) return reset_user_password(*admitting);
    if (made->parsed()) return create(*creating);
    return listed->parsed() ? list(*listing) : set_disabled(*disabling, disabled->parsed());
  };
}

}  // namespace muster::apps
