#include "io/mesh/node_line.h"

#include "io/records/machine_keys.h"
#include "wire/bounds.h"
#include "wire/envelope.h"
#include "wire/line_rules.h"
#include "wire/records/keys.h"
#include "wire/release.h"

namespace muster::io {
namespace {

using Clock = std::chrono::steady_clock;

constexpr std::chrono::seconds kPartingWait{2};  // For a Refused to be read.
constexpr int kMostTold = 20;  // Refusals of one line in kToldWindow: more say nothing new.
constexpr std::chrono::seconds kToldWindow{60};

}  // namespace

NodeLine::NodeLine(Lines& lines, Peer peer, std::shared_ptr<HalfSaid::Connection> connection)
    : lines_(lines),
      peer_(std::move(peer)),
      connection_(std::move(connection)),
      begun_(Clock::now()),
      nonce_(random_bytes(32)),
      queue_(lines.waiting) {}

void NodeLine::begin() {
  pb::Envelope envelope;
  envelope.mutable_challenge()->set_nonce(nonce_);
  envelope.mutable_challenge()->set_version(MUSTER_VERSION);
  envelope.mutable_challenge()->set_release(wire::kRelease);
  send(std::move(envelope), "");
  std::lock_guard lock(mutex_);
  read_next();
}

void NodeLine::send(pb::Envelope envelope, const std::string& sender) {
  SendQueue::Pushed pushed;
  const std::string to = envelope.to().machine();
  {
    std::lock_guard lock(mutex_);
    if (finished_ || closing_) return;
    pushed = queue_.push(std::move(envelope), sender);
    write_next();
  }
  if (pushed == SendQueue::Pushed::kTooLarge) lines_.left_out(to, "it is larger than 1 MiB");
  if (pushed == SendQueue::Pushed::kFull) lines_.left_out(to, "its send queue is full");
}

void NodeLine::dismiss(const std::string& why) {
  pb::Refused refusal;
  refusal.set_reason(why);
  dismiss(refusal);
}

void NodeLine::dismiss(const pb::Refused& refusal) {
  std::lock_guard lock(mutex_);
  if (finished_ || std::exchange(closing_, true)) return;
  dismissed_ = Clock::now();
  pb::Envelope envelope;
  *envelope.mutable_refused() = refusal;
  queue_.clear();
  queue_.push(std::move(envelope));
  write_next();
}

void NodeLine::close() {
  std::lock_guard lock(mutex_);
  finish();
}

void NodeLine::tick(Lines::Instant now) {
  std::lock_guard lock(mutex_);
  const bool silent = !proven_ && now - begun_ > kHelloWait;
  const bool deaf = closing_ && now - dismissed_ > kPartingWait;
  if (silent || deaf) finish();
}

bool NodeLine::is_ending() {
  std::lock_guard lock(mutex_);
  return closing_ || finished_;
}

void NodeLine::OnReadDone(bool ok) {
  if (!ok) return close();
  connection_->heard(incoming_.ByteSizeLong());
  if (!is_ending()) speaker_.machine.empty() ? take_hello() : take_envelope();
  std::lock_guard lock(mutex_);
  incoming_.Clear();
  reading_ = false;
  read_next();
}

void NodeLine::OnWriteDone(bool ok) {
  std::lock_guard lock(mutex_);
  writing_ = false;
  if (!ok || (closing_ && queue_.empty())) return finish();
  write_next();
}

void NodeLine::OnDone() { const auto self = lines_.forget(*this, speaker_.machine); }

void NodeLine::take_hello() {
  pb::Hello hello = incoming_.hello();
  if (!incoming_.has_hello()) {
    return dismiss("the first message must be a Hello that answers the challenge");
  }
  if (const auto fits = wire::check_bounds(incoming_); !fits) {
    return dismiss(fits.error().message);
  }
  if (!verify_signature(hello.public_key(), wire::hello_bytes(nonce_), hello.signature())) {
    return dismiss("the signature over the challenge is wrong");
  }
  if (const auto fits = peer_.check_node(hello.public_key(), hello.role_flag()); !fits) {
    return dismiss(fits.error().message);
  }
  const std::string machine = wire::machine_id(hello.public_key());
  if (!lines_.admit(machine, hello.instance(), *this)) return;
  speaker_ = {machine, hello.role_flag()};
  connection_->admit();
  {
    std::lock_guard lock(mutex_);
    proven_ = true;
  }
  pb::Holder holder;
  if (peer_.is_known) {
    holder = peer_.holder;
    hello.set_owner(holder.owner());  // What it says itself was not asked for.
  }
  lines_.intake.post(pb::ROLE_SERVER, roles::NodeJoined{machine, std::move(hello), holder});
}

void NodeLine::take_envelope() {
  pb::Envelope envelope = std::move(incoming_);
  envelope.mutable_from()->set_machine(speaker_.machine);
  envelope.clear_holder();
  const wire::Verdict verdict = wire::judge(envelope, speaker_.flag);
  if (!verdict.passes) return refuse(verdict.why);
  if (envelope.to().role() == pb::ROLE_SERVER) return give_to_server(std::move(envelope));
  lines_.relay(std::move(envelope));
  if (Clock::now() - given_at_ >= kVouchEvery) vouch();
}

// Any traffic is a sign of life, and the server's role sees none of what is relayed.
void NodeLine::vouch() {
  pb::Envelope beat = wire::envelope_to_server();
  beat.mutable_from()->set_machine(speaker_.machine);
  beat.mutable_heartbeat();
  give_to_server(std::move(beat));
}

// What a later version says more is held against nobody.
void NodeLine::refuse(const std::string& why) {
  if (why.empty()) return;
  lines_.count_refusal();
  const auto now = Clock::now();
  if (now - refused_since_ > kToldWindow) {
    refused_since_ = now;
    refused_ = 0;
  }
  if (++refused_ <= kMostTold) lines_.refused(speaker_.machine, why);
}

void NodeLine::give_to_server(pb::Envelope envelope) {
  const size_t bytes = envelope.ByteSizeLong();
  given_at_ = Clock::now();
  {
    std::lock_guard lock(mutex_);
    budget_.put(bytes);
  }
  auto done = [self = shared_from_this(), bytes] { self->taken(bytes); };
  if (!lines_.ask_server(std::move(envelope), std::move(done))) taken(bytes);
}

void NodeLine::taken(size_t bytes) {
  std::lock_guard lock(mutex_);
  budget_.take(bytes);
  read_next();
}

void NodeLine::read_next() {
  if (reading_ || finished_ || budget_.is_spent()) return;
  reading_ = true;
  StartRead(&incoming_);
}

void NodeLine::write_next() {
  if (writing_ || finished_ || queue_.empty()) return;
  writing_ = true;
  outgoing_ = queue_.pop();
  connection_->sent();
  StartWrite(&outgoing_);
}

void NodeLine::finish() {
  if (std::exchange(finished_, true)) return;
  Finish(grpc::Status(grpc::StatusCode::UNAVAILABLE, "closed"));
}

grpc::ServerBidiReactor<pb::Envelope, pb::Envelope>* MeshService::Connect(
    grpc::CallbackServerContext* context) {
  auto peer = Peer::of(*context, secure_);
  auto line = std::make_shared<NodeLine>(lines_, peer.value_or(Peer{}),
                                         lines_.half_said.find(context->peer()));
  lines_.open(line);
  peer ? line->begin() : line->dismiss(peer.error().message);
  return line.get();
}

}  // namespace muster::io
