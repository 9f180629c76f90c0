// SPDX-License-Identifier: Apache-2.0
#include "server/remote/aws/xml_texts.h"

#include <expat.h>

#include <memory>
#include <utility>

#include "server/base/shared_library.h"

namespace gneiss::server::remote {
namespace {

struct ExpatLibrary : SharedLibrary {
  ExpatLibrary()
      : SharedLibrary(
            "libexpat.so.1",
            "AWS_MSK_IAM or an s3:// URL in gneiss.remote.url needs Expat: install libexpat1") {}
  GNEISS_LIBRARY_FUNCTION(create, XML_ParserCreate);
  GNEISS_LIBRARY_FUNCTION(destroy, XML_ParserFree);
  GNEISS_LIBRARY_FUNCTION(set_data, XML_SetUserData);
  GNEISS_LIBRARY_FUNCTION(on_element, XML_SetElementHandler);
  GNEISS_LIBRARY_FUNCTION(on_text, XML_SetCharacterDataHandler);
  GNEISS_LIBRARY_FUNCTION(parse, XML_Parse);
};

const ExpatLibrary& Expat() {
  static const ExpatLibrary library;
  return library;
}

struct XmlReading {
  static XmlReading& Of(void* data) { return *static_cast<XmlReading*>(data); }
  XmlTexts texts;
  std::string text;
};

}  // namespace

Status LoadXmlParser() { return Expat().Check(); }

XmlTexts ReadXmlTexts(std::string_view document) {
  const ExpatLibrary& expat = Expat();
  const std::unique_ptr<XML_ParserStruct, decltype(expat.destroy)> parser(expat.create("UTF-8"),
                                                                          expat.destroy);
  if (parser == nullptr || document.contains("<!DOCTYPE") || document.contains('\0')) return {};
  XmlReading reading;
  expat.set_data(parser.get(), &reading);
  expat.on_element(
      parser.get(),
      [](void* data, const char*, const char**) { XmlReading::Of(data).text.clear(); },
      [](void* data, const char* name) {
        XmlReading& self = XmlReading::Of(data);
        self.texts[name].push_back(std::exchange(self.text, {}));
      });
  expat.on_text(parser.get(), [](void* data, const char* text, int size) {
    XmlReading::Of(data).text.append(text, static_cast<std::size_t>(size));
  });
  const int size = static_cast<int>(document.size());
  if (expat.parse(parser.get(), document.data(), size, XML_TRUE) != XML_STATUS_OK) return {};
  return std::move(reading.texts);
}

}  // namespace gneiss::server::remote
