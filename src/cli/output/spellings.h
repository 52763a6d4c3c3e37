#pragma once

#include <CLI/CLI.hpp>
#include <string>

// What a user probably meant by a word that a command does not take, in the command's own flags.
// Each function returns an empty string if it has no guess.
namespace muster::cli {

// "--gen_kwargs max_gen_toks=9" for the flag "--max_tokens" and the value "9", which may be empty.
// For a typing error, the nearest flag.
std::string spelling_of_flag(const CLI::App& command, const std::string& flag,
                             const std::string& value);

// "--llm_name gpt2" for "gpt2", and "--tasks piqa" for "piqa".
std::string spelling_of_argument(const CLI::App& command, const std::string& word);

}  // namespace muster::cli
