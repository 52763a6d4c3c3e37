// What somebody asks at the server's door (identity/application.h). The first byte of an input says
// what is done with the rest: a request as it came; or the signing request, the token or the
// certificate of one that is good otherwise; or frames of requests, which are the same in whatever
// pieces they come. Whoever gets through has signed with a key of 32
// bytes, which is his by the request's own words, and has a token's hash, or a certificate of that
// key and with the role and owner that it says and not those that he would like.
#include <google/protobuf/stubs/logging.h>
#include "base/check.h"
#include "identity/application.h"
#include "identity/channels/join_frame.h"
#include "input.h"
#include "known_key.h"
#include "known_pool.h"
#include "target.h"
#include "wire/bounds.h"
#include "wire/records/keys.h"

namespace muster::fuzz::join_request_target {
namespace {

// A pool, and somebody who asks, with a token and with a certificate.
struct Door : KnownPool {
  Door() {
    google::protobuf::SetLogHandler(nullptr);
    asks = *identity::make_join_request(key.secret, pb::POOL_ROLE_OPERATOR);
    asks.set_owner("lab");
    asks.set_token(token.word());
    renews = asks;
    renews.clear_token();
    renews.set_certificate(*authority.issue(
        key.public_key, wire::make_holder(pb::POOL_ROLE_WORKER, "office", "0123456789abcdef"), kNow,
        3600));
    MUSTER_CHECK(identity::examine(asks, pem) && identity::examine(renews, pem));
  }
  const KnownKey key;
  pb::JoinRequest asks, renews;
};

const Door& door() {
  static const Door door;
  return door;
}

void look(const pb::JoinRequest& request) {
  const auto application = identity::examine(request, door().pem);
  if (!application) {
    MUSTER_CHECK(!application.error().message.empty());
    return;
  }
  const pb::Join& join = application->join;
  MUSTER_CHECK(wire::check_bounds(join));
  MUSTER_CHECK(join.check_only() == request.check_only());
  if (join.check_only() && !join.renewal()) {  // Only a token is checked, and nothing is issued.
    MUSTER_CHECK(application->public_key.empty() && join.machine().empty());
  } else {
    MUSTER_CHECK(application->public_key.size() == 32);
    MUSTER_CHECK(join.machine() == wire::machine_id(application->public_key));
  }
  MUSTER_CHECK(join.renewal() == !request.certificate().empty());
  if (!join.renewal()) {
    MUSTER_CHECK(join.token_hash().size() == 32 && join.holder().token().size() == 16);
    return;
  }
  MUSTER_CHECK(application->public_key == door().key.public_key);
  MUSTER_CHECK(join.holder().role() == pb::POOL_ROLE_WORKER && join.holder().owner() == "office");
}

// The messages, and an empty text more where one would be too long.
std::vector<std::string> take_frames(std::string_view bytes, size_t piece) {
  std::vector<std::string> messages;
  std::string heard;
  for (Input input(bytes); !input.empty();) {
    heard += input.take(piece);
    auto frame = identity::take_frame(heard);
    for (; frame && *frame; frame = identity::take_frame(heard)) messages.push_back(**frame);
    if (!frame) return messages.emplace_back(), messages;
    MUSTER_CHECK(heard.size() < 4 + identity::kMostJoinBytes);
  }
  return messages;
}

void look_at_frames(Input& input) {
  const size_t piece = 1 + input.byte();
  const auto messages = take_frames(input.rest(), piece);
  MUSTER_CHECK(messages == take_frames(input.rest(), input.rest().size()));
  if (messages.empty() || messages[0].empty()) return;
  MUSTER_CHECK(input.rest().starts_with(identity::to_frame(messages[0])));
  pb::JoinRequest request;
  if (request.ParseFromString(messages[0])) look(request);
}

}  // namespace

void run(std::string_view bytes) {
  Input input(bytes);
  const size_t what = input.below(5);
  if (what == 4) return look_at_frames(input);
  const std::string rest(input.rest());
  pb::JoinRequest request = what == 3 ? door().renews : door().asks;
  if (what == 0 && !request.ParseFromString(rest)) return;
  if (what == 1) request.set_signing_request(rest);
  if (what == 2) request.set_token(rest);
  if (what == 3) request.set_certificate(rest);
  look(request);
}

std::vector<std::string> seeds() {
  const auto as = [](char what, const std::string& rest) { return std::string(1, what) + rest; };
  return {as(0, door().asks.SerializeAsString()),
          as(0, door().renews.SerializeAsString()),
          as(1, door().asks.signing_request()),
          as(2, door().asks.token()),
          as(3, door().renews.certificate()),
          as(4, "\x02" + identity::to_frame(door().asks.SerializeAsString()))};
}

std::vector<std::string> words() {
  return {"muster_",
          "-----BEGIN CERTIFICATE-----\n",
          "-----END CERTIFICATE-----\n",
          std::string("\x30\x81", 2),
          std::string("\x2b\x65\x70", 3),
          "muster:role:"};
}

const Registration kRegistration("join_request", {run, seeds, words});

}  // namespace muster::fuzz::join_request_target
