#include "cli/output.hpp"

#include "base/utf8.hpp"
#include "cli/printer.hpp"
#include "cli/terminal.hpp"

#include <chrono>
#include <iostream>

namespace tandemq {
namespace {

bool reports_in_json = false;

void write_to_stderr(const char* json_key, std::string_view prefix, const std::string& text) {
  if (reports_in_json)
    std::cerr << json_text(Json{{json_key, text}}) << "\n";
  else
    std::cerr << prefix << sanitize_lines(text) << "\n";
}

}  // namespace

void use_json_for_errors() {
  reports_in_json = true;
}

void print_text(std::string_view text) {
  std::cout << text << std::flush;
}

void print_line(const std::string& text) {
  std::cout << sanitize_lines(text) << std::endl;
}

void print_note(const std::string& text) {
  write_to_stderr("note", "", text);
}

int print_error(const std::string& text) {
  write_to_stderr("error", "tandemqctl: ", text);
  return kExitFailure;
}

int print_usage_error(const std::string& text) {
  print_error(text);
  return kExitUsage;
}

int print_error(const Error& error) {
  const bool was_run = error.cause != Error::Cause::no_broker && error.cause != Error::Cause::usage;
  return was_run ? print_error(error.text) : print_usage_error(error.text);
}

int print_refusal(const std::vector<std::string>& reasons) {
  for (const std::string& one : reasons) print_error(one);
  return print_error("Nothing was changed.");
}

int print_rows(const Request& request, const Result<std::vector<Json>>& rows) {
  if (!rows) return print_error(rows.error());
  Printer printer(*request.command, request.json, false, stdout_screen());
  for (const Json& row : *rows) std::cout << printer.add_line(json_text(row), request.now);
  print_text(printer.finish(true, request.now));
  return kExitOk;
}

int print_record(const Request& request, const Result<Json>& record) {
  return record ? print_rows(request, std::vector<Json>(1, *record)) : print_error(record.error());
}

int print_message(const Request& request, const Result<std::string>& message) {
  if (!message) return print_error(message.error());
  print_line(request.json ? json_text(Json{{"done", *message}}) : *message);
  return kExitOk;
}

OnProgress late_progress() {
  return [begin = std::chrono::steady_clock::now()](const std::string& text) {
    if (std::chrono::steady_clock::now() - begin >= 1s) print_note(text);
  };
}

}  // namespace tandemq
