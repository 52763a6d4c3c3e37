// muster-parquet FILE [--metadata | --binary]: prints the rows of a Parquet file as JSON lines
// (host/tasks/parquet_rows.h).
//
// It is a separate program because Arrow exports protobuf symbols that clash with gRPC's, and
// because a process can be held to limits on memory and time.
#include <arrow/array.h>
#include <arrow/extension_type.h>
#include <arrow/record_batch.h>
#include <arrow/scalar.h>
#include <arrow/util/float16.h>
#include <arrow/util/key_value_metadata.h>
#include <arrow/util/utf8.h>
#include <parquet/arrow/reader.h>
#include <parquet/file_reader.h>
#include <parquet/properties.h>
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <set>
#include <string>
#include <string_view>

#include "host/tasks/parquet_limits.h"

namespace {

namespace limits = muster::host::parquet_limits;

// Small, because a dictionary can repeat one large value in every row.
constexpr int64_t kBatchRows = 64;

[[noreturn]] void refuse(int exit_code, const std::string& reason) {
  std::fprintf(stderr, "%s\n", reason.c_str());
  std::_Exit(exit_code);
}

[[noreturn]] void refuse_above(int64_t limit, const char* unit) {
  refuse(limits::kOverLimit, "the file exceeds the limit of " + std::to_string(limit) + " " + unit);
}

[[noreturn]] void refuse_for_memory() {
  rlimit limit{};
  ::getrlimit(RLIMIT_DATA, &limit);
  refuse_above(static_cast<int64_t>(limit.rlim_cur >> 20), "MiB of memory");
}

void require(const arrow::Status& status) {
  if (status.IsOutOfMemory() || status.IsCapacityError()) refuse_for_memory();
  if (!status.ok()) refuse(limits::kInvalidFile, "not a valid Parquet file: " + status.message());
}

template <typename T>
T value_of(arrow::Result<T> result) {
  require(result.status());
  return std::move(result).ValueUnsafe();
}

void lower_limit(decltype(RLIMIT_CPU) resource, rlim_t value) {
  rlimit limit{};
  ::getrlimit(resource, &limit);
  limit.rlim_cur = std::min(limit.rlim_cur, value);
  ::setrlimit(resource, &limit);
}

// By default, pyarrow puts 1,024 images into one page, of which decoding makes several copies.
rlim_t memory_for_images(const char* path) {
  constexpr uintmax_t kCopies = 4, kMebibyte = 1U << 20;
  std::error_code error;
  const uintmax_t size = std::filesystem::file_size(path, error);
  return error ? 0 : size / kMebibyte * kMebibyte * kCopies;
}

void limit_this_process(rlim_t further_memory) {
  // Arrow's other allocators reserve more than the limit in advance.
  ::setenv("ARROW_DEFAULT_MEMORY_POOL", "system", 1);
  lower_limit(RLIMIT_DATA, limits::kMaxMemoryBytes + further_memory);
  lower_limit(RLIMIT_CPU, limits::kMaxCpuSeconds);
  lower_limit(RLIMIT_CORE, 0);
  sigset_t none;
  sigemptyset(&none);
  ::sigprocmask(SIG_SETMASK, &none, nullptr);
  ::alarm(limits::kMaxSeconds);
}

// JSON would keep only one of two equally named columns.
void require_valid_names(const arrow::FieldVector& fields) {
  std::set<std::string> names;
  for (const auto& field : fields) {
    if (!arrow::util::ValidateUTF8(field->name())) {
      refuse(limits::kInvalidFile, "a column's name is not valid UTF-8");
    }
    if (!names.insert(field->name()).second) {
      refuse(limits::kInvalidFile, "two columns are named '" + field->name() + "'; rename one");
    }
    require_valid_names(field->type()->fields());
  }
}

// The number with the fewest digits that rounds to this float16, as NumPy prints it.
double shortest_decimal(uint16_t bits) {
  using arrow::util::Float16;
  constexpr int kMaxFloatDigits = 5;
  const double number = Float16::FromBits(bits).ToDouble();
  for (int digits = 1; digits <= kMaxFloatDigits; ++digits) {
    std::array<char, 32> text{};
    const auto written = std::to_chars(text.data(), text.data() + text.size(), number,
                                       std::chars_format::general, digits);
    double rounded = 0;
    std::from_chars(text.data(), written.ptr, rounded);
    if (Float16::FromDouble(rounded).bits() == bits) return rounded;
  }
  return number;
}

// Arrow pads a time to its column's unit, and pandas stores a date as a timestamp at midnight.
std::string without_time_padding(std::string text) {
  if (const size_t point = text.find('.'); point != std::string::npos) {
    const size_t end = std::min(text.find_first_not_of("0123456789", point + 1), text.size());
    if (text.find_first_not_of('0', point + 1) >= end) text.erase(point, end - point);
  }
  constexpr std::string_view kMidnight = " 00:00:00";
  if (text.ends_with(kMidnight)) text.resize(text.size() - kMidnight.size());
  return text;
}

// Prints rows, and ends the program when they exceed a limit.
class RowPrinter {
 public:
  explicit RowPrinter(bool keeps_binary) : keeps_binary_(keeps_binary) {}

