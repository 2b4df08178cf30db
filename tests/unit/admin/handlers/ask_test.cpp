#include "admin/handlers/ask.hpp"

#include <string>
#include <thread>

#include <asio/executor_work_guard.hpp>
#include <doctest/doctest.h>

using namespace tandemq;

TEST_CASE("a question runs on the core thread, and its value or error comes back") {
  asio::io_context core;
  const auto running = asio::make_work_guard(core);
  std::thread thread([&core] { core.run(); });
  const Result<std::thread::id> id = ask_core(core, [] { return std::this_thread::get_id(); });
  CHECK((id.value() == thread.get_id()));
  const Result<int> refused = ask_core(core, []() -> Result<int> { return failure("No."); });
  CHECK(refused.error().text == "No.");
  const auto start = [&core](const Reply<int>& reply) { asio::post(core, [reply] { reply(7); }); };
  CHECK(ask_core_later<int>(core, start, kCoreTimeout).value() == 7);
  core.stop();
  thread.join();
}

TEST_CASE("a caller gives up after its timeout, or when the core stops") {
  asio::io_context core;
  const auto question = [] { return 1; };
  CHECK(
      ask_core(core, question, kCorePollInterval).error().text.starts_with("The broker does not"));
  core.run();  // The question is answered, although its caller has gone.
  core.stop();
  CHECK(ask_core(core, question).error().text.starts_with("The broker is stopping"));
}
