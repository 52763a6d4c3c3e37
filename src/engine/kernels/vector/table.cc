// The kernels of the instruction set that MUSTER_INSTRUCTION_SET names; see ../CMakeLists.txt.
#include "engine/kernels/vector/delta_rule.h"
#include "engine/kernels/vector/elementwise.h"
#include "engine/kernels/vector/exponentials.h"
#include "engine/kernels/vector/products.h"
#include "engine/kernels/vector/streamed_attention.h"
#include "engine/kernels/vector/streamed_products.h"

#define MUSTER_QUOTE_INNER(name) #name
#define MUSTER_QUOTE(name) MUSTER_QUOTE_INNER(name)

namespace muster::engine {

namespace target = HWY_NAMESPACE;

extern const Kernels MUSTER_CONCAT(kKernels_, MUSTER_INSTRUCTION_SET) = {
    .name = MUSTER_QUOTE(MUSTER_INSTRUCTION_SET),
    .max_streamed_rows = target::kMaxStreamedRows,
    .min_block_rows = target::kMinBlockRows,
    .widen = target::widen_row,
    .multiply = target::multiply,
    .stream = target::stream,
    .add_biases = target::add_biases,
    .subtract = target::subtract,
    .normalize = target::normalize,
    .score = target::score<float>,
    .score64 = target::score<double>,
    .soften = target::soften,
    .soften64 = target::soften64,
    .mix = target::mix,
    .soften_row = target::soften_row,
    .mix_rows = target::mix_rows,
    .silu = target::apply<target::silu_of>,
    .gelu = target::apply<target::gelu_of>,
    .gelu_tanh = target::apply<target::gelu_tanh_of>,
    .sigmoid = target::apply<target::sigmoid_of>,
    .soft_cap = target::soft_cap,
    .summarize = target::summarize,
    .delta_step = target::delta_step};

}  // namespace muster::engine