  void print(const arrow::StructArray& rows, int64_t index) {
    if (++rows_ > limits::kMaxRows) refuse_above(limits::kMaxRows, "rows");
    line_.clear();
    add_value(rows, index);
    add("\n");
    bytes_ += static_cast<int64_t>(line_.size());
    if (bytes_ > limits::kMaxOutputBytes)
      refuse_above(limits::kMaxOutputBytes >> 20, "MiB of text");
    std::fwrite(line_.data(), 1, line_.size(), stdout);
  }

 private:
  void add(std::string_view text) {
    if (static_cast<int64_t>(line_.size() + text.size()) > limits::kMaxRowBytes) {
      refuse_above(limits::kMaxRowBytes >> 20, "MiB in one row");
    }
    line_ += text;
  }

  void add_string(std::string_view text) {
    const auto needs_escape = [](unsigned char c) { return c < 0x20 || c == '"' || c == '\\'; };
    add("\"");
    while (true) {
      const auto plain =
          static_cast<size_t>(std::find_if(text.begin(), text.end(), needs_escape) - text.begin());
      add(text.substr(0, plain));
      if (plain == text.size()) break;
      const char c = text[plain], *digits = "0123456789abcdef";
      const std::array<char, 6> escape{'\\', 'u', '0', '0', digits[c >> 4], digits[c & 15]};
      add({escape.data(), escape.size()});
      text.remove_prefix(plain + 1);
    }
    add("\"");
  }

  // Some writers store text without marking it as such.
  void add_binary(std::string_view bytes) {
    if (arrow::util::ValidateUTF8(bytes)) return add_string(bytes);
    if (!keeps_binary_) return add("null");
    add(std::string("{\"") + limits::kBinaryValueKey + "\":[" + std::to_string(binary_bytes_) +
        "," + std::to_string(bytes.size()) + "]}");
    binary_bytes_ += std::ssize(bytes);
    if (binary_bytes_ > limits::kMaxBinaryBytes)
      refuse_above(limits::kMaxBinaryBytes >> 30, "GiB of binary values");
    while (!bytes.empty()) {
      const ssize_t written = ::write(limits::kBinaryFd, bytes.data(), bytes.size());
      if (written <= 0) refuse(1, "cannot write a temporary file; free some space, or set TMPDIR");
      bytes.remove_prefix(static_cast<size_t>(written));
    }
  }

  template <typename Real>
  void add_real(Real number) {
    if (std::isnan(number)) return add("null");
    if (std::isinf(number)) return add_string(number > 0 ? "inf" : "-inf");
    std::array<char, 32> buffer{};
    const std::string_view text(
        buffer.data(), std::to_chars(buffer.data(), buffer.data() + buffer.size(), number).ptr);
    add(text);
    if (text.find_first_of(".e") == std::string_view::npos) add(".0");
  }

  template <typename ListArray>
  void add_list(const arrow::Array& array, int64_t index) {
    const auto& list = static_cast<const ListArray&>(array);
    add("[");
    for (int64_t i = 0; i < list.value_length(index); ++i) {
      if (i > 0) add(",");
      add_value(*list.values(), list.value_offset(index) + i);
    }
    add("]");
  }

  void add_struct(const arrow::StructArray& array, int64_t index) {
    add("{");
    for (int i = 0; i < array.num_fields(); ++i) {
      if (i > 0) add(",");
      add_string(array.type()->field(i)->name());
      add(":");
      add_value(*array.field(i), index);
    }
    add("}");
  }

