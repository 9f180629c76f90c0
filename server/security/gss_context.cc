// SPDX-License-Identifier: Apache-2.0
#include "server/security/gss_context.h"

#include <gssapi/gssapi_ext.h>
#include <gssapi/gssapi_krb5.h>
#include <krb5.h>
#include <profile.h>

#include <filesystem>
#include <memory>
#include <vector>

#include "server/base/shared_library.h"
#include "server/base/text.h"

namespace gneiss::server {
namespace {

struct GssLibrary : SharedLibrary {
  GssLibrary()
      : SharedLibrary("libgssapi_krb5.so.2",
                      "GSSAPI needs MIT Kerberos: install libgssapi-krb5-2") {}

  GNEISS_LIBRARY_FUNCTION(accept, gss_accept_sec_context);
  GNEISS_LIBRARY_FUNCTION(acquire, gss_acquire_cred_from);
  GNEISS_LIBRARY_FUNCTION(delete_context, gss_delete_sec_context);
  GNEISS_LIBRARY_FUNCTION(display_name, gss_display_name);
  GNEISS_LIBRARY_FUNCTION(display_status, gss_display_status);
  GNEISS_LIBRARY_FUNCTION(import_name, gss_import_name);
  GNEISS_LIBRARY_FUNCTION(initiate, gss_init_sec_context);
  GNEISS_LIBRARY_FUNCTION(release_buffer, gss_release_buffer);
  GNEISS_LIBRARY_FUNCTION(release_credential, gss_release_cred);
  GNEISS_LIBRARY_FUNCTION(release_name, gss_release_name);
  GNEISS_LIBRARY_FUNCTION(unwrap, gss_unwrap);
  GNEISS_LIBRARY_FUNCTION(wrap, gss_wrap);
  GNEISS_LIBRARY_FUNCTION(mechanism, gss_mech_krb5);
  GNEISS_LIBRARY_FUNCTION(principal_name, GSS_KRB5_NT_PRINCIPAL_NAME);
  GNEISS_LIBRARY_FUNCTION(service_name, GSS_C_NT_HOSTBASED_SERVICE);
  GNEISS_LIBRARY_FUNCTION(destroy_cache, krb5_cc_destroy);
  GNEISS_LIBRARY_FUNCTION(resolve_cache, krb5_cc_resolve);
  GNEISS_LIBRARY_FUNCTION(free_krb5, krb5_free_context);
  GNEISS_LIBRARY_FUNCTION(free_realm, krb5_free_default_realm);
  GNEISS_LIBRARY_FUNCTION(parse_principal, krb5_parse_name);
  GNEISS_LIBRARY_FUNCTION(free_principal, krb5_free_principal);
  GNEISS_LIBRARY_FUNCTION(read_key, krb5_kt_read_service_key);
  GNEISS_LIBRARY_FUNCTION(free_key, krb5_free_keyblock);
  GNEISS_LIBRARY_FUNCTION(error_message, krb5_get_error_message);
  GNEISS_LIBRARY_FUNCTION(free_message, krb5_free_error_message);
  GNEISS_LIBRARY_FUNCTION(default_realm, krb5_get_default_realm);
  GNEISS_LIBRARY_FUNCTION(init_krb5, krb5_init_context);
  GNEISS_LIBRARY_FUNCTION(get_profile, krb5_get_profile);
  GNEISS_LIBRARY_FUNCTION(profile_string, profile_get_string);
  GNEISS_LIBRARY_FUNCTION(release_profile, profile_release);
  GNEISS_LIBRARY_FUNCTION(release_string, profile_release_string);
};

const GssLibrary& Gss() {
  static const GssLibrary library;
  return library;
}

gss_buffer_desc GssBufferOf(std::string_view text) {
  return {text.size(), const_cast<char*>(text.data())};
}

std::string TakeGssBuffer(gss_buffer_desc& buffer) {
  std::string text(std::string_view(static_cast<const char*>(buffer.value), buffer.length));
  OM_uint32 minor = 0;
  Gss().release_buffer(&minor, &buffer);
  return text;
}

std::string GssStatusText(OM_uint32 code, int type) {
  OM_uint32 minor = 0, more = 0;
  gss_buffer_desc text{};
  Gss().display_status(&minor, code, type, GSS_C_NO_OID, &more, &text);
  return TakeGssBuffer(text);
}

Errc ErrcOfKrb5(OM_uint32 minor) {
  switch (static_cast<krb5_error_code>(minor)) {
    case KRB5_KDC_UNREACH:
      return Errc::kTimedOut;
    case KRB5KDC_ERR_CLIENT_NOTYET:
    case KRB5KRB_AP_ERR_TKT_NYV:
    case KRB5KRB_AP_ERR_REPEAT:
      return Errc::kWouldBlock;
    default:
      return Errc::kInvalidArgument;
  }
}

// Returns whether the peer has to send another token.
template <class Function, class... Arguments>
Result<bool> CallGss(Function* function, Arguments... arguments) {
  OM_uint32 minor = 0;
  const OM_uint32 major = function(&minor, arguments...);
  if (major == GSS_S_COMPLETE || major == GSS_S_CONTINUE_NEEDED) return major != GSS_S_COMPLETE;
  // The library maps a mechanism's 0 to a number of its own.
  const std::string detail = minor == 0 ? "Success" : GssStatusText(minor, GSS_C_MECH_CODE);
  return Fail(ErrcOfKrb5(minor),
              detail == "Success" ? GssStatusText(major, GSS_C_GSS_CODE) : detail);
}

struct ReleaseGssName {
  void operator()(gss_name_t name) const { std::ignore = CallGss(Gss().release_name, &name); }
};
using GssName = std::unique_ptr<gss_name_struct, ReleaseGssName>;

Result<GssName> ImportGssName(std::string_view text, gss_OID type) {
  gss_buffer_desc buffer = GssBufferOf(text);
  gss_name_t name = GSS_C_NO_NAME;
  if (!text.empty()) GNEISS_RETURN_IF_ERROR(CallGss(Gss().import_name, &buffer, type, &name));
  return GssName(name);
}

using Krb5Context = std::unique_ptr<std::remove_pointer_t<krb5_context>, void (*)(krb5_context)>;

Result<Krb5Context> OpenKrb5() {
  GNEISS_RETURN_IF_ERROR(Gss().Check());
  krb5_context context = nullptr;
  if (Gss().init_krb5(&context) != 0)
    return Fail(Errc::kInvalidArgument, "krb5.conf, or a file that it includes, is invalid");
  return Krb5Context(context, Gss().free_krb5);
}

// Not through GSSAPI: MIT Kerberos 1.20 leaks the principal there if the keytab lacks it.
Status FindKeyInKeytab(std::string keytab, const std::string& name) {
  GNEISS_ASSIGN_OR_RETURN(const Krb5Context krb5, OpenKrb5());
  krb5_principal principal = nullptr;
  krb5_keyblock* key = nullptr;
  krb5_error_code code = Gss().parse_principal(krb5.get(), name.c_str(), &principal);
  if (code == 0) code = Gss().read_key(krb5.get(), keytab.data(), principal, 0, 0, &key);
  Gss().free_key(krb5.get(), key);
  Gss().free_principal(krb5.get(), principal);
  if (code == 0) return {};
  const char* const message = Gss().error_message(krb5.get(), code);
  Status failure = Fail(Errc::kInvalidArgument, message);
  Gss().free_message(krb5.get(), message);
  return failure;
}

}  // namespace

GssContext::~GssContext() {
  if (context_ != nullptr) std::ignore = CallGss(Gss().delete_context, &context_, nullptr);
  if (credential_ != nullptr) std::ignore = CallGss(Gss().release_credential, &credential_);
}

Status GssContext::Acquire(Role role, const std::string& principal, const Store& store) {
  GNEISS_RETURN_IF_ERROR(Gss().Check());
  GNEISS_ASSIGN_OR_RETURN(const GssName name, ImportGssName(principal, *Gss().principal_name));
  std::vector<gss_key_value_element_desc> elements;
  for (const auto& [key, value] : store) elements.push_back({key.c_str(), value.c_str()});
  const gss_key_value_set_desc set{static_cast<OM_uint32>(elements.size()), elements.data()};
  gss_OID_set_desc only_kerberos{1, *Gss().mechanism};  // neither SPNEGO nor IAKERB
  GNEISS_RETURN_IF_ERROR(CallGss(Gss().acquire, name.get(), GSS_C_INDEFINITE, &only_kerberos,
                                 role == Role::kAcceptor ? GSS_C_ACCEPT : GSS_C_INITIATE,
                                 store.empty() ? nullptr : &set, &credential_, nullptr, nullptr));
  return {};
}

Result<std::string> GssContext::Initiate(const std::string& target, std::string_view token) {
  GNEISS_ASSIGN_OR_RETURN(
      const GssName name,
      ImportGssName(target, target.contains('@') ? *Gss().service_name : *Gss().principal_name));
  constexpr OM_uint32 kFlags = GSS_C_MUTUAL_FLAG | GSS_C_SEQUENCE_FLAG | GSS_C_INTEG_FLAG;
  gss_buffer_desc in = GssBufferOf(token), out{};
  const auto continues =
      CallGss(Gss().initiate, credential_, &context_, name.get(), *Gss().mechanism, kFlags, 0U,
              nullptr, &in, nullptr, &out, nullptr, nullptr);
  std::string next = TakeGssBuffer(out);
  GNEISS_RETURN_IF_ERROR(continues);
  is_established_ = !*continues;
  return next;
}

Result<std::string> GssContext::Accept(std::string_view token) {
  gss_buffer_desc in = GssBufferOf(token), out{};
  gss_name_t peer = GSS_C_NO_NAME;
  OM_uint32 seconds = 0;
  const auto continues = CallGss(Gss().accept, &context_, credential_, &in, nullptr, &peer, nullptr,
                                 &out, nullptr, &seconds, nullptr);
  const GssName name(peer);
  std::string next = TakeGssBuffer(out);
  GNEISS_RETURN_IF_ERROR(continues);
  if (*continues) return Fail(Errc::kInvalidArgument, "the token is not a Kerberos AP-REQ");
  GNEISS_RETURN_IF_ERROR(CallGss(Gss().display_name, peer, &out, nullptr));
  initiator_ = TakeGssBuffer(out);
  lifetime_ = std::chrono::seconds(seconds);
  is_established_ = true;
  return next;
}

Result<std::string> GssContext::Wrap(std::string_view message) const {
  gss_buffer_desc in = GssBufferOf(message), out{};
  GNEISS_RETURN_IF_ERROR(CallGss(Gss().wrap, context_, 0, 0U, &in, nullptr, &out));
  return TakeGssBuffer(out);
}

Status GssContext::UnwrapSecurityLayers(std::string_view token) const {
  std::string copy(token);  // the library may decrypt in place
  gss_buffer_desc in = GssBufferOf(copy), out{};
  const auto unwrapped = CallGss(Gss().unwrap, context_, &in, &out, nullptr, nullptr);
  const std::string message = TakeGssBuffer(out);
  GNEISS_RETURN_IF_ERROR(unwrapped);
  if (message.size() >= kNoSecurityLayer.size() && (message[0] & kNoSecurityLayer[0]) != 0)
    return {};
  return Fail(Errc::kInvalidArgument, "the peer demands a SASL security layer: use SASL_SSL");
}

Result<std::string> DefaultRealm() {
  GNEISS_ASSIGN_OR_RETURN(const Krb5Context krb5, OpenKrb5());
  char* found = nullptr;
  if (Gss().default_realm(krb5.get(), &found) != 0) return "";
  std::string realm = found;
  Gss().free_realm(krb5.get(), found);
  return realm;
}

Result<std::string> ConfiguredKeytabNames() {
  GNEISS_ASSIGN_OR_RETURN(const Krb5Context krb5, OpenKrb5());
  profile_t profile = nullptr;
  char* found = nullptr;
  if (Gss().get_profile(krb5.get(), &profile) == 0) {
    Gss().profile_string(profile, "libdefaults", "default_keytab_name", nullptr, "", &found);
    Gss().release_profile(profile);
  }
  if (found == nullptr) return Fail(Errc::kInvalidArgument, "krb5.conf cannot be read");
  std::string names = found;
  Gss().release_string(found);
  return names;
}

Status CheckKeytab(const std::string& path, const std::string& principal) {
  const auto invalid = [&](const std::string& why) {
    return Fail(Errc::kInvalidArgument, "keytab " + Quotable(path) + ": " + why);
  };
  std::error_code unreadable;
  if (!std::filesystem::is_regular_file(path, unreadable))
    return invalid("the file cannot be read");
  const std::string keytab = "FILE:" + path;
  const Status found = principal.empty()
                           ? GssContext().Acquire(GssContext::Role::kAcceptor, principal,
                                                  {{"keytab", keytab}, {"rcache", "none:"}})
                           : FindKeyInKeytab(keytab, principal);
  return found ? found : invalid(found.error().detail);
}

void DestroyTicketCache(const std::string& name) {
  const auto krb5 = OpenKrb5();
  krb5_ccache cache = nullptr;
  if (krb5 && Gss().resolve_cache(krb5->get(), name.c_str(), &cache) == 0)
    Gss().destroy_cache(krb5->get(), cache);
}

}  // namespace gneiss::server
