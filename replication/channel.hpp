// Channel: the byte-level protocol of one connection between two nodes. Both sides send a greeting
// with a nonce, prove that they know the cluster's secret, and then exchange frames. Each frame's
// tag covers its number, so a damaged, truncated, replayed, reordered, forged or oversized frame
// ends the connection and is never delivered. docs/internals/replication-protocol.md specifies the
// bytes.
//
// The handshake is a mutual challenge-response with HMAC-SHA256, as in SCRAM (RFC 5802) and
// TLS-PSK. Each proof covers both greetings in full, so it cannot be replayed or reflected. Channel
// does not encrypt; PeerLink adds TLS, which then replaces the tags (see bind()). It uses no
// socket, clock or randomness. Pure; owned by PeerLink, one thread.
#pragma once

#include "access/digest.hpp"
#include "base/result.hpp"
#include "replication/protocol_9.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

namespace tandemq {

// The range of protocol versions that this build offers in its greeting.
inline constexpr std::uint16_t kProtocolOldest = 9;
inline constexpr std::uint16_t kProtocolNewest = 10;
inline constexpr std::size_t kNonceBytes = 32;
inline constexpr std::size_t kHandshakeBytesMax = 1'024;  // The maximum size of a greeting.

class Channel {
 public:
  enum class Side : std::uint8_t { dialler, acceptor };
  struct Identity {
    std::string cluster;  // `cluster` and `node` have at most 255 bytes each.
    std::string node;
    // Required even with TLS, which admits any certificate that the authority has signed.
    std::string secret;
    std::string nonce;  // kNonceBytes random bytes, used for this connection only.
    // A second secret that an acceptor also accepts. Empty: there is none.
    std::string other_secret{};
    // For an acceptor with a secret for each peer: returns those of the node in the greeting. They
    // replace the two above, unless there are none.
    std::function<std::vector<std::string>(const std::string& node)> secrets_of{};
  };

  Channel(Side side, Identity us);
  // Sets the TLS channel binding (RFC 9266). The handshake's proofs cover it, so a relay between
  // two connections fails. TLS then protects the frames, so they have no authentication tag. Call
  // it before the first receive().
  void bind(std::string below) { below_ = std::move(below); }

  // Moves the pending output to the end of `out`.
  void take_output(std::string& out);
  void take_output(SplicedBytes& out);  // Replaces `out` instead, and copies nothing.
  [[nodiscard]] std::size_t output_size() const { return output_.size(); }
  // Processes received bytes, and calls `visit` with each complete, authentic frame. An error ends
  // the connection; its text is for the log. Remaining output may still be sent, which tells a peer
  // that its proof was wrong.
  Result<void> receive(ByteView bytes, const std::function<void(Frame&&)>& visit);
  // Returns the space for more of an incomplete frame, which may be empty. If the next bytes
  // are placed at its start, neither receive() nor the frame's records copy them.
  [[nodiscard]] std::span<char> input_space() {
    return {input_.buffer.get() + input_.received, input_.size - input_.received};
  }
  // Queues `frame`, as far as the peer's version can express it. Requires is_open().
  void send(const Frame& frame);

  // Returns whether the peer has authenticated itself and nothing has failed since.
  [[nodiscard]] bool is_open() const { return phase_ == Phase::open; }
  // Returns the node.id that the peer claims.
  [[nodiscard]] const std::string& peer() const { return peer_; }
  // Returns the highest protocol version that both sides support.
  [[nodiscard]] std::uint16_t version() const { return version_; }

 private:
  enum class Phase : std::uint8_t {
    greeting,  // Waiting for the peer's greeting.
    proof,     // Waiting for the peer's proof. The acceptor sends its own only afterwards.
    open,      // Frames are exchanged.
    failed,    // All further input is rejected with error_.
  };
  static constexpr std::size_t kTagBytes = 16;
  // The tag generator for one direction.
  struct Tags {
    // Returns the authentication tag of `frame`, which includes its length prefix, and advances the
    // frame number.
    std::array<char, kTagBytes> next(ByteView frame);

    HmacSha256 hmac;
    std::uint64_t number = 0;  // The number of the next frame.
  };

  struct PartialStep {
    std::shared_ptr<char[]> buffer;  // Null between steps.
    std::size_t size = 0;
    std::size_t received = 0;
  };

  // Moves the start of `bytes` to input_, as far as they belong to a step of `size` bytes.
  void keep_input(ByteView& bytes, std::size_t size);
  // Returns the size of the step (greeting, proof or frame) at the start of `have`. While the
  // step's header is incomplete, returns the size of the header.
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
  Protocol9 protocol_9_;
  std::string below_;         // See bind().
  std::string greetings_;     // Our greeting at first; later both greetings, the dialler's first.
  std::optional<Tags> sent_;  // Both are empty if the frames have no tags.
  std::optional<Tags> received_;
  std::uint64_t frames_received_ = 0;
  PartialStep input_;
  SplicedBytes output_;
};

}  // namespace tandemq
