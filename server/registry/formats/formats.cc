// SPDX-License-Identifier: Apache-2.0
#include "server/registry/formats/formats.h"

#include <utility>

#include "server/registry/avro/avro_schema.h"
#include "server/registry/json_schema/json_schema.h"
#include "server/registry/protobuf/protobuf_schema.h"
#include "server/registry/schema/limits.h"

namespace gneiss::registry {

Result<SchemaPtr> ParseSchema(SchemaType type, const SchemaSource& source) {
  std::size_t bytes = source.text.size();
  for (const ResolvedReference& reference : source.references) bytes += reference.text.size();
  if (bytes > kSchemaBytesMax) {
    return Fail(Errc::kMessageTooLarge, "the schema and its references have " +
                                            std::to_string(bytes) + " bytes; the limit is " +
                                            std::to_string(kSchemaBytesMax));
  }
  switch (type) {
    case SchemaType::kAvro:
      return ParseAvroSchema(source);
    case SchemaType::kProtobuf:
      return ParseProtobufSchema(source);
    case SchemaType::kJson:
      return ParseJsonSchema(source);
  }
  std::unreachable();
}

}  // namespace gneiss::registry
