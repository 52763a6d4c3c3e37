// Who can read what on each route, through the website and through the server's database. Adding a
// reader to an existing row shows users' texts to more people, which is a breaking change.
#include <gmock/gmock.h>
#include <google/protobuf/text_format.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "io/database/jobs/page_archive.h"
#include "io/database/tables.h"
#include "web/accounts/request_keys.h"
#include "web/paged_runs_stage_for_test.h"
#include "wire/model/hidden_paths.h"
#include "wire/pool_role.h"
#include "wire/records/link_key.h"

namespace muster::web {
namespace {

// Readers are letters: a Visitor, a Stranger with an account, a Gated reader, a visitor with the
// run's link Key, Ada who has submitted it, and an Operator.
struct RouteAudience {
  std::string name, row;
  std::string texts, gated_texts;  // Who reads the items of an ordinary task, and of a gated one.
  std::string system_prompt;
};

std::vector<RouteAudience> route_audiences() {
  const std::string prompt = "request { lm_eval { system_instruction: 'password' } } ";
  const std::string chat = prompt + "request { lm_eval { apply_chat_template: true } } ";
  const std::string folder = "model { path: '/runs/step-1' } ";
  const std::string upload = "request { manifest: 'm' } ";
  const std::string gguf = "model { dtype: 'packed' options { gguf_file: 'm.gguf' } } ";
  const std::string all = "VSGKAO";
  return {
      {"a Hub model's template", chat, all, "GO", all},
      {"a directory without a template", prompt + folder, all, "GO", all},
      {"a directory with a Hub tokenizer",
       chat + folder + "model { options { tokenizer { name: 'org/t' } } }", all, "GO", all},
      {"a directory's template", chat + folder, "KAO", "O", "AO"},
      {"the same of a gated reader", chat + folder + "researcher: 'Gil'", "GKO", "GO", "GO"},
      {"the same of two submitters",
       chat + folder + "submitters { researcher: 'Ada' } submitters { researcher: 'Sam' }", "SKAO",
       "O", "SAO"},
      {"the same, published", chat + folder + "is_published: true", all, "GO", all},
      {"the same, then made private",
       chat + folder + "is_published: true request { is_private: true }", "AO", "O", "AO"},
      {"a tokenizer directory's template", chat + "model { options { tokenizer { path: '/t' } } }",
       "KAO", "O", "AO"},
      {"shared weights", chat + "model { shared {} }", "KAO", "O", "AO"},
      {"a local GGUF file's template", chat + folder + gguf, "KAO", "O", "AO"},
      {"the template of a GGUF file on the Hub", chat + gguf, "KAO", "O", "AO"},
      {"the same, applied by the client", chat + gguf + upload, "KAO", "KAO", "AO"},
      {"--score_locally", chat + upload + "request { lm_eval { selection: 'gsm8k' } }", "KAO",
       "KAO", "AO"},
      {"a file with a template, or the plugin", chat + upload, "KAO", "KAO", "AO"},
      {"a file, or muster ask", upload, "KAO", "KAO", ""},
      {"built-in tasks, which are never gated", folder, all, "", ""},
  };
}

class AudiencesTest : public PagedRunsStage {
 protected:
  struct Reader {
    char letter;
    std::string fields;  // Of a request to the website.
    pb::Holder holder;   // It has no role if the reader cannot call the server.
  };

  void SetUp() override {
    PagedRunsStage::SetUp();
    pb::PoolRow pool = io::read_pool_row(writer_->session());
    pool.add_gated_readers("Gil");
    pool.set_link_secret("link");
    io::write_row(writer_->session(), pool);
  }

  Reader join(const std::string& name, bool is_operator = false) {
    add(name, is_operator ? io::PersonRole::kOperator : io::PersonRole::kResearcher);
    const auto role = is_operator ? pb::POOL_ROLE_OPERATOR : pb::POOL_ROLE_RESEARCHER;
    return {name.front(), sign_in(name).fields(), wire::make_holder(role, name)};
  }

  // Stores a run of one task, and returns its page of items.
  std::string save_route(const std::string& job, const std::string& fields, bool is_gated) {
    pb::JobRow row = done_run(job);
    EXPECT_TRUE(google::protobuf::TextFormat::MergeFromString(fields, &row));
    Answered sums = graded_sums({pb::MISS_NONE});
    sums.task.gated = is_gated;
    row.mutable_request()->add_tasks("gsm8k");
    add_result(sums, *row.mutable_result()->add_tasks());
    row.mutable_result()->mutable_tasks(0)->set_gated(is_gated);
    save_items(row, sums);
    const wire::PackedJob packed = wire::pack_pages({sums.task}).value();
    save_packed(row, packed);
    return packed.pages.front().digest;
  }

  static bool has(const std::string& text, const std::string& part) {
    return text.find(part) != std::string::npos;
  }

  void expect_website(const std::string& job, const Reader& reader, bool texts, bool prompt) const {
    const std::string run = "/jobs/" + job + "/runs/1";
    const auto body = [&](const std::string& path) {
      // The test acts as the website's proxy. A single address would reach the rate limit.
      static int requests = 0;
      const std::string from = "X-Forwarded-For: 192.0.2." + std::to_string(++requests % 256);
      const Said said = ask("GET", path, reader.fields + from + "\r\n");
      EXPECT_THAT(said.status, testing::AnyOf(200, 403, 404, 409)) << path;
      return said.body;
    };
    for (const char* path : {"/items/gsm8k", "/items/gsm8k/0", "/files/samples/gsm8k.jsonl"})
      EXPECT_EQ(has(body(run + path), "secret"), texts) << path;
    for (const std::string& path : {run, run + "/files/results.json"}) {
      const std::string text = body(path);
      EXPECT_EQ(has(text, "password"), prompt) << path;
      EXPECT_TRUE(texts || !has(text, "secret")) << path;
    }
  }

