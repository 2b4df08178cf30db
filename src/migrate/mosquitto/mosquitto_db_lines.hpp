// MosquittoLines: converts the contents of a mosquitto.db or mosquitto.sqlite3 into importable
// lines. For any input, the lines are valid and have no dangling references. Skipped items are
// counted in a note. The input bytes must stay valid until finish(). Pure; one thread.
#pragma once

#include "base/time.hpp"
#include "base/wire.hpp"
#include "migrate/line.hpp"
#include "migrate/mosquitto/mosquitto_db_chunks.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace tandemq {

// Returns false for a client id that is not valid or is reserved here. Any client of a Mosquitto
// can call itself "$bridge/NAME", and its session must not become the session of that bridge.
bool is_importable_client(std::string_view client_id);

struct MosquittoDbOptions {
  Instant now;                   // Decides what has expired.
  Instant written_at;            // No message was published later; 2.0 keeps no other time of it.
  std::size_t queue_max = 1000;  // max_queued_messages of Mosquitto.
  // Sessions of its bridges that come over, and the names of the bridges here.
  std::map<std::string, std::string, std::less<>> bridges{};
};

// Get the lines in the order that migrate/line.hpp asks for.
struct MosquittoSinks {
  std::function<void(Line&&)> broker;
  std::function<void(Line&&)> bridges;  // Sessions of Mosquitto's own bridges.
  // Called periodically, so that input already read can be evicted from memory. Optional.
  std::function<void()> release = nullptr;
};

// Equal findings are counted and become one sentence with the first example.
class MosquittoNotes {
 public:
  void add(const std::string& what, std::string_view example);
  void skip(std::string_view what, std::string_view reason, std::string_view example);
  [[nodiscard]] std::vector<std::string> messages() const;

 private:
  struct Note {
    std::uint64_t count = 0;
    std::string example;
  };
  std::map<std::string, Note> notes_;
};

class MosquittoLines {
 public:
  explicit MosquittoLines(const MosquittoDbOptions& options) : options_(options) {}

  // Messages before what names them, clients before their subscriptions and deliveries.
  void add(const MosquittoMessage& chunk);
  void add(const MosquittoDelivery& chunk);
  void add(const MosquittoRetained& chunk);
  void add(const MosquittoSubscription& chunk);
  void add(const MosquittoClient& chunk);
  void add(WillLine&& will) { wills_.insert_or_assign(will.will.client_id, std::move(will)); }
  MosquittoNotes& notes() { return notes_; }
  [[nodiscard]] bool has_shared_subscriptions() const;

  // Writes all lines and returns the notes.
  std::vector<std::string> finish(const MosquittoSinks& sinks);

 private:
  using Sink = std::function<void(Line&&)>;
  using Written = std::vector<bool>;  // Messages, by their place in wanted_.

  struct Client {
    SessionLine session;
    std::map<std::string, SubscriptionLine, std::less<>> subscriptions;  // By filter.
    // Both name their messages by the ids of the file, and no client: there may be millions.
    std::vector<QueuedLine> inflight;
    std::vector<QueuedLine> waiting;
    std::set<std::uint16_t> packet_ids;  // Those in flight.
  };
  // A QoS 2 message that the broker has accepted and, until its PUBREL, not delivered.
  struct PendingPublish {
    std::uint64_t message = 0;
    std::string client;
  };

  Client* find(ByteView client);
  void add_incoming(Client& client, const MosquittoDelivery& chunk);
  void route(const PendingPublish& pending);
  static void offer(Client& client, const MosquittoMessage& message, bool own,
                    std::set<std::string>& groups);
  void number_messages();
  [[nodiscard]] std::size_t index_of(std::uint64_t id) const;  // In wanted_.
  [[nodiscard]] MessageId new_id(std::uint64_t id) const;
  MessageRef message_of(const MosquittoMessage& chunk);
  void write_message(const Sink& sink, std::uint64_t id, Written& written);
  void write_client(const Sink& sink, Client& client, Written& written);
  bool is_worth_keeping(const Client& client);
  static void rename(Client& client, const std::string& name);
  void inspect(const Client& client);  // For the report.
  [[nodiscard]] std::vector<std::string> report() const;

  MosquittoDbOptions options_;
  std::map<std::uint64_t, MosquittoMessage> messages_;          // By the id of the file.
  std::map<std::string, Client, std::less<>> clients_;          // By client id.
  std::map<std::string, std::uint64_t, std::less<>> retained_;  // By topic.
  std::map<std::string, WillLine, std::less<>> wills_;          // By client id.
  std::vector<PendingPublish> pending_;
  std::vector<std::uint64_t>
      referenced_;  // Ids of the messages that something refers to, in order.
  MosquittoNotes notes_;
  std::vector<std::string> full_;  // Nearly full queues, as the report names them.
};

}  // namespace tandemq
