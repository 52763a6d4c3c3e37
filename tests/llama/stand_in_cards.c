// Stands in for libllama.so with a GPU backend. It links the real library, and registers cards
// whose memory is bounded and which compute with the CPU's kernels.
//
//   STAND_IN_CARDS       for each card FREE:LEFT. It reports FREE bytes. Once it has freed a buffer
//                        of more than LEFT bytes, another program takes all but those.
//   STAND_IN_INTEGRATED  if set, the cards are integrated ones
//   STAND_IN_OLD         if set, their attention takes no list of cells, as before NVIDIA's Turing
//   STAND_IN_WRONG       if set, they change the sign of each graph's last result
//   STAND_IN_LOG         a file that gets the name of each tensor that is placed on a card
#include <ggml-backend-impl.h>
#include <ggml-cpu.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

enum { kMaxCards = 4 };

struct Card {
  struct ggml_backend_device device;
  struct ggml_backend_buffer_type memory;
  size_t free_bytes, left_bytes, used_bytes;
  bool is_crowded;
  char name[16];
};

static struct Card cards[kMaxCards];
static size_t card_count;
static FILE* log_file;
static void (*free_in_ram)(ggml_backend_buffer_t);

static struct Card* card_of(ggml_backend_dev_t device) { return device->context; }
static ggml_backend_dev_t cpu(void) { return ggml_backend_dev_by_name("CPU"); }

static void free_buffer(ggml_backend_buffer_t buffer) {
  struct Card* card = card_of(buffer->buft->device);
  card->used_bytes -= buffer->size;
  card->is_crowded |= buffer->size > card->left_bytes;
  free_in_ram(buffer);
}

static enum ggml_status log_tensor(ggml_backend_buffer_t buffer, struct ggml_tensor* tensor) {
  if (log_file != NULL && tensor->op == GGML_OP_NONE) {
    fprintf(log_file, "%s %s\n", card_of(buffer->buft->device)->name, tensor->name);
    fflush(log_file);
  }
  return GGML_STATUS_SUCCESS;
}

static ggml_backend_buffer_t allocate(ggml_backend_buffer_type_t memory, size_t bytes) {
  struct Card* card = card_of(memory->device);
  if (card->used_bytes + bytes > (card->is_crowded ? card->left_bytes : card->free_bytes))
    return NULL;
  card->used_bytes += bytes;
  ggml_backend_buffer_t buffer =
      ggml_backend_buft_alloc_buffer(ggml_backend_cpu_buffer_type(), bytes);
  free_in_ram = buffer->iface.free_buffer;
  buffer->buft = memory;
  buffer->iface.free_buffer = free_buffer;
  buffer->iface.init_tensor = log_tensor;
  return buffer;
}

static const char* memory_name(ggml_backend_buffer_type_t memory) {
  return card_of(memory->device)->name;
}
static size_t alignment(ggml_backend_buffer_type_t memory) { return 64; }

// As ROCm's compiler does, it fails without a temporary folder.
static enum ggml_status compute(ggml_backend_t backend, struct ggml_cgraph* graph) {
  char folder[4096];
  snprintf(folder, sizeof folder, "%s/kernel-XXXXXX", getenv("TMPDIR") ? getenv("TMPDIR") : "/tmp");
  if (mkdtemp(folder) == NULL || rmdir(folder) != 0) return GGML_STATUS_FAILED;
  const enum ggml_status status = ggml_backend_graph_compute(backend->context, graph);
  if (getenv("STAND_IN_WRONG") != NULL) {
    struct ggml_tensor* last = ggml_graph_node(graph, -1);
    for (int64_t i = 0; i < ggml_nelements(last); ++i) ((float*)last->data)[i] *= -1;
  }
  return status;
}

static const char* backend_name(ggml_backend_t backend) { return card_of(backend->device)->name; }

static void free_backend(ggml_backend_t backend) {
  ggml_backend_free(backend->context);
  free(backend);
}

static ggml_backend_t open_backend(ggml_backend_dev_t device, const char* parameters) {
  static ggml_guid guid = "stand-in card";
  ggml_backend_t backend = malloc(sizeof *backend);
  *backend = (struct ggml_backend){
      .guid = &guid,
      .iface = {.get_name = backend_name, .free = free_backend, .graph_compute = compute},
      .device = device,
      .context = ggml_backend_dev_init(cpu(), NULL)};
  ggml_backend_cpu_set_n_threads(backend->context, 1);
  return backend;
}

static const char* device_name(ggml_backend_dev_t device) { return card_of(device)->name; }

static void get_memory(ggml_backend_dev_t device, size_t* free_bytes, size_t* total_bytes) {
  *free_bytes = *total_bytes = card_of(device)->free_bytes;
}

static enum ggml_backend_dev_type get_type(ggml_backend_dev_t device) {
  return getenv("STAND_IN_INTEGRATED") ? GGML_BACKEND_DEVICE_TYPE_IGPU
                                       : GGML_BACKEND_DEVICE_TYPE_GPU;
}

static void get_properties(ggml_backend_dev_t device, struct ggml_backend_dev_props* properties) {
  *properties = (struct ggml_backend_dev_props){
      .name = device_name(device), .description = device_name(device), .type = get_type(device)};
  get_memory(device, &properties->memory_free, &properties->memory_total);
}

static ggml_backend_buffer_type_t memory_of(ggml_backend_dev_t device) {
  return &card_of(device)->memory;
}
static bool supports_operation(ggml_backend_dev_t device, const struct ggml_tensor* operation) {
  const bool has_cell_list = operation->op == GGML_OP_FLASH_ATTN_EXT && operation->src[5] != NULL;
  if (has_cell_list && getenv("STAND_IN_OLD") != NULL) return false;
  return ggml_backend_dev_supports_op(cpu(), operation);
}
static bool supports_memory(ggml_backend_dev_t device, ggml_backend_buffer_type_t memory) {
  return memory == memory_of(device);
}

static const char* registry_name(ggml_backend_reg_t registry) { return "CUDA"; }
static size_t count_devices(ggml_backend_reg_t registry) { return card_count; }
static ggml_backend_dev_t get_device(ggml_backend_reg_t registry, size_t number) {
  return &cards[number].device;
}

__attribute__((constructor)) static void register_cards(void) {
  static struct ggml_backend_reg registry = {
      .api_version = GGML_BACKEND_API_VERSION,
      .iface = {
          .get_name = registry_name, .get_device_count = count_devices, .get_device = get_device}};
  if (getenv("STAND_IN_LOG") != NULL) log_file = fopen(getenv("STAND_IN_LOG"), "a");
  const char* rest = getenv("STAND_IN_CARDS");
  for (int length = 0; card_count < kMaxCards; rest += length, ++card_count) {
    struct Card* card = &cards[card_count];
    if (sscanf(rest, "%zu:%zu%n", &card->free_bytes, &card->left_bytes, &length) != 2) break;
    snprintf(card->name, sizeof card->name, "Card%zu", card_count);
    card->device = (struct ggml_backend_device){.iface = {.get_name = device_name,
                                                          .get_description = device_name,
                                                          .get_memory = get_memory,
                                                          .get_type = get_type,
                                                          .get_props = get_properties,
                                                          .init_backend = open_backend,
                                                          .get_buffer_type = memory_of,
                                                          .supports_op = supports_operation,
                                                          .supports_buft = supports_memory},
                                                .reg = &registry,
                                                .context = card};
    card->memory = (struct ggml_backend_buffer_type){
        .iface = {.get_name = memory_name, .alloc_buffer = allocate, .get_alignment = alignment},
        .device = &card->device};
  }
  ggml_backend_register(&registry);
}
