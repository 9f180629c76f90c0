// SPDX-License-Identifier: Apache-2.0
#include "server/security/key_store.h"

#include <string>

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <openssl/pkcs12.h>

#include "protocol/base/base64.h"
#include "server/security/distinguished_name.h"
#include "server/security/hashes.h"
#include "server/testing/certificates.h"

namespace gneiss::server {
namespace {

using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::SizeIs;

// Made by keytool of Java 17, in Base64: a key with its certificate, CN=jks, as JKS; and that
// certificate alone as a trust store, JKS and PKCS12. The password is "secret".
constexpr const char* kJksWithKey =
    "/u3+7QAAAAIAAAABAAAAAQABYQAAAaKShZG1AAAAyDCBxTAOBgorBgEEASoCEQEBBQAEgbKdJHuLG/y9D7bJWz/C"
    "6i1znpvKXpeG4I/VH7Ex+W8SI5A8ZwFDpCRvM6pm0+hvXwcx9rD7DmJ0+7UQhq19P0WTViW437NLt1KaL/tc9RYY"
    "xCbc9P0gYQwjyJTjLreXUP4OH8FvBYEqukXjOEkDQOxsMzJMKESMZ3vE05ihK0gO5mbSve9zTsUrrceR+1hZeahN"
    "akhpMJowy0nGVWj3az7NhEzvAeA+nMrp8QwC69bkhp/DAAAAAQAFWC41MDkAAAF3MIIBczCCARmgAwIBAgIUYe/z"
    "bPb4XhtFRif775CJULUCaEEwCgYIKoZIzj0EAwIwDjEMMAoGA1UEAwwDamtzMCAXDTI2MTIyMDA4MTU1NloYDzIx"
    "MjYxMTI2MDgxNTU2WjAOMQwwCgYDVQQDDANqa3MwWTATBgcqhkjOPQIBBggqhkjOPQMBBwNCAAQHsQNm95nB2uIn"
    "dQ69GOjep6jDMXUEgOcCaYvFVs4Abzs7HBAWdFsVg0JNL8wEWMk6J83Wr6HGu34dS284dxvbo1MwUTAdBgNVHQ4E"
    "FgQU+5Ny9mg+z2P+J2fMhR2c+vdUS1swHwYDVR0jBBgwFoAU+5Ny9mg+z2P+J2fMhR2c+vdUS1swDwYDVR0TAQH/"
    "BAUwAwEB/zAKBggqhkjOPQQDAgNIADBFAiEAjWS3k24hWSmVoeFKTAFDa34vphAv2vC/BAeBMzslj1QCIGm22AfT"
    "2pxkGGLOIBDW7KLPnPUqx02El+dDfn1dKQUeL3gyDIySszKwc/Cbv0iS0zOBfhI=";

constexpr const char* kJksTrust =
    "/u3+7QAAAAIAAAABAAAAAgACY2EAAAGikoWS1AAFWC41MDkAAAF3MIIBczCCARmgAwIBAgIUYe/zbPb4XhtFRif7"
    "75CJULUCaEEwCgYIKoZIzj0EAwIwDjEMMAoGA1UEAwwDamtzMCAXDTI2MTIyMDA4MTU1NloYDzIxMjYxMTI2MDgx"
    "NTU2WjAOMQwwCgYDVQQDDANqa3MwWTATBgcqhkjOPQIBBggqhkjOPQMBBwNCAAQHsQNm95nB2uIndQ69GOjep6jD"
    "MXUEgOcCaYvFVs4Abzs7HBAWdFsVg0JNL8wEWMk6J83Wr6HGu34dS284dxvbo1MwUTAdBgNVHQ4EFgQU+5Ny9mg+"
    "z2P+J2fMhR2c+vdUS1swHwYDVR0jBBgwFoAU+5Ny9mg+z2P+J2fMhR2c+vdUS1swDwYDVR0TAQH/BAUwAwEB/zAK"
    "BggqhkjOPQQDAgNIADBFAiEAjWS3k24hWSmVoeFKTAFDa34vphAv2vC/BAeBMzslj1QCIGm22AfT2pxkGGLOIBDW"
    "7KLPnPUqx02El+dDfn1dKQUeGysCirZo4tlH0sUKIOiLlGgGsnE=";

constexpr const char* kPkcs12Trust =
    "MIIC4gIBAzCCAowGCSqGSIb3DQEHAaCCAn0EggJ5MIICdTCCAnEGCSqGSIb3DQEHBqCCAmIwggJeAgEAMIICVwYJ"
    "KoZIhvcNAQcBMGYGCSqGSIb3DQEFDTBZMDgGCSqGSIb3DQEFDDArBBQRZFwrl9fjtKm72q4H1ps1fXpHpAICJxAC"
    "ASAwDAYIKoZIhvcNAgkFADAdBglghkgBZQMEASoEEHlFL6fXfNwunjQV/3VJAV2AggHgC6yg79SnuPiSDTj2hd7r"
    "cD2PMfZGB8gSOUZyKg3xXMJpuDctBVtRPRpMRHE0OV6PL8oNMOjk6vEXPu9GbEvZqD3hH/2Mhrll9/+oe337YbkZ"
    "Q1TS+loBZUCye+nZ2iDCv1WIs4CPovHmlw4WWLrWMzgjbH1FjudU2ggCIHqfDu3DuaMQagB2hLz3H8wjaFkJmraM"
    "Cj5c7Hw3j9U158qvF0ZTt3RPTx/EKsqAfx41fynOrQj+n7qP0/5evw7ZylUIMVgDC/oZpeZJDg65qE7G8PKWsGSD"
    "Rbubx0hEEuPISBK3GxVbd3qu8/E9BDnRC3JYE279eaQIT/428kcAz2JNj7JXij36PGYuJQxJbBv+fyzr4FmNfpQg"
    "Xqal20WtbEZDVkgrlF3iQkdeF+uXF8ljRJoc68V6lbP27xIjLes5U/nNgvCR2Q5AjEHzRl7vNTCR14dz3vmSaaU+"
    "wZ5sGup3j3cYbKklmjIVov60AeK2E0uqeRhdgID9uWcmqwI4g9yWd21/1cK3MWX++JiFn33Upd81ZBAAwqYtM0K9"
    "kuXAmgpYhtlvedPD5Qta3BxNEc/Vc0jzM/NvKe2MJGBnlgT7HO8JlfZ9S2DMOzN70NJGFQawHnSdwySwkxdPeceQ"
    "5zFuME0wMTANBglghkgBZQMEAgEFAAQgG5AkhLRGsQb/+Qiss2FGRvOYpxdrge+b9Ty2axMMPnYEFK1BqHX4uySd"
    "gKl+ES2x8mZRokYMAgInEA==";

// By openssl: the same key as PKCS12.
constexpr const char* kPkcs12WithKey =
    "MIIELwIBAzCCA+UGCSqGSIb3DQEHAaCCA9YEggPSMIIDzjCCAnIGCSqGSIb3DQEHBqCCAmMwggJfAgEAMIICWAYJ"
    "KoZIhvcNAQcBMFcGCSqGSIb3DQEFDTBKMCkGCSqGSIb3DQEFDDAcBAgG0JS5/qCt0QICCAAwDAYIKoZIhvcNAgkF"
    "ADAdBglghkgBZQMEASoEEFlBW/T/G9qzgpXnvi8M6syAggHwDLrfY1oMHQC922Go2UK7IyIzSZtNSCo+5JhZYst1"
    "ae7UtwNm3F/nMloVXUVv/GcClpZSeS5zCVEm/jNjVzdw/YsT14j+QiiUKtzk1oXht8p4rCQQOyrdq5PEpArL4yHx"
    "O3NPtj+2oTE0zKIrJoNTmWslD+L/J9Hi8MhILFDeWu5AYZHQeIuVguKLznor/5hT/IDOozcHaXPcvnUiN7giqdh9"
    "5saNxXzC6DwRAAyuXOOxVfnEI15SNbXLC2tS+rmM9/cGu9udgE9cKV+gnxHBRjK39nReqEsctXvH5tH6qY9Sqp+W"
    "pd90X3AR4usJrOO9H9agwArkd9h7GEpJlVlhd2oAnbYdAL51LrITuCvRKkOpbM5vwB2jpUech1Ozz9NATPps70w0"
    "/vXhEFldk99Y9d/AOlcY/hXxFS3ZCk6U7jxkDMwD3afZBMceaanXn5i6eRKuvKlW3+Pdtc5Xz+TouCwGUMCmrL6B"
    "hnvzfFRUaY1ctFA2F/LdWPkMN8u4bZhCGI2z4J5zMXvfKFrTlAj9SuSn1I+ffx9d82c7kRn8//NlSAOZEA3SGWjX"
    "3wxIbdKGkxbyW3bbsYEO+vs2lNg7Zeu1/idsu4aPcCK11gR22uyo2EV00FCtOS0ERzBPa2Mv8+NbPfp1yFUSsv4S"
    "in53KjCCAVQGCSqGSIb3DQEHAaCCAUUEggFBMIIBPTCCATkGCyqGSIb3DQEMCgECoIHvMIHsMFcGCSqGSIb3DQEF"
    "DTBKMCkGCSqGSIb3DQEFDDAcBAi1eE34hXM6fQICCAAwDAYIKoZIhvcNAgkFADAdBglghkgBZQMEASoEEAknH/qB"
    "IIvYL3yyUpqREBcEgZDEQHGDrzdNT9xeHfmwjpO35O2n+pT8ajyvpcX374SyNzdvW5/ORG0tC7Sg1hdt5vg2QOU9"
    "8xx8XtJ7QSbWTqP7v645ogf7DEJNhPnaocHScDKIBt5hdQxxW0BZfoS+1i2UNOXSRkW30PsD2SJwKvzvfSGfF/jJ"
    "m9fbrVjuSgwGvtL4MWyuibpMgsk5EEo63akxODARBgkqhkiG9w0BCRQxBB4CAGEwIwYJKoZIhvcNAQkVMRYEFE1n"
    "PlRqF5CRyCC3ozwyVXt1fMNAMEEwMTANBglghkgBZQMEAgEFAAQgMqRb8yXS1QU/SwyZLG8hJQEqxm5dD7ru3Q40"
    "UFvFKZoECCtH34jLHV9QAgIIAA==";

std::string Refusal(std::string_view bytes, const StorePasswords& passwords) {
  const auto store = ReadKeyStore(bytes, passwords);
  return store ? "" : store.error().detail;
}

std::string NameIn(const Certificate& certificate) {
  return DistinguishedName(X509_get_subject_name(certificate.get()));
}

TEST(KeyStoreTest, KeysAndCertificatesAreReadFromBothOfJavasForms) {
  for (const char* text : {kJksWithKey, kPkcs12WithKey}) {
    const std::string bytes = FromBase64(text).value();
    const auto store = ReadKeyStore(bytes, {.store = "secret", .key = {}});
    ASSERT_TRUE(store) << store.error().detail;
    ASSERT_THAT(store->chain, SizeIs(1));
    EXPECT_EQ(NameIn(store->chain.front()), "CN=jks");
    EXPECT_EQ(X509_check_private_key(store->chain.front().get(), store->key.get()), 1);
    EXPECT_THAT(Refusal(bytes, {.store = "wrong", .key = {}}), HasSubstr("password is wrong"));
  }
  EXPECT_THAT(Refusal(FromBase64(kJksWithKey).value(), {.store = "secret", .key = "other"}),
              HasSubstr("ssl.key.password"));
}

TEST(KeyStoreTest, TrustStoresHaveCertificatesAlone) {
  for (const char* text : {kJksTrust, kPkcs12Trust}) {
    const auto store = ReadKeyStore(FromBase64(text).value(), {.store = "secret", .key = {}});
    ASSERT_TRUE(store) << store.error().detail;
    EXPECT_EQ(store->key, nullptr);
    ASSERT_THAT(store->others, SizeIs(1));
    EXPECT_EQ(NameIn(store->others.front()), "CN=jks");
  }
  EXPECT_EQ(Refusal(FromBase64(kJksTrust).value(), {}), "") << "as in Java, it needs no password";
}

// It would take hours to find out that the password is wrong.
TEST(KeyStoreTest, ACheckSumThatTakesTooLongIsRefused) {
  PKCS12* const store = PKCS12_init(NID_pkcs7_data);
  ASSERT_NE(store, nullptr);
  ASSERT_EQ(PKCS12_setup_mac(store, 2'000'000'000, nullptr, 8, EVP_sha256()), 1);
  unsigned char* bytes = nullptr;
  const int size = i2d_PKCS12(store, &bytes);
  EXPECT_THAT(Refusal({reinterpret_cast<const char*>(bytes), static_cast<std::size_t>(size)},
                      {.store = "secret", .key = {}}),
              HasSubstr("damaged"));
  OPENSSL_free(bytes);
  PKCS12_free(store);
}

TEST(KeyStoreTest, APemHasKeyAndChainInAnyOrder) {
  const auto authority = testing::MakeCertificate("ca", "");
  const auto own = testing::MakeCertificate("own", "Gneiss", &authority);
  for (const std::string& text :
       {own.key + own.certificate + authority.certificate,
        "a comment\n" + own.certificate + authority.certificate + own.key}) {
    const auto store = ReadKeyStore(text, {});
    ASSERT_TRUE(store) << store.error().detail;
    ASSERT_THAT(store->chain, SizeIs(2));
    EXPECT_EQ(NameIn(store->chain.front()), "CN=own,O=Gneiss");
    EXPECT_THAT(store->others, IsEmpty());
  }
  const auto trust = ReadKeyStore(authority.certificate + own.certificate, {});
  ASSERT_TRUE(trust);
  EXPECT_THAT(trust->others, SizeIs(2));
}

TEST(KeyStoreTest, WhatCannotBeReadSaysWhyOrHowToConvertIt) {
  EXPECT_THAT(Refusal("\xce\xce\xce\xce of JCEKS", {}), HasSubstr("it ends too early"));
  EXPECT_THAT(Refusal("", {}), HasSubstr("keytool -importkeystore"));
  const std::string jks = FromBase64(kJksWithKey).value();
  for (std::size_t size = 4; size < jks.size(); size += 7) {
    EXPECT_FALSE(ReadKeyStore(jks.substr(0, size), {})) << size;
  }
  EXPECT_THAT(Refusal("-----BEGIN PRIVATE KEY-----\nAAAA\n-----END PRIVATE KEY-----\n", {}),
              HasSubstr("the key cannot be read"));
  EXPECT_THAT(Refusal("-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n", {}),
              HasSubstr("a certificate is damaged"));
}

}  // namespace
}  // namespace gneiss::server
