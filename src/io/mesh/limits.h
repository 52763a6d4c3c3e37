#pragma once

#include <cstdint>

namespace muster::io {

// What gRPC itself takes: only reached by a peer that is not muster. A sender leaves out what is
// larger than wire::kMaxEnvelopeBytes and says so: the receiver's gRPC would reset the line of
// whoever forwards it.
constexpr int kMaxReceivedBytes = 4 << 20;

// Flow control is left to gRPC's probes (GRPC_ARG_HTTP2_BDP_PROBE), although their pings cost time.
// Without them gRPC 1.51 keeps a connection's window at 64 KiB, whatever that of its streams is,
// which allows about one message per round trip. The limits below bound the server's memory
// instead.

// What a connection to the server may have begun to say and not ended, and all of them together:
// beyond that they are closed (mesh/half_said.h). kMaxReceivedBytes does not bound it, since gRPC
// 1.51 looks at that only when a message is whole. So a connection costs at most the first of the
// two, what comes within a tenth of a second, and some 150 KiB for itself and calls that it only
// begins; an address, which may have thousands, those 150 KiB for each and the second for all.
constexpr uint64_t kHalfSaidBytes = 8u << 20, kHalfSaidBytesInAll = 512u << 20;
// The limit of a machine that has joined. It streams its messages, and whole ones that wait for a
// busy server cannot be told from incomplete ones. They fill gRPC's flow-control window, which has
// no setting and grows beyond 8 MiB on a fast connection. So the limit is a send queue's size.
constexpr uint64_t kHalfSaidBytesOfNode = 64u << 20;
constexpr int kStreams = 8;  // At once on a connection; further ones wait.

}  // namespace muster::io
