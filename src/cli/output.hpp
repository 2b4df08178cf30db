// The output and the exit status of tandemqctl. Messages may quote files, clients and other nodes,
// so their control characters are escaped. Used by the main thread.
#pragma once

#include "base/json.hpp"
#include "base/result.hpp"
#include "cli/command_line.hpp"

#include <functional>
#include <string>
#include <string_view>
#include <vector>

namespace tandemq {

inline constexpr int kExitOk = 0;
inline constexpr int kExitFailure = 1;  // The broker refused the command, or the command failed.
inline constexpr int kExitUsage = 2;    // The command line is wrong, or no broker responds.

// Receives a description of each step of a long command.
using OnProgress = std::function<void(const std::string&)>;
// Returns a function that prints the steps of a command once that command has run for a second.
OnProgress late_progress();

// From now on, writes each error as {"error": TEXT} and each note as {"note": TEXT}, on one line.
// Both stay on the standard error, because the standard output may carry a backup or an export.
void use_json_for_errors();

// Writes text to the standard output at once, without escaping it.
void print_text(std::string_view text);
// Writes a line to the standard output at once.
void print_line(const std::string& text);
// Writes a line to the standard error.
void print_note(const std::string& text);
// Writes an error to the standard error, and returns kExitFailure.
int print_error(const std::string& text);
// Writes an error to the standard error, and returns kExitUsage.
int print_usage_error(const std::string& text);
// Writes an error to the standard error, and returns the exit status for its cause.
int print_error(const Error& error);
// Writes the reasons why a command has changed nothing, and returns kExitFailure.
int print_refusal(const std::vector<std::string>& reasons);

// Prints the rows as a table or, with --json, as JSON; or prints the error. Returns the exit
// status.
int print_rows(const Request& request, const Result<std::vector<Json>>& rows);
// Prints the record as text or, with --json, as JSON; or prints the error. Returns the exit status.
int print_record(const Request& request, const Result<Json>& record);
// Prints the message, with --json as {"done": ...}; or prints the error. Returns the exit status.
int print_message(const Request& request, const Result<std::string>& message);

}  // namespace tandemq
