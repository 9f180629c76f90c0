// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>

namespace gneiss {

// DiskWait marks a stretch in which its thread may wait for a disk. Whoever owns the thread
// observes that, to detect a hung disk. Stretches may nest.
class DiskWait {
 public:
  class Observer {
   public:
    virtual ~Observer() = default;
    virtual void OnBegin() = 0;
    virtual void OnProgress() = 0;
    virtual void OnEnd() = 0;
  };

  // Attaches an observer to this thread while it lives.
  class Observation {
   public:
    explicit Observation(Observer& observer);
    ~Observation();
    Observation(const Observation&) = delete;
    Observation& operator=(const Observation&) = delete;

   private:
    Observer* const previous_;
  };

  DiskWait();
  ~DiskWait();
  DiskWait(const DiskWait&) = delete;
  DiskWait& operator=(const DiskWait&) = delete;

  // A long read has got a part of its bytes, so the disk is slow at worst.
  static void NoteProgress();
};

// Calls DiskWait::NoteProgress for a read, rarely enough to cost nothing.
class ReadProgress {
 public:
  void Update(std::size_t bytes_read) {
    if (bytes_read - noted_ < kStepBytes) return;
    noted_ = bytes_read;
    DiskWait::NoteProgress();
  }

 private:
  static constexpr std::size_t kStepBytes = std::size_t{256} << 10;
  std::size_t noted_ = 0;
};

}  // namespace gneiss