  void expect_server(const std::string& job, const std::string& page, const Reader& reader,
                     bool texts, bool prompt) const {
    pb::GetPage asked;
    asked.set_job(job);
    asked.set_run(1);
    asked.set_digest(page);
    EXPECT_EQ(io::PageArchive(address(), {}).get(reader.holder, asked).has_value(), texts);
    roles::FindJobs find{.named = job, .with_items = true, .task = "gsm8k"};
    find.viewer = wire::job_viewer_of(reader.holder);
    const roles::FoundJobs found = io::ServerTables(*writer_).find(find).value();
    EXPECT_EQ(has(found.chunk.SerializeAsString(), "secret"), texts);
    for (const pb::JobRow& row : found.rows)
      EXPECT_EQ(has(wire::row_for(find.viewer, row).SerializeAsString(), "password"), prompt);
  }
};

TEST_P(AudiencesTest, EachRouteHasItsReaders) {
  std::vector<Reader> readers = {{'K', "", {}}, {'V', "", {}}, join("Sam"),
                                 join("Gil"),   join("Ada"),   join("Olga", true)};
  int number = 10;
  for (const RouteAudience& route : route_audiences()) {
    for (const bool is_gated : {false, true}) {
      const std::string& admitted = is_gated ? route.gated_texts : route.texts;
      if (admitted.empty()) continue;
      const std::string job = std::to_string(++number) + std::string(14, '0');
      const std::string page = save_route(job, route.row, is_gated);
      readers[0].fields = std::string(kLinkKeysField) + ": " + wire::link_key("link", job) + "\r\n";
      for (const Reader& reader : readers) {
        const std::string letter(1, reader.letter);
        SCOPED_TRACE(route.name + (is_gated ? ", gated, for " : ", for ") + letter);
        const bool texts = has(admitted, letter), prompt = has(route.system_prompt, letter);
        expect_website(job, reader, texts, prompt);
        if (!reader.holder.owner().empty()) expect_server(job, page, reader, texts, prompt);
      }
    }
  }
}

TEST_P(AudiencesTest, ScoresStayRankedWithoutTheSystemPrompt) {
  const std::string chat =
      "request { lm_eval { apply_chat_template: true system_instruction: 'password' } } ";
  const std::string own = chat + "model { path: '/runs/step-1' } ";
  save_route(kFirst, own, false);
  save_route(kSecond, "request { lm_eval {} }", false);
  save_route("cc00000000000000",
             own + "state: JOB_STATE_FAILED reason: 'the chat template of m failed: password'",
             false);
  const Json score = of_run("")["task_details"][0]["scores"][0];
  const std::string id = score.at("settings").at("id"), run = std::string(kFirst) + ".1";
  const Json board = board_of(2, "task=gsm8k&settings=" + id);
  EXPECT_EQ(board.at("items").size(), 1U);
  EXPECT_FALSE(has(board.dump(), "password"));
  EXPECT_NE(of_run("")["task_details"][0]["scores"][0]["rank"], nullptr);
  for (const std::string& path :
       std::vector<std::string>{"/jobs", "/jobs/cc00000000000000", "/tasks", "/leaderboard",
                                std::string("/jobs/") + kFirst + "/runs/1/cite",
                                "/compare?a=" + run + "&b=" + kSecond + ".1"}) {
    const Said said = get(path);
    EXPECT_EQ(said.status, 200) << path;
    EXPECT_FALSE(has(said.body, "password")) << path;
  }
  save_route("dd00000000000000", chat, false);
  EXPECT_EQ(of_run("", "dd00000000000000")["scores"][0]["settings"]["id"], id);
}

TEST_P(AudiencesTest, TheFailureOfAGgufTemplateOnTheHubQuotesNothing) {
  pb::JobRow row = done_run(kFirst);
  row.mutable_request()->mutable_lm_eval()->set_apply_chat_template(true);
  row.mutable_model()->mutable_options()->set_gguf_file("m.gguf");
  row.set_reason("the chat template of a/b failed: password");
  EXPECT_FALSE(
      has(wire::row_for(wire::job_viewer_of(join("Sam").holder), row).reason(), "password"));
}

TEST_P(AudiencesTest, TheOwnerPublishesThroughTheServer) {
  add("Ada");
  const Browser ada = sign_in("Ada");
  save_route(kFirst, "request { lm_eval { apply_chat_template: true } } model { path: '/m' }",
             false);
  const std::string run = std::string("/jobs/") + kFirst + "/runs/1";
  EXPECT_FALSE(get(run).json().contains("can_publish"));
  EXPECT_EQ(get(run, ada).json()["can_publish"], true);
  EXPECT_EQ(ask(ada, "PATCH", run, {{"published", true}}).status, 200);
  EXPECT_THAT(changed_, testing::ElementsAre(testing::EndsWith(R"("Ada" publish: true)")));
}

INSTANTIATE_TEST_SUITE_P(Databases, AudiencesTest, testing::Values(io::Kind::kSqlite),
                         io::name_of_kind);

}  // namespace
}  // namespace muster::web
