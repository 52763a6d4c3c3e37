#include "engine/llama/confinement.h"

#include <fcntl.h>
#include <linux/audit.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>
#include <cerrno>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <cstring>
#include <sstream>
#include <utility>

namespace muster::engine::llama {
namespace {

// The packages are built against kernel headers that predate these. All architectures share them.
constexpr int kPidfdSendSignal = 424, kIoUringSetup = 425, kPidfdGetfd = 438, kCreateRuleset = 444,
              kAddRule = 445, kRestrictSelf = 446, kFchmodat2 = 452, kSetxattrat = 463,
              kRemovexattrat = 466;
constexpr uint64_t kWriteFile = 1 << 1, kReadFile = 1 << 2, kReadFolder = 1 << 3;
constexpr uint64_t kRemoveFolder = 1 << 4, kRemoveFile = 1 << 5, kMakeFolder = 1 << 7,
                   kMakeFile = 1 << 8;
constexpr uint64_t kFirstVersionRights = (1 << 13) - 1, kMove = 1 << 13, kTruncate = 1 << 14;
constexpr int kAllThreads = 1 << 3;

constexpr const char* kSystemPaths[] = {
    "/usr", "/lib",  "/lib64",           "/opt/rocm",   "/opt/amdgpu", "/nix/store",
    "/sys", "/proc", "/etc/ld.so.cache", "/etc/vulkan", "/dev/urandom"};
// CUDA fails unless it can name its threads.
constexpr const char* kWritablePaths[] = {"/dev/dri", "/dev/kfd", "/dev/dxg", "/dev/null",
                                          "/proc/self/task"};

// Landlock does not cover a file's attributes.
constexpr int kDeniedCalls[] = {
    SYS_connect,
    SYS_sendmsg,
    SYS_sendmmsg,
    kIoUringSetup,
    SYS_execve,
    SYS_execveat,
    SYS_ptrace,
    SYS_process_vm_readv,
    SYS_process_vm_writev,
    kPidfdGetfd,
    kPidfdSendSignal,
    SYS_tkill,
    SYS_unshare,
    SYS_setns,
    SYS_bpf,
    SYS_keyctl,
    SYS_truncate,
    SYS_fchmod,
    SYS_fchmodat,
    kFchmodat2,
    SYS_fchown,
    SYS_fchownat,
    SYS_utimensat,
    SYS_setxattr,
    SYS_lsetxattr,
    SYS_fsetxattr,
    kSetxattrat,
    SYS_removexattr,
    SYS_lremovexattr,
    SYS_fremovexattr,
    kRemovexattrat,
#ifdef __x86_64__
    SYS_chmod,
    SYS_chown,
    SYS_lchown,
    SYS_utime,
    SYS_utimes,
    SYS_futimesat,
#endif
};
#ifdef __x86_64__
constexpr uint32_t kArchitecture = AUDIT_ARCH_X86_64;
#else
constexpr uint32_t kArchitecture = AUDIT_ARCH_AARCH64;
#endif

long landlock_version() { return ::syscall(kCreateRuleset, nullptr, 0, 1); }

bool has_seccomp() {
  return ::syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, SECCOMP_FILTER_FLAG_TSYNC, nullptr) < 0 &&
         errno == EFAULT;
}

// A path that does not exist needs no rule, and neither does a pipe. The descriptor is never
// closed, because on 9p, as for Windows' drives under WSL2, a rule holds only while its path is
// open.
void allow_path(int ruleset, const Path& path, uint64_t rights) {
  const int opened = ::open(path.c_str(), O_PATH | O_CLOEXEC);
  if (std::error_code error; std::filesystem::is_directory(path, error)) rights |= kReadFolder;
  const struct [[gnu::packed]] {
    uint64_t rights;
    int32_t fd;
  } rule{rights, opened};
  ::syscall(kAddRule, ruleset, 1, &rule, 0);
}

bool restrict_files(std::vector<Path> readable, const Path& temporary) {
  const long version = landlock_version();
  if (version < 1) return true;
  const uint64_t move = version >= 2 ? kMove : 0, truncate = version >= 3 ? kTruncate : 0;
  const uint64_t handled = kFirstVersionRights | move | truncate;
  const Descriptor ruleset(
      static_cast<int>(::syscall(kCreateRuleset, &handled, sizeof handled, 0)));
  readable.insert(readable.end(), std::begin(kSystemPaths), std::end(kSystemPaths));
  const char* search_path = std::getenv("LD_LIBRARY_PATH");
  std::istringstream folders(search_path == nullptr ? "" : search_path);
  for (std::string folder; std::getline(folders, folder, ':');) {
    if (folder.starts_with('/')) readable.emplace_back(folder);
  }
  for (const Path& path : readable) allow_path(ruleset.fd, path, kReadFile);
  std::vector<Path> writable(std::begin(kWritablePaths), std::end(kWritablePaths));
  std::error_code error;
  for (const auto& device : std::filesystem::directory_iterator("/dev", error)) {
    if (device.path().string().starts_with("/dev/nvidia")) writable.push_back(device);
  }
  for (const Path& path : writable) allow_path(ruleset.fd, path, kReadFile | kWriteFile | truncate);
  allow_path(ruleset.fd, temporary,
             kReadFile | kWriteFile | kRemoveFolder | kRemoveFile | kMakeFolder | kMakeFile | move |
                 truncate);
  return ::syscall(kRestrictSelf, ruleset.fd, version >= 8 ? kAllThreads : 0) == 0;
}

bool restrict_calls() {
  if (!has_seccomp()) return true;
  const auto load = [](uint32_t offset) {
    return sock_filter{BPF_LD | BPF_W | BPF_ABS, 0, 0, offset};
  };
  const auto skip = [](uint32_t value, uint8_t if_equal, uint8_t otherwise) {
    return sock_filter{BPF_JMP | BPF_JEQ | BPF_K, if_equal, otherwise, value};
  };
  const sock_filter deny{BPF_RET | BPF_K, 0, 0, SECCOMP_RET_ERRNO | EPERM};
  const sock_filter number = load(offsetof(seccomp_data, nr));
  const sock_filter skip_unless_x32{BPF_JMP | BPF_JGE | BPF_K, 0, 1, 0x40000000};
  std::vector<sock_filter> filter = {load(offsetof(seccomp_data, arch)),
                                     skip(kArchitecture, 1, 0),
                                     deny,
                                     number,
                                     skip_unless_x32,
                                     deny};
  for (const int call : kDeniedCalls) filter.insert(filter.end(), {skip(call, 0, 1), deny});
  const auto deny_by_argument = [&](int call, size_t index, sock_filter skip_if_allowed) {
    const sock_filter argument = load(offsetof(seccomp_data, args) + index * sizeof(uint64_t));
    filter.insert(filter.end(), {number, skip(call, 0, 3), argument, skip_if_allowed, deny});
  };
  deny_by_argument(SYS_socket, 0, skip(AF_UNIX, 1, 0));  // CUDA makes a local one.
  deny_by_argument(SYS_sendto, 5, skip(0, 1, 0));        // The length of an address.
  deny_by_argument(SYS_ioctl, 1, skip(TIOCSTI, 0, 1));  // It would type into the lender's terminal.
  for (const int call : {SYS_kill, SYS_tgkill, SYS_rt_sigqueueinfo, SYS_rt_tgsigqueueinfo}) {
    deny_by_argument(call, 0, skip(::getpid(), 1, 0));
  }
  filter.push_back({BPF_RET | BPF_K, 0, 0, SECCOMP_RET_ALLOW});
  const sock_fprog program{static_cast<uint16_t>(filter.size()), filter.data()};
  return ::syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, SECCOMP_FILTER_FLAG_TSYNC, &program) == 0;
}

}  // namespace

std::vector<std::string> available_confinement() {
  std::vector<std::string> names;
  if (landlock_version() >= 1) names.emplace_back("Landlock");
  if (has_seccomp()) names.emplace_back("seccomp");
  return names;
}

Status confine(std::vector<Path> readable, const Path& temporary) {
  ::prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0);
  if (restrict_files(std::move(readable), temporary) && restrict_calls()) return {};
  return fail(Code::kFailed,
              std::string("the engine cannot confine itself: ") + std::strerror(errno));
}

}  // namespace muster::engine::llama
