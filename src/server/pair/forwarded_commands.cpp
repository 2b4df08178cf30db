#include "server/pair/forwarded_commands.hpp"

#include "base/os/thread_name.hpp"
#include "base/text.hpp"

#include <exception>
#include <utility>

#include <asio/post.hpp>

namespace tandemq {
namespace {

// This exceeds the number of threads that the standby's admin socket and console can have waiting.
constexpr std::size_t kForwardedMax = 128;

}  // namespace

void ForwardedCommands::start(Handler handler) {
  handler_ = std::move(handler);
  workers_.emplace(kForwardedMax, [] { name_thread("forwarded"); });
}

void ForwardedCommands::stop() {
  workers_.reset();
  // The core thread's queue may still hold these jobs, and it outlives the objects that a source
  // uses.
  for (const auto& job : busy_) job->source = nullptr;
  jobs_.clear();
}

void ForwardedCommands::connect(const std::shared_ptr<PeerLink>& link) {
  disconnect();
  link_ = link;
}

void ForwardedCommands::disconnect() {
  while (!jobs_.empty()) end(jobs_.begin()->first);
  parts_ = {};
  link_.reset();
}

bool ForwardedCommands::on_frame(Frame& frame) {
  auto* const part = std::get_if<CommandPart>(&frame);
  if (part == nullptr) return false;
  const std::uint64_t number = part->number;
  if (part->kind == CommandPart::Kind::next) send_next_page(number);
  if (part->kind == CommandPart::Kind::cancel) end(number);
  if (auto request = parts_.receive(std::move(*part))) begin(number, std::move(*request));
  flush();
  return true;
}

void ForwardedCommands::begin(std::uint64_t number, PartedText request) {
  if (request.empty()) return refuse(number, "The command is too large: run it on the primary.");
  if (jobs_.size() >= kForwardedMax || jobs_.contains(number))
    return refuse(number, "The command was not run: too many forwarded ones are running.");
  const auto link = link_.lock();
  if (!link) return;
  run(number, jobs_[number] = std::make_shared<Job>(),
      [this, node = link->peer(),
       text = std::make_shared<PartedText>(std::move(request))](Job& job) {
        Result<Json> page = handler_(join(*text, ""), node, job.source);
        return page ? std::move(*page) : encode_error(page.error());
      });
}

void ForwardedCommands::send_next_page(std::uint64_t number) {
  const auto found = jobs_.find(number);
  if (found == jobs_.end() || busy_.contains(found->second) || !found->second->source)
    return refuse(number, "The primary has no further rows of this command.");
  run(number, found->second, [](Job& job) {
    Json page = job.source();
    if (!page.value("more", false)) job.source = nullptr;
    return page;
  });
}

// A worker destroys the source, because that may block. If the job is busy, run() does it later.
void ForwardedCommands::end(std::uint64_t number) {
  const auto ended = jobs_.extract(number);
  if (!ended || busy_.contains(ended.mapped()) || !ended.mapped()->source) return;
  run(number, ended.mapped(), [](Job& job) {
    job.source = nullptr;
    return Json::object();
  });
}

void ForwardedCommands::run(std::uint64_t number, const std::shared_ptr<Job>& job, Work work) {
  const auto finish = [this, number, job](PartedText page) {
    busy_.erase(job);
    const auto found = jobs_.find(number);
    if (found == jobs_.end() || found->second != job) {
      if (job->source) static_cast<void>(workers_->run([job] { job->source = nullptr; }));
      return;
    }
    parts_.put(number, std::move(page));
    flush();
  };
  busy_.insert(job);
  const auto on_worker = [this, job, work = std::move(work), finish] {
    PartedText page;
    try {
      page = split_into_parts(json_text(work(*job)));
    } catch (const std::exception&) {
      page = split_into_parts(json_text(encode_error({kFailedOnPrimary})));
    }
    asio::post(core_, [finish, page = std::move(page)]() mutable { finish(std::move(page)); });
  };
  if (workers_ && workers_->run(on_worker)) return;
  busy_.erase(job);
  jobs_.erase(number);
  refuse(number, "The primary cannot start a thread for the command.");
}

void ForwardedCommands::refuse(std::uint64_t number, const std::string& error) {
  parts_.put(number, split_into_parts(json_text(encode_error({error}))));
}

void ForwardedCommands::flush() {
  const auto link = link_.lock();
  if (!link || !link->is_open()) return disconnect();
  for (CommandPart& part : parts_.take_frames()) link->send(std::move(part));
}

}  // namespace tandemq
