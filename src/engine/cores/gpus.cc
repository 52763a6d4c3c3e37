#include "engine/cores/gpus.h"

#include <dlfcn.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cstdlib>

#include "base/file.h"
#include "base/printable.h"

namespace muster::engine {
namespace {

// Status codes of the CUDA driver API.
constexpr int kCudaSuccess = 0, kCudaStubLibrary = 34, kCudaNoDevice = 100;
constexpr int kDriverTimeoutMs = 30'000;

// What the child sends through the pipe.
struct DriverReport {
  bool has_driver = false;
  int status = 0, version = 0, count = 0;
  std::array<char, 100> name{};
};

template <typename... Arguments>
int call_driver(void* driver, const char* name, Arguments... arguments) {
  auto* function = reinterpret_cast<int (*)(Arguments...)>(dlsym(driver, name));
  return function == nullptr ? -1 : function(arguments...);
}

DriverReport ask_driver() {
  DriverReport report;
  void* driver = dlopen("libcuda.so.1", RTLD_NOW);
  if (driver == nullptr) return report;
  report.has_driver = true;
  const auto succeeds = [&](const char* name, auto... arguments) {
    if (report.status == kCudaSuccess) report.status = call_driver(driver, name, arguments...);
    return report.status == kCudaSuccess;
  };
  succeeds("cuInit", 0U);
  succeeds("cuDriverGetVersion", &report.version);
  succeeds("cuDeviceGetCount", &report.count);
  // A card that fails here must not hide the others.
  if (int device = 0;
      report.count > 0 && call_driver(driver, "cuDeviceGet", &device, 0) == kCudaSuccess) {
    call_driver(driver, "cuDeviceGetName", report.name.data(), int{report.name.size() - 1}, device);
  }
  return report;
}

Result<DriverReport> ask_driver_in_child() {
  std::array<int, 2> ends{};
  if (::pipe2(ends.data(), O_CLOEXEC) != 0) return fail(Code::kFailed, "cannot create a pipe");
  const Descriptor reader(ends[0]);
  DriverReport report;
  const pid_t child = ::fork();
  if (child == 0) {
    report = ask_driver();
    ::_exit(::write(ends[1], &report, sizeof report) < 0 ? 1 : 0);
  }
  ::close(ends[1]);
  if (child < 0) return fail(Code::kFailed, "cannot start a process to query the NVIDIA driver");
  pollfd readable{reader.fd, POLLIN, 0};
  const bool answered = ::poll(&readable, 1, kDriverTimeoutMs) == 1 &&
                        ::read(reader.fd, &report, sizeof report) == sizeof report;
  ::kill(child, SIGKILL);
  ::waitpid(child, nullptr, answered ? 0 : WNOHANG);  // A hung driver can make it unkillable.
  if (!answered) return fail(Code::kFailed, "the NVIDIA driver crashed or hangs; check nvidia-smi");
  return report;
}

}  // namespace

Result<Gpus> find_gpus() {
  MUSTER_TRY(const DriverReport report, ask_driver_in_child());
  if (!report.has_driver) {
    return fail(Code::kNotFound,
                "the NVIDIA driver (libcuda.so.1) is not installed; a container needs --gpus=all");
  }
  const bool has_none = report.status == kCudaNoDevice || report.status == kCudaStubLibrary ||
                        (report.status == kCudaSuccess && report.count == 0);
  if (const char* visible = std::getenv("CUDA_VISIBLE_DEVICES"); has_none && visible != nullptr) {
    return fail(Code::kNotFound, "the NVIDIA driver shows no GPU with CUDA_VISIBLE_DEVICES='" +
                                     printable(visible, 100) + "'");
  }
  if (has_none) return fail(Code::kNotFound, "the NVIDIA driver shows no GPU; check nvidia-smi");
  if (report.status != kCudaSuccess) {
    return fail(Code::kFailed, "the NVIDIA driver does not work (CUDA error " +
                                   std::to_string(report.status) + "); check nvidia-smi");
  }
  return Gpus{
      report.name.front() == '\0' ? "the GPU" : printable(report.name.data()),
      std::to_string(report.version / 1000) + "." + std::to_string(report.version % 1000 / 10)};
}

bool has_amd_driver() { return ::access("/dev/kfd", R_OK | W_OK) == 0; }

}  // namespace muster::engine
