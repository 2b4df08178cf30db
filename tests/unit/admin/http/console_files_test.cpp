#include "admin/http/console_files.hpp"

#include "tests/tidy/source.hpp"

#include <regex>
#include <string>
#include <utility>

#include <doctest/doctest.h>

using namespace tandemq;

TEST_CASE("the program has the files of the web console as they are checked in") {
  const std::pair<const char*, const char*> files[] = {
      {"/", "index.html"}, {"/console/app.js", "app.js"}, {"/console/style.css", "style.css"}};
  for (const auto& [path, name] : files) {
    const ConsoleFile* const file = find_console_file(path);
    REQUIRE(file != nullptr);
    CHECK(file->bytes == tidy::read_file(std::string("src/admin/console/built/") + name));
  }
  CHECK(find_console_file("/console/") == nullptr);
  CHECK(etag_of(*find_console_file("/")) != etag_of(*find_console_file("/console/app.js")));
}

TEST_CASE("the page loads nothing but files of the program, as its policy demands") {
  const std::string page(find_console_file("/")->bytes);
  const std::regex link("(?:src|href)=\"([^\"]*)\"");
  int links = 0;
  for (std::sregex_iterator match(page.begin(), page.end(), link), end; match != end;
       ++match, ++links) {
    const std::string target = (*match)[1];
    const bool is_own = target.starts_with("data:") || target.starts_with("#") ||
                        find_console_file("/" + target) != nullptr;  // A proxy may add a path.
    CHECK_MESSAGE(is_own, target);
  }
  CHECK(links >= 2);
  CHECK(page.find("<style") == std::string::npos);
  CHECK(page.find("style=\"") == std::string::npos);
}
