// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/base/result.h"

namespace gneiss::engine {

// ObjectStore is a bucket of tiered storage. Keys consist of A-Za-z0-9._-/ only. All calls block.
// Errors: kNotFound for a missing key, kCorrupt for a range beyond an object's end, kAlreadyExists
// for a failed condition, and otherwise kStorage with a sentence for an operator. Its os_error is
// EAGAIN for an overloaded server, and ENOTCONN if there was no response. A write that has failed
// may still take effect. Threads: any.
class ObjectStore {
 public:
  static constexpr std::uint64_t kGetBytesMax = std::uint64_t{256} << 20;

  struct Range {
    std::uint64_t at = 0;
    std::uint64_t bytes = 0;  // above 0
  };
  struct Object {
    std::string bytes;
    std::string etag{};  // only of a whole object
  };
  // Returns the next piece, which is valid until the next call, or an empty one at the end.
  using Pieces = std::function<Result<std::string_view>()>;
  // May be called more than once, and yields the same bytes each time.
  using Body = std::function<Pieces()>;

  virtual ~ObjectStore() = default;

  // Exactly `range`, or else the whole object.
  virtual Result<Object> Get(const std::string& key, std::optional<Range> range) = 0;
  // Atomic and durable.
  virtual Status Put(const std::string& key, const Body& body) = 0;
  // The same, if the object has this ETag; with an empty one, if it is absent. Returns the new
  // ETag.
  virtual Result<std::string> PutIf(const std::string& key, std::string_view bytes,
                                    const std::string& etag) = 0;
  // Succeeds for a missing key.
  virtual Status Delete(const std::string& key) = 0;
  // All keys below `prefix`, which ends with a slash.
  virtual Result<std::vector<std::string>> List(const std::string& prefix) = 0;
  // For a shutdown: calls that wait for a server fail soon.
  virtual void Interrupt() {}
  virtual bool is_interrupted() const { return false; }
};

// Borrows `bytes`.
ObjectStore::Body BodyOf(std::string_view bytes);

// Objects are files below `root`. It never creates `root`, which may be a volume that is not
// mounted.
std::shared_ptr<ObjectStore> MakeDirectoryStore(std::filesystem::path root);

}  // namespace gneiss::engine
