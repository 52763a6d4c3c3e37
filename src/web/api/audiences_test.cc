// Who can read what on each route, through the website and through the server's database. Adding a
// reader to an existing row shows users' texts to more people, which is a breaking change.
#include <gmock/gmock.h>
#include <google/protobuf/text_format.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <thread>
#include <vector>

#include "eval/images/files_for_test.h"
#include "eval/images/image_file.h"
#include "io/database/jobs/page_archive.h"
#include "io/database/schema/experiment_tables.h"
#include "io/database/tables.h"
#include "web/accounts/request_keys.h"
#include "web/paged_runs_stage_for_test.h"
#include "wire/model/hidden_paths.h"
#include "wire/pool_role.h"
#include "wire/records/link_key.h"
#include "wire/runs/audience.h"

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
  const std::string all = "VSGKAO", lab = "SGKAO";
  return {
      {"a Hub model's template", chat, all, "GO", all},
      {"a directory without a template", prompt + folder, lab, "GO", lab},
      {"the same with published scores", prompt + folder + "has_published_scores: true", lab, "GO",
       lab},
      {"an upload with published scores", chat + upload + "has_published_scores: true", "KAO",
       "KAO", "AO"},
      {"a directory with a Hub tokenizer",
       chat + folder + "model { options { tokenizer { name: 'org/t' } } }", lab, "GO", lab},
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
      {"built-in tasks, which are never gated", folder, lab, "", ""},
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
    sums.task.items.edit().front().requests.front().images = {eval::image_in_memory(image_)};
    row.mutable_request()->add_tasks("gsm8k");
    add_result(sums, *row.mutable_result()->add_tasks());
    row.mutable_result()->mutable_tasks(0)->set_gated(is_gated);
    save_items(row, sums);
    const wire::PackedJob packed = wire::pack_pages({sums.task}).value();
    save_packed(row, packed);
    return packed.pages.at(1).digest;  // The image comes first.
  }

  const std::string image_ = eval::png_for_test(1, 1, "secret");

  void save_token(const std::string& id, const std::string& owner, int64_t revoked_ms) {
    pb::TokenRow token;
    token.set_id(id);
    token.set_hash(id);
    token.set_role(pb::POOL_ROLE_RESEARCHER);
    token.set_owner(owner);
    token.set_revoked_at_ms(revoked_ms);
    io::write_row(writer_->session(), token);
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
    EXPECT_EQ(body(run + "/images/" + sha256(image_).hex()) == image_, texts);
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

// A researcher's key opens what the operator's does, but never gated data.
TEST_P(AudiencesTest, AResearchersLinkOpensOneRunUntilItsTokenIsRevoked) {
  const auto holder_of = [](const std::string& key) {
    return Reader{'T', std::string(kLinkKeysField) + ": " + key + "\r\n", {}};
  };
  const std::string adas(16, 'a'), sams(16, 'b'), unknown(16, 'c');
  save_token(adas, "Ada", 0);
  save_token(sams, "Sam", 0);
  int number = 10;
  for (const RouteAudience& route : route_audiences()) {
    for (const bool is_gated : {false, true}) {
      if (is_gated && route.gated_texts.empty()) continue;
      SCOPED_TRACE(route.name + (is_gated ? ", gated" : ""));
      const std::string job = std::to_string(++number) + std::string(14, '0');
      save_route(job, route.row, is_gated);
      const bool is_adas = has(route.texts, "A");
      expect_website(job, holder_of(wire::token_link_key("link", job, 1, adas)),
                     !is_gated && is_adas && has(route.texts, "K"), has(route.system_prompt, "K"));
    }
  }
  save_route(kFirst, "request { manifest: 'm' }", false);
  const std::string key = wire::token_link_key("link", kFirst, 1, adas);
  for (const std::string& wrong :
       {wire::token_link_key("link", kFirst, 2, adas),
        wire::token_link_key("link", kSecond, 1, adas),
        wire::token_link_key("link", kFirst, 1, sams),
        wire::token_link_key("link", kFirst, 1, unknown),
        wire::token_link_key("other", kFirst, 1, adas), key.substr(adas.size()), adas})
    expect_website(kFirst, holder_of(wrong), false, false);
  expect_website(kFirst, holder_of("0," + key), true, false);
  save_token(adas, "Ada", 1);
  expect_website(kFirst, holder_of(key), false, false);
}

// Sam's run, which Eve has submitted too, has a provisional score. It waits for a public and a
// private job of Ada.
class QueueAudiencesTest : public AudiencesTest {
 protected:
  void SetUp() override {
    pb::JobRow& waiting = *pool_.add_jobs() = done_run(kFirst);
    waiting.set_state(pb::JOB_STATE_RUNNING);
    waiting.set_researcher("Sam");
    waiting.clear_result();
    waiting.add_submitters()->set_researcher("Sam");
    waiting.add_submitters()->set_researcher("Eve");
    waiting.mutable_request()->add_tasks("tinyMMLU");
    const pb::JobRow stored = waiting;
    ASSERT_TRUE(google::protobuf::TextFormat::ParseFromString(
        "tasks { task: 'tinyMMLU' items: 9 provisional: true metrics { name: 'acc' value: 0.4321 } "
        "}",
        waiting.mutable_unchecked()));
    waiting.set_reason("no machine is free to compute");
    ASSERT_TRUE(google::protobuf::TextFormat::ParseFromString(
        "place: 2 running: 2 ahead { job: '1111111111111111' researcher: 'Ada' model: 'a/open' } "
        "ahead { job: '2222222222222222' researcher: 'Ada' model: 'a/secret' is_private: true }",
        waiting.mutable_queue()));
    AudiencesTest::SetUp();
    io::write_row(writer_->session(), stored);
    io::write_row(writer_->session(), done_run("1111111111111111"));
    while (get("/pool").status == 503) std::this_thread::sleep_for(std::chrono::milliseconds(20));
  }
};

TEST_P(QueueAudiencesTest, AJobAheadIsNamedOnlyToThoseWhoMaySeeIt) {
  for (const Reader& reader : {Reader{'V', "", {}}, join("Sam"), join("Ada"), join("Olga", true)}) {
    SCOPED_TRACE(reader.letter);
    const Said said = ask("GET", std::string("/jobs/") + kFirst, reader.fields);
    EXPECT_EQ(said.json()["queue_place"], 2);
    EXPECT_TRUE(has(said.body, "a/open"));
    EXPECT_EQ(has(said.body, "Ada"), reader.letter != 'V');
    const bool sees_private = reader.letter == 'A' || reader.letter == 'O';
    for (const char* part : {"a/secret", "22222222"}) {
      EXPECT_EQ(has(said.body, part), sees_private);
      EXPECT_FALSE(has(ask("GET", "/jobs", reader.fields).body, part));
    }
  }
}

TEST_P(QueueAudiencesTest, ProvisionalScoresAreForTheFirstSubmitterAndOperators) {
  for (const Reader& reader : {Reader{'V', "", {}}, join("Sam"), join("Eve"), join("Olga", true)}) {
    SCOPED_TRACE(reader.letter);
    const bool may_see = reader.letter == 'S' || reader.letter == 'O';
    EXPECT_EQ(has(ask("GET", std::string("/jobs/") + kFirst, reader.fields).body, "0.4321"),
              may_see);
    EXPECT_TRUE(may_see || !has(ask("GET", "/jobs", reader.fields).body, "0.4321"));
    EXPECT_EQ(wire::row_for(wire::job_viewer_of(reader.holder), pool_.jobs(0)).has_unchecked(),
              may_see);
  }
}

TEST_P(QueueAudiencesTest, OnlyTheFirstSubmittersLinkShowsProvisionalScores) {
  const auto shows_them = [&](const std::string& key) {
    const std::string fields = std::string(kLinkKeysField) + ": " + key + "\r\n";
    return has(ask("GET", std::string("/jobs/") + kFirst, fields).body, "0.4321");
  };
  const std::string sams(16, 'a'), eves(16, 'b');
  save_token(sams, "Sam", 0);
  save_token(eves, "Eve", 0);
  EXPECT_TRUE(shows_them(wire::token_link_key("link", kFirst, 1, sams)));
  EXPECT_FALSE(shows_them(wire::token_link_key("link", kFirst, 1, eves)));
  EXPECT_FALSE(shows_them(wire::link_key("link", kFirst)));
  save_token(sams, "Sam", 1);
  EXPECT_FALSE(shows_them(wire::token_link_key("link", kFirst, 1, sams)));
}

INSTANTIATE_TEST_SUITE_P(Databases, QueueAudiencesTest, testing::Values(io::Kind::kSqlite),
                         io::name_of_kind);

TEST_P(AudiencesTest, ScoresStayRankedWithoutTheSystemPrompt) {
  const std::string chat =
      "request { lm_eval { apply_chat_template: true system_instruction: 'password' } } ";
  const std::string own = chat + "model { path: '/runs/step-1' } has_published_scores: true ";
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

TEST_P(AudiencesTest, LabelsQuotePromptsOnlyForTheOwnerAndOperators) {
  const std::string row =
      "request { manifest: 'm' prompt_template: 'recipe' lm_eval { system_instruction: 'password' "
      "} } has_published_scores: true ";
  std::vector<Reader> readers = {{'K', "", {}}, {'V', "", {}}, join("Sam"),
                                 join("Gil"),   join("Ada"),   join("Olga", true)};
  readers[0].fields = std::string(kLinkKeysField) + ": " + wire::link_key("link", kFirst) + "\r\n";
  save_route(kFirst, row, false);
  save_route(kSecond, "request { manifest: 'n' } has_published_scores: true", false);
  const std::string run = std::string("/jobs/") + kFirst + "/runs/1";
  const Json id =
      get(run).json().at("task_details").at(0).at("scores").at(0).at("settings").at("id");
  for (const Reader& reader : readers) {
    SCOPED_TRACE(reader.letter);
    const bool reads = has("AO", std::string(1, reader.letter));
    const std::string fields =
        reader.fields + "X-Forwarded-For: 192.0.2." + std::to_string(int{reader.letter}) + "\r\n";
    const Json detail = ask("GET", run, fields).json();
    EXPECT_EQ(has(detail.at("settings_label").get<std::string>(),
                  R"(system prompt "password", prompt "recipe")"),
              reads);
    EXPECT_EQ(detail.at("run_settings").at("prompt"),
              reads ? "recipe" : wire::hidden_prompt("recipe"));
    EXPECT_EQ(detail.at("task_details").at(0).at("scores").at(0).at("settings").at("id"), id);
    for (const std::string& path : {run, run + "/files/results.json", std::string("/jobs")}) {
      const std::string text = ask("GET", path, fields).body;
      EXPECT_EQ(has(text, "recipe"), reads) << path;
      EXPECT_EQ(has(text, "password"), reads) << path;
    }
    for (const std::string& path :
         {run + "/cite", std::string("/checkpoints"), std::string("/leaderboard"),
          std::string("/compare?a=") + kFirst + ".1&b=" + kSecond + ".1"}) {
      const std::string text = ask("GET", path, fields).body;
      EXPECT_TRUE(reads || !(has(text, "recipe") || has(text, "password"))) << path;
    }
    if (reader.holder.owner().empty()) continue;
    roles::FindJobs find{.named = kFirst};
    find.viewer = wire::job_viewer_of(reader.holder);
    const pb::JobRow sent =
        wire::row_for(find.viewer, io::ServerTables(*writer_).find(find).value().rows.at(0));
    EXPECT_EQ(has(sent.SerializeAsString(), "recipe"), reads);
    EXPECT_EQ(sent.shows_private_options(), reads);
  }
}

// Ada's and Sam's runs of one file, beside a private run of Ada's.
class BoardAudiencesTest : public AudiencesTest {
 protected:
  void SetUp() override {
    AudiencesTest::SetUp();
    const std::string file = "request { manifest: 'm' prompt_template: 'recipe' } ";
    save_route(kFirst,
               file + "request { lm_eval { system_instruction: 'password' } } " +
                   "model { path: '/home/hidden/step-1' name: 'step-1' } " +
                   "submitters { researcher: 'Ada' name: 'nickname' }",
               false);
    save_route(kSecond, "request { manifest: 'm' } researcher: 'Sam'", false);
    save_route("cc00000000000000", file + "request { is_private: true }", false);
  }

  [[nodiscard]] Said read(const Reader& reader, const std::string& path) const {
    const std::string from = "X-Forwarded-For: 192.0.2." + std::to_string(int{reader.letter});
    return ask("GET", path, reader.fields + from + "\r\n");
  }
};

TEST_P(BoardAudiencesTest, ABoardShowsOnlyWhatItsReaderSeesOfEachRun) {
  const std::vector<Reader> members = {join("Sam"), join("Gil"), join("Ada"), join("Olga", true)};
  const std::string id = read(members[0], "/boards").json().at("items").at(0).at("id");
  const std::string key = std::string(kLinkKeysField) + ": " + wire::link_key("link", kFirst);
  for (const std::string& path : {std::string("/boards"), "/boards/" + id}) {
    EXPECT_EQ(read({'V', "", {}}, path).status, 401);
    EXPECT_EQ(read({'K', key + "\r\n", {}}, path).status, 401);
    for (const Reader& reader : members) {
      SCOPED_TRACE(path + " for " + reader.letter);
      const bool is_owner = has("AO", std::string(1, reader.letter));
      const std::string text = read(reader, path).body;
      EXPECT_TRUE(has(text, kFirst) && has(text, kSecond)) << text;
      EXPECT_FALSE(has(text, "secret"));
      for (const char* own : {"cc000000", "org/cc", "nickname", "password"})
        EXPECT_EQ(has(text, own), is_owner) << own;
      // The list has only the settings of a score, and this task is not marked as a file's.
      EXPECT_EQ(has(text, "recipe"), is_owner && path != "/boards");
      EXPECT_TRUE(is_owner || !has(text, "hidden"));
    }
  }
  const Json sams = read(members[0], "/boards/" + id).json();
  EXPECT_TRUE(has(sams.dump(), wire::hidden_prompt("recipe")));
  EXPECT_EQ(sams.at("board").at("runs").at(0).at("rank").at("of"), 2);
  EXPECT_EQ(board_of(0, "show=all").at("items").size(), 0U);
}

TEST_P(BoardAudiencesTest, OnlyAReaderOfBothRunsLearnsThatTwoPromptsAskTheSameQuestions) {
  for (const std::string lead : {"A: ", "B: "}) {
    eval::Document document = secret_question();
    document.context = lead + document.context;
    document.doc = {{"context", document.context}, {"choices", document.choices}, {"gold", 1}};
    Answered own{task_with("piqa", {document}), likelihoods({-2, -1}), {}};
    own.task.config = {{"doc_to_text", "context"}, {"doc_to_target", "gold"}};
    pb::JobRow row = upload(std::string(15, 'd') + (lead == "A: " ? "1" : "2"));
    row.mutable_request()->set_prompt_template(lead + "{question}");
    save(row, {own});
  }
  const auto boards = [&](const Reader& reader) {
    const Json items = read(reader, "/boards").json().at("items");
    return std::ranges::count_if(items, [](const Json& one) { return one.at("task") == "piqa"; });
  };
  EXPECT_EQ(boards(join("Ada")), 1);
  EXPECT_EQ(boards(join("Sam")), 2);
}

TEST_P(BoardAudiencesTest, TheHubNameOfSharedWeightsIsForResearchers) {
  const std::string job = "ee00000000000000";
  save_route(job,
             "model { name: 'tiny' path: '/hub/acme/tiny' shared {} } has_published_scores: true",
             false);
  EXPECT_EQ(board_of(1, "task=gsm8k").at("items").size(), 1U);
  add("Len", io::PersonRole::kLender);
  for (const Reader& reader :
       {join("Sam"), Reader{'V', "", {}}, {'L', sign_in("Len").fields(), {}}}) {
    for (const std::string& path :
         {std::string("/leaderboard?task=gsm8k"), std::string("/jobs"), "/jobs/" + job}) {
      const std::string text = read(reader, path).body;
      EXPECT_EQ(has(text, "copy of acme/tiny (c1)"), reader.letter == 'S') << path;
      EXPECT_EQ(has(text, "acme"), reader.letter == 'S') << path;
    }
  }
}

INSTANTIATE_TEST_SUITE_P(Databases, BoardAudiencesTest, testing::Values(io::Kind::kSqlite),
                         io::name_of_kind);

// Ada's experiment lists a run of Sam's with a hidden prompt, her upload, and a private run of his.
TEST_P(AudiencesTest, AnExperimentIsForItsOwnerAndOperators) {
  const std::string hidden = "cc00000000000000", id(16, 'e');
  save_route(kFirst, "request { manifest: 'm' }", false);
  save_route(kSecond,
             "researcher: 'Sam' request { manifest: 'n' lm_eval { system_instruction: 'recipe' } }",
             false);
  save_route(hidden, "researcher: 'Sam' request { is_private: true }", false);
  pb::Experiment experiment;
  experiment.set_id(id);
  experiment.set_researcher("ada");
  experiment.set_name("codename");
  experiment.set_command("muster run --tasks salaries.csv");
  for (const std::string& job : std::vector<std::string>{kSecond, kFirst, hidden}) {
    pb::ExperimentEntry& entry = *experiment.add_entries();
    entry.set_model("./codename");
    pb::ExperimentRun& run = *entry.add_runs();
    run.set_job(job);
    run.set_run(1);
  }
  io::write_experiment(writer_->session(), experiment);
  std::vector<Reader> readers = {{'K', "", {}}, {'V', "", {}}, join("Sam"),
                                 join("Gil"),   join("Ada"),   join("Olga", true)};
  readers[0].fields = std::string(kLinkKeysField) + ": " + wire::link_key("link", kFirst) + "\r\n";
  for (const Reader& reader : readers) {
    const std::string letter(1, reader.letter);
    SCOPED_TRACE(letter);
    const std::string fields =
        reader.fields + "X-Forwarded-For: 192.0.2." + std::to_string(int{reader.letter}) + "\r\n";
    const Said page = ask("GET", "/experiments/" + id, fields);
    EXPECT_EQ(page.status, has("AO", letter) ? 200 : has("KV", letter) ? 401 : 404);
    EXPECT_EQ(has(page.body, "codename"), has("AO", letter));
    EXPECT_EQ(has(page.body, "salaries"), has("AO", letter));
    EXPECT_EQ(has(page.body, hidden), letter == "O");
    EXPECT_EQ(has(page.body, "recipe"), letter == "O");
    EXPECT_FALSE(has(page.body, "secret"));
    const Said summary = ask("GET", "/summary?verdict=leading&experiment=" + id, fields);
    ASSERT_EQ(summary.status, has("KV", letter) ? 401 : 200);
    EXPECT_EQ(summary.json()["models"].size(), has("KV", letter) ? 0U : letter == "G" ? 2U : 3U);
    EXPECT_EQ(has(summary.body, "codename"), has("AO", letter));
    EXPECT_EQ(has(summary.body, hidden), has("SO", letter));
    EXPECT_TRUE(has("SO", letter) || !has(summary.body, "recipe"));
    EXPECT_THAT(summary.body, Not(testing::ContainsRegex("secret|salaries")));
    EXPECT_EQ(has(ask("GET", "/experiments?q=salaries", fields).body, "codename"), letter == "A");
    for (const std::string& path :
         {std::string("/jobs/") + kFirst, std::string("/models/org/aa/sweeps")})
      EXPECT_THAT(ask("GET", path, fields).body, Not(testing::ContainsRegex("codename|salaries")));
  }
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
