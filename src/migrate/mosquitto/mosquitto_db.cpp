#include "migrate/mosquitto/mosquitto_db.hpp"

#include "base/fmt.hpp"

#include <variant>

namespace tandemq {
namespace {

constexpr std::uint8_t kMessageIdSize = 8;
constexpr std::uint64_t kReleaseEvery = 10'000;  // A number of chunks.

// Handles the chunks that hold no broker data, and passes all others to MosquittoLines.
struct ChunkReader {
  void add(const MosquittoConfiguration& chunk) { configuration = chunk; }
  void add(const MosquittoDamage&) {
    lines.notes().skip("Chunk", "its fields exceed its length", "damage");
  }
  void add(const MosquittoUnknownChunk& chunk) {
    lines.notes().skip("Chunk", "its kind is not known", fmt::format("kind {}", chunk.kind));
  }
  void add(const auto& chunk) { lines.add(chunk); }

  MosquittoLines& lines;
  MosquittoConfiguration configuration;
};

}  // namespace

Result<std::vector<std::string>> read_mosquitto_db(ByteView database,
                                                   const MosquittoDbOptions& options,
                                                   const MosquittoSinks& sinks) {
  auto chunks = MosquittoChunksView::open(database);
  if (!chunks) return failure(chunks.error().text);
  MosquittoLines lines(options);
  ChunkReader reader{lines, {kMessageIdSize, true}};
  std::uint64_t count = 0;
  while (const auto chunk = chunks->next()) {
    if (count++ % kReleaseEvery == 0 && sinks.release) sinks.release();
    std::visit([&reader](const auto& kind) { reader.add(kind); }, *chunk);
    if (reader.configuration.message_id_size != kMessageIdSize)
      return failure("Its message ids do not have 8 bytes.");
  }
  const bool has_shared = lines.has_shared_subscriptions();
  std::vector<std::string> report = lines.finish(sinks);
  if (chunks->torn_size() > 0)
    report.push_back(
        fmt::format("The file ends inside a chunk, {} bytes after its start: the rest is lost. "
                    "Compare it with a backup.",
                    chunks->torn_size()));
  if (!reader.configuration.is_clean_shutdown)
    report.emplace_back(
        "Mosquitto saved this file while running. Anything that it received later is missing.");
  report.emplace_back(
      "A mosquitto.db holds no wills, and no sessions that began with a clean start.");
  if (!has_shared)
    report.emplace_back(
        "The file holds no shared subscriptions, because Mosquitto does not save them: clients "
        "that had some have to subscribe again.");
  return report;
}

}  // namespace tandemq
