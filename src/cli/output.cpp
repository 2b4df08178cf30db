#include "cli/output.hpp"

#include "base/utf8.hpp"
#include "cli/printer.hpp"
#include "cli/terminal.hpp"

#include <iostream>

namespace tandemq {

void print_text(std::string_view text) {
  std::cout << text << std::flush;
}

void say(const std::string& text) {
  std::cout << sanitize_lines(text) << std::endl;
}

void inform(const std::string& text) {
  std::cerr << sanitize_lines(text) << "\n";
}

int complain(int status, const std::string& text) {
  inform("tandemqctl: " + text);
  return status;
}

int complain(const Error& error) {
  const bool was_run = error.cause != Error::Cause::no_broker && error.cause != Error::Cause::usage;
  return complain(was_run ? kRefused : kWrongUse, error.text);
}

int refuse(const std::vector<std::string>& reasons) {
  for (const std::string& one : reasons) complain(kRefused, one);
  return complain(kRefused, "Nothing was changed.");
}

int print_rows(const Request& request, const Result<std::vector<Json>>& rows) {
  if (!rows) return complain(rows.error());
  Printer printer(*request.command, request.json, false, screen_of_output());
  for (const Json& row : *rows) std::cout << printer.take(json_text(row), request.now);
  print_text(printer.finish(true, request.now));
  return kDone;
}

int print_record(const Request& request, const Result<Json>& record) {
  return record ? print_rows(request, std::vector<Json>(1, *record)) : complain(record.error());
}

int print_message(const Request& request, const Result<std::string>& message) {
  if (!message) return complain(message.error());
  say(request.json ? json_text(Json{{"done", *message}}) : *message);
  return kDone;
}

}  // namespace tandemq
