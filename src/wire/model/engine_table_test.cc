// Generates the manual's table of engines from kEngines.

#include <gtest/gtest.h>

#include <cstdlib>
#include <sstream>
#include <string>

#include "base/engines.h"
#include "base/file.h"
#include "base/source_path_for_test.h"
#include "wire/model/capabilities.h"

namespace muster::wire {
namespace {

bool engine_offers(const EngineSpec& engine, pb::Feature feature) {
  return supports(offer_of(engine).capabilities(), needs_of(feature));
}

std::string extra_cell(const EngineSpec& engine) {
  if (engine.is_native()) return "None needed";
  const std::string advice = engine.install_advice;
  const size_t begin = advice.find('[') + 1;
  return "`" + advice.substr(begin, advice.find(']') - begin) + "`";
}

std::string devices_cell(const EngineSpec& engine) {
  if (engine.is_for_generation)
    return "GPUs; CPU only with `--engine " + std::string(engine.name) + "`";
  return engine.uses_gpus ? "CPU, GPUs" : "CPU";
}

std::string weights_cell(const EngineSpec& engine) {
  if (engine.runs_packed) return "GGUF (packed)";
  std::string cell = "safetensors";
  if (engine_offers(engine, pb::FEATURE_PICKLE)) cell += ", `pytorch_model.bin`";
  if (engine_offers(engine, pb::FEATURE_GGUF_FILE)) cell += ", GGUF (expanded)";
  if (engine_offers(engine, pb::FEATURE_ADAPTER)) cell += ", PEFT adapters";
  std::istringstream methods(engine.packed_methods);
  const char* separator = "; quantized with `";
  for (std::string method; methods >> method; separator = ", `")
    cell.append(separator).append(method).append("`");
  return cell;
}

std::string engine_table() {
  std::ostringstream table;
  table << "| Engine | Wheel's extra | Devices | Architectures | Weights |\n"
        << "| --- | --- | --- | --- | --- |\n";
  for (const EngineSpec& engine : kEngines) {
    const char* families =
        engine.is_native() ? "The [native families](#native-families)" : "Those of its library";
    table << "| `" << engine.name << "` | " << extra_cell(engine) << " | " << devices_cell(engine)
          << " | " << families << " | " << weights_cell(engine) << " |\n";
  }
  return table.str();
}

TEST(EngineTable, TheManualHasTheSameTable) {
  const auto path = source_path("docs/reference/models.md");
  const std::string marker = "<!-- BEGIN GENERATED ENGINES -->\n";
  std::string page = read_file(path, size_t{1} << 20).value_or("");
  ASSERT_NE(page.find(marker), std::string::npos);
  const size_t begin = page.find(marker) + marker.size();
  const size_t end = page.find("<!-- END GENERATED ENGINES -->", begin);
  ASSERT_NE(end, std::string::npos);
  if (std::getenv("MUSTER_REWRITE") == nullptr) {
    EXPECT_EQ(page.substr(begin, end - begin), engine_table()) << "run ./dev test --rewrite";
  } else {
    EXPECT_TRUE(write_output(path, page.replace(begin, end - begin, engine_table())));
  }
}

}  // namespace
}  // namespace muster::wire
