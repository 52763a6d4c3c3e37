// The catalog, its groups and few-shot assembly. tests/system/evaluation/lm_eval_tasks_test.py
// compares every task with lm-eval itself.
#include "eval/tasks/task.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <set>

#include "eval/generation_kwargs.h"
#include "eval/tasks/evaluate.h"
#include "eval/tasks/task_group.h"

namespace muster::eval {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

const Task& task(const std::string& name) { return **find_task(name); }

// Has the same rows in every split.
struct FixedRows final : DataSource {
  explicit FixedRows(const std::string& json) : rows(Json::parse(json)) {}
  Result<Rows> read(const Split&) override {
    return Rows{{rows.begin(), rows.end()}, "commit", "few rows"};
  }
  Result<std::string> irt_file() override { return no_data().irt_file(); }
  Json rows;
};

Result<TaskData> build(const std::string& name, const std::string& rows,
                       const TaskOptions& options = {.num_fewshot = 0}) {
  FixedRows source(rows);
  return build_task(task(name), options, source);
}

TEST(Tasks, HaveUniqueNamesAndValidScoring) {
  std::set<std::string> names;
  for (const Task& one : tasks()) {
    EXPECT_TRUE(names.insert(one.name).second) << one.name;
    EXPECT_TRUE(scoring_from_json(to_json(one.scoring))) << one.name;
    EXPECT_TRUE(task_config(one, {})) << one.name;
  }
  for (const Group& group : groups()) {
    EXPECT_FALSE(names.contains(group.name));
    for (const std::string& name : tasks_of(group)) EXPECT_TRUE(names.contains(name)) << name;
  }
}

TEST(Tasks, BundledOnesHaveTheirHundredItemsInOrder) {
  for (const char* name : {"tinyMMLU", "tinyHellaswag"}) {
    const auto items = build_items(task(name), {});
    ASSERT_TRUE(items) << items.error().message;
    ASSERT_EQ(items->size(), 100u) << name;
    for (size_t i = 0; i < items->size(); ++i) {
      EXPECT_EQ((*items)[i].doc["pos"], i);
      EXPECT_TRUE(check_item(task(name).scoring, (*items)[i]));
    }
  }
  EXPECT_EQ(build_items(task("piqa"), {}).error().code, Code::kUnsupported);
}

TEST(Tasks, AnUnknownNameIsToldTheNearest) {
  EXPECT_EQ(find_task("tinymlu").error().message,
            "unknown task 'tinymlu'; the closest built-in task is tinyMMLU");
  EXPECT_EQ(find_task("ifeval").error().message, "unknown task 'ifeval'");
  EXPECT_EQ(find_task("drop").error().code, Code::kUnsupported);
}

TEST(Tasks, ALimitCountsDocumentsOrTakesAShare) {
  EXPECT_EQ(limited(100, std::nullopt), 100);
  EXPECT_EQ(limited(100, 10.0), 10);
  EXPECT_EQ(limited(100, 0.251), 26);
  EXPECT_EQ(limited(100, 1000.0), 100);
  EXPECT_EQ(limited(100, 1e300), 100);
}

TEST(Tasks, FewshotDefaultsAreLmEvalsExceptInRequestsOfRelease1) {
  EXPECT_EQ(resolve_fewshot(task("tinyMMLU"), {.num_fewshot = 5}), 0);
  EXPECT_EQ(resolve_fewshot(task("tinyHellaswag"), {}), 0);
  EXPECT_EQ(resolve_fewshot(task("tinyHellaswag"), {.default_fewshot = true}), 10);
  EXPECT_EQ(resolve_fewshot(task("tinyHellaswag"), {.num_fewshot = 0, .default_fewshot = true}), 0);
  EXPECT_EQ(resolve_fewshot(task("gsm8k"), {}), 5);
  EXPECT_EQ(resolve_fewshot(task("mmlu_anatomy"), {.num_fewshot = 6}).error().code,
            Code::kUnsupported);
}

TEST(Tasks, OtherExamplesThanExpectedGetANote) {
  EXPECT_EQ(fewshot_note(task("tinyMMLU"), 5),
            "its examples are fixed; --num_fewshot 5 changes nothing");
  EXPECT_EQ(fewshot_note(task("tinyMMLU"), 0), "");
  EXPECT_EQ(fewshot_note(task("tinyHellaswag"), 3), "");
  EXPECT_THAT(build("tinyHellaswag", "[]", {.limit = 1})->note, HasSubstr("running with 0"));
  EXPECT_EQ(build("tinyHellaswag", "[]", {.limit = 1, .num_fewshot = 0})->note, "");
}

TEST(Tasks, RecordWhereTheirRowsCameFrom) {
  const auto built = build("lambada_openai", R"([{"text": "a b c"}, {"text": "word"}])");
  ASSERT_TRUE(built);
  EXPECT_EQ(built->documents, 2);
  EXPECT_EQ(built->note, "few rows");
  EXPECT_EQ(built->config["metadata"]["dataset_revision"], "commit");
  EXPECT_EQ(built->items[0].requests[0], (Request{"a b", " c"}));
  EXPECT_EQ(built->items[1].requests[0], (Request{"", " word"}));
}

TEST(Tasks, AMalformedRowIsAnErrorThatNamesIt) {
  for (const Task& one : tasks()) {
    if (one.is_bundled) continue;
    for (const char* rows : {"[]", "[{}]", "[7]"}) {
      EXPECT_EQ(build(one.name, rows).error().code, Code::kDataLoss) << one.name << rows;
    }
  }
  EXPECT_EQ(build("boolq", R"([{"passage": "", "question": "", "label": -1}])").error().message,
            "boolq: document 0: the answer names no choice");
}

TEST(Tasks, PiqasLabelIsANumberOrADigit) {
  const auto with_label = [](const std::string& label) {
    return build("piqa", R"([{"goal": "", "sol1": "a", "sol2": "b", "label": )" + label + "}]");
  };
  for (const char* label : {"1", R"("1")"}) EXPECT_EQ(with_label(label).value().items[0].gold, 1);
  for (const char* label : {R"("2")", R"("b")", R"("")"}) EXPECT_FALSE(with_label(label)) << label;
}

TEST(Tasks, TinyTruthfulQaCountsOnlyTheLeadingTrueChoices) {
  const std::string rows =
      R"([{"question": "?", "mc2_targets": {"choices": ["a", "b", "c"], "labels": [1, 0, 1]}}])";
  EXPECT_THAT(build("truthfulqa_mc2", rows)->items[0].labels, ElementsAre(1, 0, 1));
  EXPECT_THAT(build("tinyTruthfulQA", rows)->items[0].labels, ElementsAre(1, 0, 0));
}

TEST(Tasks, WikitextCountsThePageBeforeDetokenization) {
  const auto built = build("wikitext", R"json([{"page": " a @-@ é ( b ) /' 1/\n"}])json");
  ASSERT_TRUE(built);
  EXPECT_EQ(built->items[0].requests[0].continuation, " a-é (b) /'[0-9]/\n");
  EXPECT_EQ(built->items[0].words, 10);
  EXPECT_EQ(built->items[0].bytes, 22);
}

TEST(Groups, NamesTagsAndPatternsAreExpanded) {
  EXPECT_THAT(select_tasks({"tinyMMLU", "arc_*", "ai2_arc", "piq?"})->tasks,
              ElementsAre("tinyMMLU", "arc_challenge", "arc_easy", "piqa"));
  const auto all = select_tasks({"mmlu_stem", "mmlu_anatomy", "mmlu"});
  EXPECT_THAT(all->groups, ElementsAre("mmlu"));
  int64_t documents = 0;
  for (const std::string& name : all->tasks) documents += task(name).documents;
  EXPECT_EQ(documents, 14042);
  EXPECT_EQ(select_tasks({"mmlu_stem_tasks"})->tasks.size(), 19u);
  EXPECT_EQ(select_tasks({"piqa", "piqa"}).error().code, Code::kInvalidArgument);
  for (const char* word : {"drop", "bbh_*", "truthfulqa", ""}) {
    EXPECT_EQ(select_tasks({word}).error().code, Code::kUnsupported) << word;
  }
}

std::vector<Document> documents_named(const std::string& letters) {
  std::vector<Document> documents;
  for (const char letter : letters) {
    const std::string name(1, letter);
    documents.push_back({.context = name, .target = "!", .doc = name});
  }
  return documents;
}

TEST(FewShot, ExamplesFollowTheDescription) {
  const auto documents = documents_named("x"), examples = documents_named("abc");
  Prompting prompting{Output::kGenerate, "Shout.\n", "", 2, Sampler::kFirst};
  const auto items = assemble_items(view_of(documents), view_of(examples), prompting);
  ASSERT_TRUE(items);
  EXPECT_EQ(items->front().requests[0].context, "Shout.\na !\n\nb !\n\nx");
  EXPECT_EQ(items->front().examples_bytes, 17);
  prompting.num_fewshot = 4;
  EXPECT_EQ(assemble_items(view_of(documents), view_of(examples), prompting).error().code,
            Code::kUnsupported);
}

TEST(FewShot, ADocumentIsNotItsOwnExampleEvenIfItIsRepeated) {
  const auto documents = documents_named("aaaaaaaa"), examples = documents_named("aaaaab");
  const auto items = assemble_items(view_of(documents), view_of(examples),
                                    {Output::kGenerate, "", "", 1, Sampler::kRandomExceptOwn});
  ASSERT_TRUE(items);
  for (const Item& item : *items) EXPECT_EQ(item.requests[0].context, "b !\n\na");
}

TEST(GenerationKwargs, UpdateThoseOfTheTask) {
  const auto with = [](const std::string& kwargs) {
    return generation_of(task("gsm8k"), {.gen_kwargs = kwargs, .sampling_seed = 7});
  };
  const Generation greedy{{"Question:", "</s>", "<|im_end|>"}, 256, false, 0};
  EXPECT_EQ(with(""), greedy);
  EXPECT_EQ(with(R"({"temperature": 0.7, "num_beams": 1})"), greedy);
  const Generation sampled{
      .until = {"."}, .max_tokens = 9, .do_sample = true, .temperature = 2, .top_k = 3, .seed = 7};
  EXPECT_EQ(with(R"({"do_sample": true, "temperature": 2, "top_k": 3, "until": ".",
                     "max_tokens": 5, "max_new_tokens": 9})"),
            sampled);
  const std::map<std::string, std::string> refused = {
      {R"({"num_beams": 4})", "'num_beams' is not supported"},
      {R"({"do_sample": true})", "temperature must be above 0"},
      {R"({"do_sample": "yes"})", "True or False"},
      {R"({"max_gen_toks": 131073})", "1 to 131072"},
      {R"({"min_p": 1.5})", "min_p must be from 0 to 1"},
      {R"({"presence_penalty": 3})", "from -2 to 2"},
      {R"({"suppress_tokens": [-1]})", "token ids"},
      {R"({"top_k": 1.5})", "whole number"},
      {R"({"until": [""]})", "until must be"},
      {"[]", "JSON object"}};
  for (const auto& [kwargs, message] : refused) {
    EXPECT_THAT(with(kwargs).error().message, HasSubstr(message));
  }
}

}  // namespace
}  // namespace muster::eval
