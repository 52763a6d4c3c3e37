#include "web/http/tls_files.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fstream>
#include <vector>

#include "web/http/certificate_for_test.h"

namespace muster::web {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

class TlsFilesTest : public testing::Test {
 protected:
  auto open() {
    return TlsFiles::open(files_.certificate(), files_.key(),
                          [this](const std::string& news) { news_.push_back(news); });
  }

  CertificateForTest files_;
  std::vector<std::string> news_;
};

TEST_F(TlsFilesTest, AreReadAgainOnceTheyAreOthers) {
  const auto opened = open();
  ASSERT_TRUE(opened) << opened.error().message;
  TlsFiles& tls = **opened;
  const auto now = std::chrono::steady_clock::now();
  const auto first = tls.context(now);
  EXPECT_EQ(tls.context(now + 2 * TlsFiles::kLookedAtEvery), first);
  files_.renew("another");
  EXPECT_EQ(tls.context(now + 2 * TlsFiles::kLookedAtEvery), first) << "it looked just now";
  EXPECT_NE(tls.context(now + 4 * TlsFiles::kLookedAtEvery), first);
  EXPECT_THAT(news_, ElementsAre());
}

TEST_F(TlsFilesTest, NewOnesThatCannotBeUsedAreToldOnceAndTheOldOnesStay) {
  const auto opened = open();
  ASSERT_TRUE(opened) << opened.error().message;
  TlsFiles& tls = **opened;
  const auto now = std::chrono::steady_clock::now();
  const auto first = tls.context(now);
  std::filesystem::remove(files_.key());
  for (const int time : {2, 4}) {
    EXPECT_EQ(tls.context(now + time * TlsFiles::kLookedAtEvery), first);
  }
  EXPECT_THAT(news_, ElementsAre(HasSubstr("website.key: no such file")));
  files_.renew("website");
  EXPECT_NE(tls.context(now + 6 * TlsFiles::kLookedAtEvery), first);
}

TEST_F(TlsFilesTest, AKeyOfAnotherTypeOrWithAPassphraseDoesNotReplaceTheWorkingPair) {
  const auto opened = open();
  ASSERT_TRUE(opened) << opened.error().message;
  auto now = std::chrono::steady_clock::now();
  const auto first = (*opened)->context(now);
  const std::unique_ptr<EVP_PKEY, decltype(&EVP_PKEY_free)> key(
      EVP_PKEY_Q_keygen(nullptr, nullptr, "ED25519"), EVP_PKEY_free);
  std::string passphrase = "passphrase";
  auto written = std::filesystem::last_write_time(files_.key());
  for (const EVP_CIPHER* cipher : {static_cast<const EVP_CIPHER*>(nullptr), EVP_aes_128_cbc()}) {
    BIO* file = BIO_new_file(files_.key().c_str(), "w");
    EXPECT_EQ(
        PEM_write_bio_PrivateKey(file, key.get(), cipher, nullptr, 0, nullptr, passphrase.data()),
        1);
    BIO_free(file);
    std::filesystem::last_write_time(files_.key(), written += std::chrono::seconds(1));
    EXPECT_EQ((*opened)->context(now += 2 * TlsFiles::kLookedAtEvery), first);
  }
  EXPECT_THAT(news_, ElementsAre(HasSubstr("does not match"), HasSubstr("the key is encrypted")));
}

TEST_F(TlsFilesTest, WhatIsWrongIsSaid) {
  const CertificateForTest other;
  std::filesystem::copy_file(other.key(), files_.key(),
                             std::filesystem::copy_options::overwrite_existing);
  EXPECT_THAT(open().error().message, HasSubstr("this key does not match the certificate in"));
  std::ofstream(files_.certificate()) << "no certificate";
  EXPECT_EQ(open().error().code, Code::kInvalidArgument);
  std::filesystem::remove(files_.certificate());
  EXPECT_EQ(open().error().code, Code::kNotFound);
}

}  // namespace
}  // namespace muster::web
