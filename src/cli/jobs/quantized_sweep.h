#pragma once

#include <optional>
#include <span>

#include "cli/jobs/sweep.h"
#include "client/pool_client.h"
#include "results/quantization_cost.h"

namespace muster::cli {

// Compares each finished model of a sweep with the first. None unless a later model is quantized.
// A model whose answers cannot be read gets a warning, because its scores are still valid.
std::optional<results::QuantizationCost> read_quantization_cost(client::PoolClient& pool,
                                                                std::span<const SweepJob> jobs,
                                                                wire::Lead lead);

}  // namespace muster::cli
