// SPDX-License-Identifier: Apache-2.0
// Preloaded into a broker, this is a disk that is slow, full or broken when disks.py says so, by
// the first byte of the file COMPAT_DISK_STATE. It also notes with each file how much of it was
// fsynced, which is what a power cut has to leave. It needs no rights, as a device would.

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <climits>
#include <csignal>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <string>
#include <utility>

#include <dlfcn.h>
#include <fcntl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/xattr.h>
#include <unistd.h>

namespace gneiss::compat {
namespace {

enum class DiskState : char {
  kSound = '.',
  kSlow = 's',
  kHung = 'h',
  kWritesHung = 'w',
  kFsyncsHung = 'y',
  kReadsHung = 'r',
  kLow = 'l',
  kFull = 'f',
  kFullUntilFreed = 'u',
  kBroken = 'b'
};

constexpr const char* kSyncedAttribute = "user.synced";
constexpr useconds_t kSlowMicroseconds = 300'000;
constexpr useconds_t kPollMicroseconds = 10'000;

struct StateFile {
  std::atomic<DiskState> state;
  std::atomic<bool> has_stalled;  // disks.py clears it with each change of the state
};

StateFile& SharedState() {
  static auto* const state = [] {
    const char* const path = std::getenv("COMPAT_DISK_STATE");
    const int file = path == nullptr ? -1 : ::open(path, O_RDWR | O_CLOEXEC);
    void* const page =
        ::mmap(nullptr, sizeof(StateFile), PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
    if (page == MAP_FAILED) std::abort();
    ::close(file);
    return static_cast<StateFile*>(page);
  }();
  return *state;
}

DiskState CurrentState() { return SharedState().state; }

void StallWhile(DiskState state) {
  while (CurrentState() == state) {
    SharedState().has_stalled = true;
    ::usleep(kPollMicroseconds);
  }
}

// With COMPAT_DISK_DIRECTORY, only reads, writes and fsyncs of the files below it have faults.
const char* OnlyDirectory() {
  static const char* const directory = std::getenv("COMPAT_DISK_DIRECTORY");
  return directory;
}

bool IsOnDisk(int fd) {
  if (OnlyDirectory() == nullptr) return true;
  std::string path(PATH_MAX, '\0');
  return ::readlink(("/proc/self/fd/" + std::to_string(fd)).c_str(), path.data(), path.size()) >
             0 &&
         path.starts_with(OnlyDirectory());
}

// Negative for sockets, folders and the like, and for the file that the broker logs to.
off_t SizeOnDisk(int fd) {
  struct stat file = {};
  return fd > STDERR_FILENO && ::fstat(fd, &file) == 0 && S_ISREG(file.st_mode) ? file.st_size : -1;
}

// In the state kFullUntilFreed.
std::atomic<off_t>& FreeBytes() {
  static std::atomic<off_t> bytes = 0;
  return bytes;
}

void FreeSpace(off_t bytes) {
  if (bytes > 0 && CurrentState() == DiskState::kFullUntilFreed) FreeBytes() += bytes;
}

void FreeSpaceOf(const char* path) {
  struct stat file = {};
  if (::stat(path, &file) == 0 && S_ISREG(file.st_mode)) FreeSpace(file.st_size);
}

bool TakeSpace(off_t bytes) {
  off_t available = FreeBytes();
  while (available >= bytes) {
    if (FreeBytes().compare_exchange_weak(available, available - bytes)) return true;
  }
  return false;
}

// Takes the disk's time. The errno for whoever needs room on it, or 0.
int Refusal(int fd, off_t bytes, DiskState hangs_in = DiskState::kWritesHung) {
  const DiskState state = CurrentState();
  if (state == DiskState::kSound || state == DiskState::kLow || SizeOnDisk(fd) < 0) return 0;
  if (!IsOnDisk(fd)) return 0;
  if (state == DiskState::kFull) return ENOSPC;
  if (state == DiskState::kFullUntilFreed) return TakeSpace(bytes) ? 0 : ENOSPC;
  if (state == DiskState::kBroken) return EIO;
  if (state == DiskState::kSlow) ::usleep(kSlowMicroseconds);
  if (state == DiskState::kHung || state == hangs_in) StallWhile(state);
  return 0;
}

bool Refuses(int fd, size_t bytes, DiskState hangs_in = DiskState::kWritesHung) {
  const int error = Refusal(fd, static_cast<off_t>(bytes), hangs_in);
  if (error != 0) errno = error;
  return error != 0;
}

off_t SyncedSize(int fd) {
  char text[24] = {};
  ::fgetxattr(fd, kSyncedAttribute, text, sizeof(text) - 1);
  return std::strtoll(text, nullptr, 10);
}

void SetSyncedSize(int fd, off_t size) {
  const std::string text = std::to_string(size);
  ::fsetxattr(fd, kSyncedAttribute, text.data(), text.size(), 0);
}

// What is appended while the fsync is under way need not be safe.
int SyncAndNote(int fd, int (*sync)(int)) {
  const off_t size = SizeOnDisk(fd);
  if (CurrentState() != DiskState::kFull && Refuses(fd, 0, DiskState::kFsyncsHung)) return -1;
  const int result = sync(fd);
  // For benchmarks: a disk on the network.
  static const char* const delay_us = std::getenv("COMPAT_FSYNC_DELAY_US");
  if (delay_us != nullptr) ::usleep(static_cast<useconds_t>(std::strtoul(delay_us, nullptr, 10)));
  if (result == 0 && size > SyncedSize(fd)) SetSyncedSize(fd, size);
  return result;
}

// A read of a mapped file makes no call that could be intercepted. But the broker first asks
// mincore whether the pages are cached, except for a few that it has just written. While reads
// hang, those pages are reported as absent and made inaccessible, and the thread that touches one
// waits in the signal handler.
const auto kPageBytes = static_cast<size_t>(::getpagesize());
std::atomic<int> evictions = 0;
struct sigaction previous_handler;

void OnPageFault(int signal, siginfo_t* info, void*) {
  [[gnu::tls_model("initial-exec")]] static thread_local std::pair<char*, int> last_fault;
  auto* const address = static_cast<char*>(info->si_addr);
  const std::pair fault(address, evictions.load());
  const bool repeats = std::exchange(last_fault, fault) == fault;
  if (info->si_code != SEGV_ACCERR || repeats) {  // a real crash
    ::sigaction(signal, &previous_handler, nullptr);
    return;
  }
  StallWhile(DiskState::kReadsHung);
  ::mprotect(address - reinterpret_cast<std::uintptr_t>(address) % kPageBytes, 1, PROT_READ);
}

int Evict(void* pages, size_t size) {
  [[maybe_unused]] static const int installed = [] {
    struct sigaction action = {};
    action.sa_sigaction = OnPageFault;
    action.sa_flags = SA_SIGINFO | SA_ONSTACK;
    return ::sigaction(SIGSEGV, &action, &previous_handler);
  }();
  ++evictions;
  return ::mprotect(pages, size, PROT_NONE);
}

// The C library's own function of that name.
template <typename Function>
Function* Original(const char* name) {
  return reinterpret_cast<Function*>(::dlsym(RTLD_NEXT, name));
}

}  // namespace

extern "C" {

int mincore(void* pages, size_t size, unsigned char* cached) noexcept {
  static auto* const original = Original<int(void*, size_t, unsigned char*)>("mincore");
  if (CurrentState() != DiskState::kReadsHung || OnlyDirectory() != nullptr)
    return original(pages, size, cached);
  std::fill_n(cached, (size + kPageBytes - 1) / kPageBytes, 0);
  return Evict(pages, size);
}

ssize_t pread(int fd, void* data, size_t size, off_t offset) {
  static auto* const original = Original<ssize_t(int, void*, size_t, off_t)>("pread");
  if (CurrentState() == DiskState::kReadsHung && IsOnDisk(fd)) StallWhile(DiskState::kReadsHung);
  return original(fd, data, size, offset);
}

ssize_t write(int fd, const void* data, size_t size) {
  static auto* const original = Original<decltype(::write)>("write");
  return Refuses(fd, size) ? -1 : original(fd, data, size);
}

ssize_t pwrite(int fd, const void* data, size_t size, off_t offset) {
  static auto* const original = Original<decltype(::pwrite)>("pwrite");
  return Refuses(fd, size) ? -1 : original(fd, data, size, offset);
}

int posix_fallocate(int fd, off_t offset, off_t size) {
  static auto* const original = Original<decltype(::posix_fallocate)>("posix_fallocate");
  const int error = Refusal(fd, size);
  return error != 0 ? error : original(fd, offset, size);
}

int ftruncate(int fd, off_t size) noexcept {
  static auto* const original = Original<int(int, off_t)>("ftruncate");
  if (size < SyncedSize(fd)) SetSyncedSize(fd, size);
  FreeSpace(SizeOnDisk(fd) - size);
  return original(fd, size);
}

int unlink(const char* path) noexcept {
  static auto* const original = Original<int(const char*)>("unlink");
  FreeSpaceOf(path);
  return original(path);
}

int remove(const char* path) noexcept {
  static auto* const original = Original<int(const char*)>("remove");
  FreeSpaceOf(path);
  return original(path);
}

int fsync(int fd) {
  static auto* const original = Original<decltype(::fsync)>("fsync");
  return SyncAndNote(fd, original);
}

int fdatasync(int fd) {
  static auto* const original = Original<decltype(::fdatasync)>("fdatasync");
  return SyncAndNote(fd, original);
}

int statvfs(const char* path, struct statvfs* volume) noexcept {
  static auto* const original = Original<int(const char*, struct statvfs*)>("statvfs");
  const int result = original(path, volume);
  if (result == 0 && CurrentState() == DiskState::kLow) {
    const auto limit = std::min<fsblkcnt_t>((512UL << 20) / volume->f_frsize, volume->f_blocks / 8);
    volume->f_bfree = volume->f_bavail = limit / 4;
  }
  if (result == 0 && CurrentState() == DiskState::kFull) volume->f_bfree = volume->f_bavail = 0;
  if (result == 0 && CurrentState() == DiskState::kFullUntilFreed) {
    volume->f_bfree = volume->f_bavail = static_cast<fsblkcnt_t>(FreeBytes()) / volume->f_frsize;
  }
  return result;
}

}  // extern "C"

}  // namespace gneiss::compat
