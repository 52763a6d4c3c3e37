#include "wire/model/model_needs.h"

#include <gtest/gtest.h>

#include "compat/pins.h"
#include "wire/model/placement.h"

namespace muster::wire {
namespace {

constexpr uint64_t kGigabyte = 1'000'000'000;

pb::ModelPin pin_of(uint64_t parameters, const std::string& dtype) {
  pb::ModelPin pin;
  pin.set_name("ORG/NAME");
  pin.set_commit("commit");
  pin.set_parameters(parameters);
  pin.set_bytes(parameters > UINT64_MAX / 2 ? UINT64_MAX : 2 * parameters);
  pin.set_dtype(dtype);
  return pin;
}

TEST(ModelNeeds, TheDefaultDtypeIsFloat32UpToABillionParameters) {
  EXPECT_EQ(resolve_dtype("", kMaxFloat32Parameters, "bfloat16"), "float32");
  EXPECT_EQ(resolve_dtype("", kMaxFloat32Parameters + 1, "float16"), "float16");
  EXPECT_EQ(resolve_dtype("", kMaxFloat32Parameters + 1, "float8_e4m3fn"), "bfloat16");
  EXPECT_EQ(resolve_dtype("float16", 1, "float32"), "float16");
}

TEST(ModelNeeds, TokenListsNeedAnEngineThatHasThem) {
  pb::ModelPin pin = pin_of(1, "float32");
  pin.add_features(pb::FEATURE_TOKEN_LISTS);
  for (const EngineSpec& engine : kEngines) {
    EXPECT_EQ(supports(offer_of(engine).capabilities(), needs_of(pin)), !engine.is_for_generation)
        << engine.name;
  }
}

TEST(ModelNeeds, TheMarkerAndRetiredFeaturesOfAStoredPinDoNotStopTheNativeEngine) {
  pb::ModelPin pin = pin_of(1, "float32");
  pin.set_native_obstacle(compat::kNotForRelease1);
  for (const int retired : {2, 8, 13}) pin.mutable_features()->Add(retired);
  EXPECT_TRUE(can_run(offer_of(kNativeEngine), pin));
}

TEST(ModelNeeds, TheNativeEngineNeedsItsFilesWhateverTheDtype) {
  for (const char* dtype : {"float32", "bfloat16"}) {
    EXPECT_EQ(memory_needed(pin_of(7 * kGigabyte, dtype), offer_of(kNativeEngine)),
              15'936'870'912u);
  }
}

TEST(ModelNeeds, AnotherDtypeOrOptionIsAnotherLoad) {
  pb::ModelPin pin = pin_of(1, "float32");
  EXPECT_EQ(load_key(pin), "commit");
  EXPECT_NE(load_key(pin_of(1, "float16")), "commit");
  pin.mutable_options()->set_add_bos_token(false);
  EXPECT_NE(load_key(pin), "commit");
}

TEST(ModelNeeds, AGpuCountsOnlyForTheTransformersEngine) {
  pb::Abilities worker;
  worker.set_memory_bytes(4 * kGigabyte);
  worker.set_gpu_memory_bytes(24 * kGigabyte);
  add_engine(kNativeEngine, worker);
  add_engine(kFallbackEngine, worker);
  EXPECT_TRUE(can_run(worker, pin_of(7 * kGigabyte, "bfloat16")));
  EXPECT_FALSE(can_run(worker.offers(0), pin_of(7 * kGigabyte, "bfloat16")));
  EXPECT_EQ(can_run(worker, pin_of(7 * kGigabyte, "float32")).error().message,
            "needs 32.3 GB of GPU memory and has 24.0 GB");
  EXPECT_FALSE(can_run(worker, pin_of(UINT64_MAX / 2 + 2, "bfloat16"))) << "no overflow";
}

pb::Abilities with_cards(const std::vector<uint64_t>& free_gigabytes) {
  pb::Abilities worker;
  for (const char* name : {"vllm", "transformers"}) {
    pb::Engine& offer = add_engine(*find_engine(name), worker);
    offer.set_on_gpu(true);
    for (const uint64_t gigabytes : free_gigabytes) {
      offer.add_card_free_bytes(gigabytes * kGigabyte);
      offer.set_memory_bytes(offer.memory_bytes() + gigabytes * kGigabyte);
    }
  }
  return worker;
}

TEST(ModelNeeds, ThePoolAdmitsExactlyWhatTheWorkerCanPlace) {
  EXPECT_FALSE(can_run(with_cards({15, 15}), pin_of(13 * kGigabyte, "float16")));
  EXPECT_FALSE(can_run(with_cards({25, 25, 25}), pin_of(32'800'000'000, "bfloat16")));
  EXPECT_EQ(can_run(with_cards({0}), pin_of(1, "float32")).error().message, "has no usable GPU");
  const pb::Abilities worker = with_cards({10, 0, 24, 1, 10, 4});
  for (uint64_t parameters = 1; parameters < 30 * kGigabyte; parameters += kGigabyte / 10) {
    const pb::ModelPin pin = pin_of(parameters, "bfloat16");
    EXPECT_EQ(can_run(worker, pin).has_value(), !placements(worker, pin).empty()) << parameters;
  }
  using Copies = std::vector<std::vector<int>>;
  const auto copies = [&](uint64_t billions) {
    return placements(worker, pin_of(billions * kGigabyte, "bfloat16")).front().copies;
  };
  EXPECT_EQ(copies(1), (Copies{{2}, {0}, {4}, {5}}));
  EXPECT_EQ(copies(7), (Copies{{2}, {0, 4}}));
  EXPECT_EQ(copies(17), (Copies{{0, 2, 4}}));
}

TEST(ModelNeeds, QuantizedWeightsAreSizedAsEachEngineLoadsThem) {
  pb::ModelPin pin = pin_of(21 * kGigabyte, "bfloat16");
  pin.set_bytes(13 * kGigabyte);
  pin.set_quantization("mxfp4");
  EXPECT_EQ(placements(with_cards({80}), pin).front().engine, "transformers");
  EXPECT_EQ(placements(with_cards({24}), pin).front().engine, "vllm");
  pin.set_quantization("awq");
  pin.add_packages("gptqmodel");
  EXPECT_EQ(placements(with_cards({80}), pin).front().engine, "vllm");
  pin.mutable_options()->mutable_adapter();
  EXPECT_FALSE(can_run(with_cards({80}), pin));
}

TEST(ModelNeeds, OnlyVllmReadsModelOpt) {
  pb::ModelPin pin = pin_of(32 * kGigabyte, "bfloat16");
  pin.set_bytes(18 * kGigabyte);
  pin.set_quantization("modelopt");
  pin.set_native_obstacle("its weights are quantized");
  EXPECT_TRUE(can_run(with_cards({24}), pin));
  const auto found = placements(with_cards({80}), pin);
  ASSERT_EQ(found.size(), 1U);
  EXPECT_EQ(found.front().engine, "vllm");
  const Status refused = can_run(offer_of(kFallbackEngine), pin);
  ASSERT_FALSE(refused);
  EXPECT_TRUE(refused.error().message.starts_with("needs a current vllm engine"));
}

TEST(ModelNeeds, AWorkerMayRefusePickles) {
  pb::Abilities worker;
  add_engine(kFallbackEngine, worker);
  pb::ModelPin pin = pin_of(1, "float32");
  pin.set_has_pickle(true);
  EXPECT_TRUE(can_run(worker, pin));
  worker.set_safetensors_only(true);
  EXPECT_FALSE(can_run(worker, pin));
}

TEST(ModelNeeds, QuantizedWeightsNeedTheirPackageAndTheirPackedSize) {
  pb::Abilities worker;
  add_engine(kFallbackEngine, worker);
  pb::ModelPin pin = pin_of(70 * kGigabyte, "bfloat16");
  pin.set_bytes(40 * kGigabyte);
  pin.add_packages("bitsandbytes");
  EXPECT_EQ(memory_needed(pin, worker.offers(0)), 45 * kGigabyte);
  EXPECT_TRUE(can_run(worker, pin).error().message.starts_with("lacks bitsandbytes"));
  worker.mutable_offers(0)->add_packages("bitsandbytes");
  EXPECT_TRUE(can_run(worker, pin));
  pin.set_packages(0, "compressed-tensors");
  pin.set_quantization("compressed-tensors");
  EXPECT_EQ(weight_memory(pin, worker.offers(0)), 154 * kGigabyte);
  EXPECT_EQ(weight_memory(pin, offer_of(*find_engine("vllm"))), 44 * kGigabyte);
}

TEST(ModelNeeds, AnEngineOfALaterReleaseIsMatchedByWhatItReports) {
  pb::Abilities worker;
  add_engine(kNativeEngine, worker);
  pb::Engine& later = *worker.add_offers();
  later.set_name("later");
  later.set_on_gpu(true);
  later.set_memory_bytes(8 * kGigabyte);
  later.add_card_free_bytes(8 * kGigabyte);
  later.mutable_capabilities()->add_features(pb::FEATURE_GENERATION);
  pb::ModelPin pin = pin_of(1, "float32");
  pin.add_features(pb::FEATURE_GENERATION);
  EXPECT_EQ(placements(worker, pin).front().engine, "later");
  pin.add_features(pb::FEATURE_TOKEN_LISTS);
  EXPECT_EQ(placements(worker, pin).front().engine, "native");
}

pb::ModelPin gguf_pin(uint64_t bytes, const std::string& dtype = kPackedDtype) {
  pb::ModelPin pin = pin_of(2 * bytes, dtype);
  pin.set_bytes(bytes);
  pin.set_native_obstacle("its weights are in GGUF format");
  pin.mutable_options()->set_gguf_file("m.gguf");
  return pin;
}

pb::Abilities with_every_engine(uint64_t ram_gigabytes, uint64_t gpu_gigabytes = 0) {
  pb::Abilities worker;
  worker.set_memory_bytes(ram_gigabytes * kGigabyte);
  worker.set_gpu_memory_bytes(gpu_gigabytes * kGigabyte);
  for (const EngineSpec& engine : kEngines) add_engine(engine, worker);
  return worker;
}

TEST(ModelNeeds, PackedAndExpandedJobsShareNoEngineAndNoAnswers) {
  const pb::Abilities worker = with_every_engine(64);
  const pb::ModelPin packed = gguf_pin(kGigabyte), expanded = gguf_pin(kGigabyte, "float32");
  ASSERT_EQ(placements(worker, packed).size(), 1U);
  EXPECT_EQ(placements(worker, packed).front().engine, "llama");
  ASSERT_EQ(placements(worker, expanded).size(), 1U);
  EXPECT_EQ(placements(worker, expanded).front().engine, "transformers");
  for (const pb::Engine& offer : worker.offers())
    EXPECT_FALSE(can_run(offer, packed)) << offer.name();
  EXPECT_NE(model_key(packed), model_key(expanded));
  EXPECT_EQ(resolve_dtype("", 2 * kGigabyte, kPackedDtype), "bfloat16") << "from config.json";
}

TEST(ModelNeeds, APackedFileNeedsItsSizeAndWorkingMemory) {
  EXPECT_TRUE(can_run(with_every_engine(8), gguf_pin(6'500'000'000)));
  EXPECT_EQ(can_run(with_every_engine(8), gguf_pin(7 * kGigabyte)).error().message,
            "needs 8.5 GB of memory and has 8.0 GB");
  EXPECT_FALSE(can_run(with_every_engine(8, 8), gguf_pin(UINT64_MAX))) << "no overflow";
}

TEST(ModelNeeds, PackedLayersThatExceedTheCardsStayInRam) {
  using Cards = std::vector<std::vector<int>>;
  pb::Abilities worker = with_every_engine(16, 12);
  pb::Engine& offer = *worker.mutable_packed_offers(0);
  offer.add_card_free_bytes(0);
  offer.add_card_free_bytes(8 * kGigabyte);
  offer.set_memory_bytes(20 * kGigabyte);
  const auto copies = [&](uint64_t gigabytes) {
    const auto found = placements(worker, gguf_pin(gigabytes * kGigabyte));
    return found.empty() ? Cards() : found.front().copies;
  };
  EXPECT_EQ(copies(5), (Cards{{0}, {2}}));
  EXPECT_EQ(copies(15), (Cards{{0, 2}}));
  EXPECT_EQ(copies(31), (Cards{{0, 2}}));
  EXPECT_EQ(can_run(worker, gguf_pin(32 * kGigabyte)).error().message,
            "needs 36.5 GB of GPU memory and RAM together and has 36.0 GB");
}

TEST(ModelNeeds, ExpandingAGgufFileNeedsRamEvenWithAGpu) {
  const pb::ModelPin pin = gguf_pin(4 * kGigabyte, "bfloat16");
  EXPECT_FALSE(can_run(with_every_engine(20), pin)) << "only the loaded model would fit";
  EXPECT_FALSE(can_run(with_every_engine(20, 80), pin));
  EXPECT_TRUE(can_run(with_every_engine(64, 24), pin));
}

}  // namespace
}  // namespace muster::wire
