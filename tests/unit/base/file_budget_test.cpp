#include "base/file_budget.hpp"

#include <initializer_list>

#include <doctest/doctest.h>

using namespace tandemq;

TEST_CASE("clients get the files that the node does not need") {
  CHECK(split_file_limit(20'000).clients == 19'800);
  CHECK(split_file_limit(1'048'576).clients == 1'043'234);
  CHECK(split_file_limit(1'024).clients == 860);
  for (const std::uint64_t most : {256U, 1'024U, 20'000U, 1'048'576U}) {
    const FileBudget shares = split_file_limit(most);
    CHECK(shares.clients + shares.pending + shares.tables + 100 == most);
  }
}

TEST_CASE("only the network threads beyond the sixth need extra files") {
  for (const std::uint32_t threads : {0U, 1U, 6U}) CHECK(extra_net_thread_files(threads) == 0);
  CHECK(extra_net_thread_files(7) == 5);
  CHECK(extra_net_thread_files(128) == 610);
}

TEST_CASE("with hardly any files a few clients can connect nevertheless") {
  CHECK(split_file_limit(0).clients == 16);
  CHECK(split_file_limit(100).clients == 16);
}
