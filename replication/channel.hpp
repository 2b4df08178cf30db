// Channel: one connection between the two nodes, as bytes. Both sides greet each other with a
// nonce, prove that they know the secret of the cluster, and from then on exchange frames, each
// with a tag that covers its number: a damaged, truncated, replayed, reordered, forged or oversized
// frame ends the connection and never becomes a Frame. README.md draws the bytes. It does not
// encrypt. peer_link does, with TLS, which then replaces the tags (see bind()). It knows no socket,
// clock or randomness. Pure; one thread.
//
// Mutual challenge-response with HMAC-SHA256, as SCRAM (RFC 5802) and TLS-PSK have it: each side's
// proof covers both greetings whole, so neither can be played back or reflected.
#pragma once

#include "access/digest.hpp"
#include "base/result.hpp"
#include "replication/protocol.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>

namespace tandemq {

// The range of protocol versions that this build offers in its greeting.
inline constexpr std::uint16_t kProtocolOldest = 9;
inline constexpr std::uint16_t kProtocolNewest = 9;
inline constexpr std::size_t kNonceBytes = 32;
inline constexpr std::size_t kHandshakeBytesMax = 1'024;  // Of one step, before the proof.

class Channel {
 public:
  enum class Side : std::uint8_t { dialler, acceptor };
  struct Identity {
    std::string cluster;  // At most 255 bytes each.
    std::string node;
    std::string secret;  // Also under TLS, where any certificate of the authority gets this far.
    std::string nonce;   // kNonceBytes of it, random, for this connection only.
    // An acceptor takes a dialler that knows this one, too. Empty: there is none.
    std::string other_secret{};
  };

  Channel(Side side, Identity us);
  // Sets a secret of the connection below: the channel binding of TLS (RFC 9266). The proofs cover
  // it, so a relay between two connections fails. TLS then protects the frames, so they have no
  // tag. Call it before the first receive().
  void bind(std::string below) { below_ = std::move(below); }

  // Appends what has to be sent now, and forgets it.
  void take_output(std::string& out);
  [[nodiscard]] std::size_t output_size() const { return output_.size(); }
  // `visit` is called with each frame that is whole and true. The error ends the connection; it is
  // a sentence for the log that names the peer's claim and what did not fit. What is left to send
  // may still be sent: it lets a peer know that its proof was wrong.
  Result<void> receive(ByteView bytes, const std::function<void(Frame&&)>& visit);
  void send(const Frame& frame);  // Only when it is open.

  [[nodiscard]] bool is_open() const {
    return phase_ == Phase::open;
  }                                                                 // The peer has proved itself.
  [[nodiscard]] const std::string& peer() const { return peer_; }   // The node id that it claims.
  [[nodiscard]] std::uint16_t version() const { return version_; }  // The highest that both speak.

 private:
  enum class Phase : std::uint8_t {
    greeting,  // The peer's greeting is awaited.
    proof,     // Its proof is awaited. The acceptor gives its own only after it has seen that.
    open,      // Frames.
    failed,    // error_ says why; nothing more is taken.
  };
  static constexpr std::size_t kTagBytes = 16;
  // Of one direction.
  struct Tags {
    std::array<char, kTagBytes> next(ByteView frame);  // Of the frame with its length.

    HmacSha256 hmac;
    std::uint64_t number = 0;  // Of the next frame.
  };

  // Of the step at the beginning of `have`; of its head, as long as the head is not whole.
  [[nodiscard]] Result<std::size_t> step_size(ByteView have) const;
  Result<void> on_step(ByteView step, const std::function<void(Frame&&)>& visit);
  Result<void> on_greeting(ByteView step);
  Result<void> on_proof(ByteView step);
  Result<void> on_frame(ByteView step, const std::function<void(Frame&&)>& visit);
  [[nodiscard]] std::string proof_of(Side side) const;
  [[nodiscard]] Tags tags_of(Side sender) const;
  Result<void> fail(const std::string& why);

  Side side_;
  Identity us_;
  Phase phase_ = Phase::greeting;
  std::string error_;
  std::string peer_;
  std::uint16_t version_ = 0;
  std::string below_;         // See bind().
  std::string greetings_;     // Ours; then both whole, the dialler's first.
  std::optional<Tags> sent_;  // Both are empty if the frames have no tags.
  std::optional<Tags> received_;
  std::uint64_t frames_received_ = 0;
  std::string input_;  // A step that is not whole yet.
  std::string output_;
};

}  // namespace tandemq
