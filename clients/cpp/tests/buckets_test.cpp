#include "buckets.hpp"

#include <gtest/gtest.h>

#include <array>
#include <fstream>
#include <sstream>

namespace {

std::string percent_decoded(std::string text) {
  for (auto at = text.find('%'); at != std::string::npos; at = text.find('%', at + 1)) {
    text.replace(at, 3, 1, static_cast<char>(std::stoi(text.substr(at + 1, 2), nullptr, 16)));
  }
  return text;
}

TEST(Buckets, match_the_shared_vectors) {
  using concordkv::v1::Partitioning;
  std::ifstream file(CONCORDKV_BUCKET_VECTORS);
  int vectors = 0;
  for (std::string line; std::getline(file, line);) {
    if (line.starts_with('#')) {
      continue;
    }
    std::istringstream row(line);
    std::array<std::string, 6> columns;
    for (auto& column : columns) {
      std::getline(row, column, '\t');
    }
    Partitioning::Input input{};
    ASSERT_TRUE(Partitioning::Input_Parse(columns[0], &input));
    Partitioning partitioning;
    partitioning.set_input(input);
    partitioning.set_path_parts(static_cast<std::uint32_t>(std::stoul(columns[1])));
    const auto bucket =
        concordkv::detail::bucket_of(partitioning, percent_decoded(columns[2]), percent_decoded(columns[3]));
    EXPECT_EQ(bucket ? std::to_string(*bucket) : "-", columns[5]) << line;
    vectors++;
  }
  EXPECT_GT(vectors, 0);
}

}  // namespace
