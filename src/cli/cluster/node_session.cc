#include "cli/cluster/node_session.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <chrono>
#include <sstream>

#include "base/address.h"
#include "base/byte_size.h"
#include "base/digest.h"
#include "base/printable.h"

namespace muster::cli {
namespace {

constexpr size_t kMaxNodeLineBytes = size_t{64} << 10, kMaxNodeTextBytes = 1500;
constexpr std::chrono::seconds kNodeCleanupWait{3};

}  // namespace

NodeSession::NodeSession(size_t slot, const NodeSetup& setup, const NodePipes& pipes,
                         ShippedProgram& program)
    : slot_(slot),
      files_(WorkerSlot::at(setup.folder, slot)),
      setup_(setup),
      pipes_(pipes),
      program_(program),
      flags_(setup.flags),
      thread_([this] { run(); }) {}

NodeSession::~NodeSession() {
  stop();
  thread_.join();
}

void NodeSession::stop() {
  const std::scoped_lock lock(mutex_);
  is_stopped_ = true;
  if (socket_ >= 0) ::shutdown(socket_, SHUT_WR);
}

BatchJob NodeSession::job() const {
  const std::scoped_lock lock(mutex_);
  return job_;
}

NodeState NodeSession::state() const {
  const std::scoped_lock lock(mutex_);
  return state_;
}

void NodeSession::run() {
  const auto pipe = pipes_.open(slot_);
  const Status ended = pipe ? converse(*pipe) : fail(pipe.error());
  const std::scoped_lock lock(mutex_);
  socket_ = -1;
  state_ = {.name = state_.name, .is_starting = false};
  job_.advice.clear();
  if (is_stopped_ || ended) {
    job_.phase = is_stopped_ ? BatchJob::Phase::kStopped : BatchJob::Phase::kExited;
    return;
  }
  job_.phase = BatchJob::Phase::kFailed;
  job_.failure = state_.name.empty() ? ended.error() : ended.error().in(state_.name);
}

// After a refusal or stop() it reads on, because the end of the pipe shows that the node is clean.
Status NodeSession::converse(const NodePipe& pipe) {
  using Clock = std::chrono::steady_clock;
  const timeval send_timeout{kNodeSilence / seconds(1), 0};
  ::setsockopt(pipe.socket.fd, SOL_SOCKET, SO_SNDTIMEO, &send_timeout, sizeof send_timeout);
  {
    const std::scoped_lock lock(mutex_);
    if (is_stopped_) return {};
    socket_ = pipe.socket.fd;
  }
  for (const NodeMessage& message : pipe.known) MUSTER_TRY_STATUS(on_message(message));
  send(program_.start_script(pipe.is_here));
  const Descriptor log(::open(files_.log().c_str(), O_WRONLY | O_APPEND | O_CLOEXEC));
  Status refusal;
  std::string line;
  Clock::time_point heard_at = Clock::now(), sent_at = heard_at,
                    leave_at = Clock::time_point::max();
  while (Clock::now() < leave_at) {
    if ((is_stopped_ || !refusal) && leave_at == Clock::time_point::max()) {
      ::shutdown(socket_, SHUT_WR);
      // A node that does not answer would only delay the command's end.
      if (!has_shell_ || Clock::now() - heard_at > 2 * kNodeHeartbeat) break;
      leave_at = Clock::now() + kNodeCleanupWait;
    }
    if (has_orders_ && Clock::now() - sent_at >= kNodeHeartbeat) {
      send("\n");
      sent_at = Clock::now();
    }
    constexpr int kPollMs = 200;
    if (pollfd wait{socket_, POLLIN, 0}; ::poll(&wait, 1, kPollMs) <= 0) {
      if (is_pending_ || Clock::now() - heard_at < kNodeSilence) continue;
      return fail(
          Code::kUnavailable,
          fmt::format("it has been silent for {} s; check the network{}", kNodeSilence / seconds(1),
                      has_shell_ ? "" : ", and that its shell's start-up files return"));
    }
    std::array<char, 8192> piece{};
    const ssize_t size = ::read(socket_, piece.data(), piece.size());
    if (size <= 0) break;
    for (const char letter : std::string_view(piece.data(), static_cast<size_t>(size))) {
      if (letter != '\n' && letter != '\r' && line.size() < kMaxNodeLineBytes) line += letter;
      if (letter != '\n' || line.empty()) continue;
      if (refusal) refusal = on_line(line);
      if (!parse_node_line(line)) ::dprintf(log.fd, "%s\n", line.c_str());
      line.clear();
    }
    heard_at = Clock::now();
  }
  return refusal ? outcome() : refusal;
}

Status NodeSession::on_line(const std::string& line) {
  auto message = parse_node_line(line);
  if (!message) message = pipes_.read_own_line(slot_, line);
  if (!message && exit_.empty()) last_line_ = printable(line, kMaxNodeTextBytes);
  if (message) MUSTER_TRY_STATUS(on_message(*message));
  return is_ready_ && !server_.empty() && !has_orders_ ? send_orders() : Status();
}

Status NodeSession::on_message(const NodeMessage& message) {
  const std::string text = printable(message.text, kMaxNodeTextBytes);
  if (message.kind == NodeSays::kRefused) return fail(Code::kUnsupported, text);
  if (message.kind == NodeSays::kSend) return send_program();
  const std::scoped_lock lock(mutex_);
  switch (message.kind) {
    case NodeSays::kPending:
      is_pending_ = true;
      job_.reason = "no node has room";
      job_.advice = text;
      state_.is_starting = text.empty();
      break;
    case NodeSays::kName:
      is_pending_ = false;
      job_ = {.id = "", .phase = BatchJob::Phase::kRunning, .state = "", .reason = ""};
      state_ = {.name = text};
      break;
    case NodeSays::kServer:
      server_ = text;
      break;
    case NodeSays::kFlag:
      flags_.push_back(text);
      break;
    case NodeSays::kCause:
      if (!has_shell_ && cause_.empty()) cause_ = text;
      break;
    case NodeSays::kAlive:
      has_shell_ = true;
      break;
    case NodeSays::kReady:
      is_ready_ = true;
      break;
    case NodeSays::kExit:
      exit_ = text;
      break;
    case NodeSays::kReport: {
      MUSTER_TRY(report_,
                 parse_json(message.text, kMaxNodeLineBytes).and_then(NodeReport::from_json));
      break;
    }
    case NodeSays::kStage:
      stage_ = static_cast<WorkerStage>(text[0]);
      files_.report(stage_);
      if (stage_ == WorkerStage::kUnreachable) break;
      state_.report = report_;
      state_.is_starting = false;
      break;
    case NodeSays::kWeights:
      std::istringstream(text) >> state_.received_bytes >> state_.weight_bytes;
      break;
    case NodeSays::kSend:
    case NodeSays::kRefused:
      break;
  }
  return {};
}

Status NodeSession::send_program() {
  MUSTER_TRY(const std::string_view archive, program_.archive());
  setup_.note(fmt::format("sending muster to {} ({}, once for each version)", state_.name,
                          format_bytes(archive.size())));
  send(fmt::format("{:16}", archive.size()));
  send(archive);
  return {};
}

Status NodeSession::send_orders() {
  Json files;
  for (const char* name : {"machine.key", "membership.pem"}) {
    MUSTER_TRY(const std::string bytes, read_file(files_.folder / name, kMaxNodeLineBytes));
    files[name] = to_hex(bytes);
  }
  flags_.insert(flags_.end(), {"--ip=" + server_, "--on_borrowed_node"});
  MUSTER_TRY(const Address server, parse_address(server_));
  const Json orders{{"files", files},
                    {"flags", flags_},
                    {"variables", setup_.variables},
                    {"direct_host", setup_.avoids_proxy ? server.host : ""}};
  send(orders.dump(-1, ' ', false, Json::error_handler_t::replace) + "\n");
  has_orders_ = true;
  return {};
}

// A failure shows itself in what is read next.
void NodeSession::send(std::string_view bytes) const {
  while (!bytes.empty()) {
    const ssize_t sent = ::send(socket_, bytes.data(), bytes.size(), MSG_NOSIGNAL);
    if (sent < 0 && errno == EINTR) continue;
    if (sent < 0) {
      ::shutdown(socket_, SHUT_WR);
      return;
    }
    bytes.remove_prefix(static_cast<size_t>(sent));
  }
}

Status NodeSession::outcome() const {
  if (exit_ == "0") return {};
  if (stage_ == WorkerStage::kUnreachable) {
    return fail(Code::kUnavailable,
                "it cannot reach the server at " + server_ + "; " + pipes_.unreachable_advice());
  }
  if (!exit_.empty()) {
    const bool was_killed = exit_ == "-1";
    return fail(Code::kTryLater,
                was_killed ? "its worker was killed" : "its worker has failed: " + last_line_);
  }
  if (has_shell_) return fail(Code::kUnavailable, "the connection was lost");
  if (!cause_.empty()) return fail(Code::kUnavailable, cause_);
  return fail(Code::kUnavailable,
              fmt::format("no shell has started{}; check that your account may run sh there",
                          last_line_.empty() ? "" : " (" + last_line_ + ")"));
}

}  // namespace muster::cli
