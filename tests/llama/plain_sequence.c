// Scores sequences in libllama without any of the engine's code: each one alone, in one batch.
//
//     plain_sequence MODEL < LINES
//
// A line is a text without spaces, and then further token ids. For each, it prints the
// log-probability of every token but the first.
#include <llama.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { kMaxTokens = 256 };

static double log_probability(const float* logits, int32_t vocabulary, llama_token token) {
  double sum = 0;
  for (int32_t i = 0; i < vocabulary; ++i) sum += exp((double)logits[i] - logits[token]);
  return -log(sum);
}

static bool score(struct llama_model* model, const llama_token* tokens, int32_t count) {
  struct llama_context_params settings = llama_context_default_params();
  settings.n_ctx = kMaxTokens;
  settings.n_threads = settings.n_threads_batch = 1;
  settings.type_k = settings.type_v = GGML_TYPE_F32;
  settings.flash_attn_type = LLAMA_FLASH_ATTN_TYPE_DISABLED;
  struct llama_context* context = llama_init_from_model(model, settings);
  if (context == NULL) return false;
  struct llama_batch_ext* batch = llama_batch_ext_init(context);
  for (llama_pos i = 0; i < count; ++i) {
    llama_batch_ext_add_token(batch, 0, tokens[i]);
    llama_batch_ext_set_pos(batch, i, &i);
    llama_batch_ext_set_output_logits(batch, i, true);
  }
  if (llama_process(context, LLAMA_PROCESS_TYPE_DECODE, batch) != 0) return false;
  const int32_t vocabulary = llama_vocab_n_tokens(llama_model_get_vocab(model));
  for (int32_t i = 1; i < count; ++i) {
    printf("%.9g ", log_probability(llama_get_logits_ith(context, i - 1), vocabulary, tokens[i]));
  }
  printf("\n");
  llama_batch_ext_free(batch);
  llama_free(context);
  return true;
}

int main(int argc, char** argv) {
  llama_backend_init();
  struct llama_model* model = llama_model_load_from_file(argv[1], llama_model_default_params());
  if (model == NULL) return 1;
  char line[4096];
  while (fgets(line, sizeof line, stdin) != NULL) {
    llama_token tokens[kMaxTokens];
    const char* word = strtok(line, " \n");
    int32_t count = llama_tokenize(llama_model_get_vocab(model), word, (int32_t)strlen(word),
                                   tokens, kMaxTokens, false, false);
    while ((word = strtok(NULL, " \n")) != NULL) tokens[count++] = atoi(word);
    if (!score(model, tokens, count)) return 1;
  }
  return 0;
}