  void add_value(const arrow::Array& array, int64_t index) {
    using arrow::Type;
    if (++values_ > limits::kMaxValues) refuse_above(limits::kMaxValues, "values");
    if (array.IsNull(index)) return add("null");
    switch (array.type_id()) {
      case Type::STRING:
        return add_string(static_cast<const arrow::StringArray&>(array).GetView(index));
      case Type::BINARY:
        return add_binary(static_cast<const arrow::BinaryArray&>(array).GetView(index));
      case Type::INT64:
        return add(std::to_string(static_cast<const arrow::Int64Array&>(array).Value(index)));
      case Type::HALF_FLOAT:
        return add_real(
            shortest_decimal(static_cast<const arrow::HalfFloatArray&>(array).Value(index)));
      case Type::FLOAT:
        return add_real(static_cast<const arrow::FloatArray&>(array).Value(index));
      case Type::TIMESTAMP:
      case Type::TIME32:
      case Type::TIME64:
        return add_string(without_time_padding(value_of(array.GetScalar(index))->ToString()));
      case Type::DOUBLE:
        return add_real(static_cast<const arrow::DoubleArray&>(array).Value(index));
      case Type::LIST:
      case Type::MAP:
        return add_list<arrow::ListArray>(array, index);
      case Type::LARGE_LIST:
        return add_list<arrow::LargeListArray>(array, index);
      case Type::FIXED_SIZE_LIST:
        return add_list<arrow::FixedSizeListArray>(array, index);
      case Type::LIST_VIEW:
        return add_list<arrow::ListViewArray>(array, index);
      case Type::LARGE_LIST_VIEW:
        return add_list<arrow::LargeListViewArray>(array, index);
      case Type::STRUCT:
        return add_struct(static_cast<const arrow::StructArray&>(array), index);
      case Type::DICTIONARY: {
        const auto& coded = static_cast<const arrow::DictionaryArray&>(array);
        return add_value(*coded.dictionary(), coded.GetValueIndex(index));
      }
      case Type::EXTENSION:
        return add_value(*static_cast<const arrow::ExtensionArray&>(array).storage(), index);
      default:
        return add_scalar(*value_of(array.GetScalar(index)));
    }
  }

  // The slower path for the remaining types.
  void add_scalar(const arrow::Scalar& scalar) {
    if (const auto* binary = dynamic_cast<const arrow::BaseBinaryScalar*>(&scalar)) {
      return add_binary(binary->view());
    }
    const arrow::Type::type type = scalar.type->id();
    if (arrow::is_integer(type) || type == arrow::Type::BOOL) return add(scalar.ToString());
    add_string(scalar.ToString());
  }

  bool keeps_binary_;
  std::string line_;
  int64_t rows_ = 0, values_ = 0, bytes_ = 0, binary_bytes_ = 0;
};

void print_file(const std::string& path, bool prints_metadata, bool keeps_binary) {
  parquet::ArrowReaderProperties properties(/*use_threads=*/false);
  properties.set_pre_buffer(false);
  properties.set_batch_size(kBatchRows);
  parquet::arrow::FileReaderBuilder builder;
  // A row group with images can exceed the memory limit, so it is read page by page.
  parquet::ReaderProperties reading;
  reading.enable_buffered_stream();
  require(builder.OpenFile(path, /*memory_map=*/false, reading));
  if (builder.raw_reader()->metadata()->num_rows() > limits::kMaxRows) {
    refuse_above(limits::kMaxRows, "rows");
  }
  if (prints_metadata) {
    const auto metadata = builder.raw_reader()->metadata()->key_value_metadata();
    std::string line = metadata ? metadata->Get("huggingface").ValueOr("") : "";
    std::erase_if(line, [](char c) { return c == '\n' || c == '\0'; });
    std::puts(line.c_str());
  }
  const auto file = value_of(builder.properties(properties)->Build());
  const auto batches = value_of(file->GetRecordBatchReader());
  require_valid_names(batches->schema()->fields());
  RowPrinter printer(keeps_binary);
  while (const auto batch = value_of(batches->Next())) {
    require(batch->ValidateFull());  // Includes the UTF-8 of strings.
    const auto rows = value_of(batch->ToStructArray());
    for (int64_t i = 0; i < rows->length(); ++i) printer.print(*rows, i);
  }
}

}  // namespace

int main(int argc, char** argv) try {
  const bool keeps_binary = argc == 3 && std::string_view(argv[2]) == limits::kBinaryFlag;
  const bool prints_metadata =
      keeps_binary || (argc == 3 && std::string_view(argv[2]) == limits::kMetadataFlag);
  if (argc != 2 && !prints_metadata)
    refuse(2, "usage: muster-parquet FILE [--metadata | --binary]");
  limit_this_process(keeps_binary ? memory_for_images(argv[1]) : 0);
  arrow::util::InitializeUTF8();
  print_file(argv[1], prints_metadata, keeps_binary);
  if (std::fflush(stdout) != 0 || std::ferror(stdout) != 0) refuse(1, "cannot write the rows");
  return 0;
} catch (const std::bad_alloc&) {
  refuse_for_memory();
} catch (const std::exception& error) {
  require(arrow::Status::Invalid(error.what()));
}
