#include "daemon/node/provider_keys.hpp"

#include <doctest/doctest.h>

using namespace tandemq;

TEST_CASE("an unreadable stored key set is reported once, and a deleted one is not") {
  int errors = 0;
  Logger logger([&errors](LogLevel, std::string_view) { ++errors; });
  const NodeSettings settings{};
  State state;
  ProviderKeys keys(settings, state.config(), logger);
  for (const char* note : {"issuer \nnot JSON", "issuer \n{\"keys\":[]}", "one line", ""}) {
    errors = 0;
    state.apply(ConfigPut{config_note_key(ConfigNote::provider_keys), note});
    keys.load();
    keys.load();
    CHECK(errors == (std::string_view(note).empty() ? 0 : 1));
  }
}
