#include "covey/client/import/text_decoder.hpp"

#include "covey/messages/ini/text_file.hpp"

#include <array>
#include <cerrno>
#include <iconv.h>
#include <utility>
#include <zlib.h>

namespace covey::client {

namespace {

using namespace std::string_view_literals;

/// Enough for every mark below.
constexpr size_t head_bytes = 6;
constexpr size_t chunk_bytes = 256 << 10;

struct packing {
  std::string_view mark;
  const char* name;
  const char* unpack;
};

constexpr std::array<packing, 4> packings{{
  {"\x28\xb5\x2f\xfd"sv, "zstd", "zstd -dc"},
  {"\xfd"
   "7zXZ"sv,
   "xz", "xz -dc"},
  {"BZh"sv, "bzip2", "bzip2 -dc"},
  {"PK\x03\x04"sv, "zip", "unzip -p"},
}};

bool begins_with(std::string_view text, std::string_view mark) {
  return text.substr(0, mark.size()) == mark;
}

} // namespace

/// zlib's state: a file may have several parts, one after the other.
class text_decoder::gzip {
public:
  gzip() {
    // 16: with the header of gzip.
    ok_ = ::inflateInit2(&stream_, 16 + MAX_WBITS) == Z_OK;
  }
  ~gzip() {
    ::inflateEnd(&stream_);
  }
  gzip(const gzip&) = delete;
  gzip& operator=(const gzip&) = delete;

  bool take(std::string_view bytes, std::string& out) {
    stream_.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(bytes.data()));
    stream_.avail_in = static_cast<uInt>(bytes.size());
    std::string chunk(chunk_bytes, '\0');
    while (ok_) {
      if (ended_ && stream_.avail_in == 0)
        return true;
      if (ended_)
        ok_ = ::inflateReset(&stream_) == Z_OK;
      stream_.next_out = reinterpret_cast<Bytef*>(chunk.data());
      stream_.avail_out = static_cast<uInt>(chunk.size());
      auto code = ::inflate(&stream_, Z_NO_FLUSH);
      out.append(chunk, 0, chunk.size() - stream_.avail_out);
      ended_ = code == Z_STREAM_END;
      if (code == Z_BUF_ERROR
          || (code == Z_OK && stream_.avail_in == 0 && stream_.avail_out != 0))
        return true;
      ok_ = ok_ && (code == Z_OK || ended_);
    }
    return false;
  }
  bool ended() const {
    return ended_;
  }

private:
  z_stream stream_{};
  bool ok_ = false;
  bool ended_ = false;
};

class text_decoder::converter {
public:
  converter() : state_(::iconv_open("UTF-8", "UTF-16")) {}
  ~converter() {
    ::iconv_close(state_);
  }
  converter(const converter&) = delete;
  converter& operator=(const converter&) = delete;

  bool take(std::string_view bytes, std::string& out) {
    rest_.append(bytes);
    auto* in = rest_.data();
    auto left = rest_.size();
    std::string chunk(chunk_bytes, '\0');
    auto again = true;
    while (again && left > 0) {
      auto* to = chunk.data();
      auto room = chunk.size();
      auto code = ::iconv(state_, &in, &left, &to, &room);
      again = code == static_cast<size_t>(-1) && errno == E2BIG;
      if (code == static_cast<size_t>(-1) && errno == EILSEQ)
        return false;
      out.append(chunk, 0, chunk.size() - room);
    }
    // Half a character waits for the other half.
    rest_.erase(0, rest_.size() - left);
    return true;
  }
  bool ended() const {
    return rest_.empty();
  }

private:
  iconv_t state_;
  std::string rest_;
};

text_decoder::text_decoder() = default;
text_decoder::~text_decoder() = default;

bool text_decoder::fail(std::string why) {
  why_ = std::move(why);
  return false;
}

bool text_decoder::look(std::string_view head) {
  for (const auto& x : packings)
    if (begins_with(head, x.mark))
      return fail(std::string{"the file is compressed with "} + x.name
                  + ": import the output of '" + x.unpack + " FILE' instead");
  if (begins_with(head, "\x1f\x8b"sv))
    gzip_ = std::make_unique<gzip>();
  return true;
}

bool text_decoder::take(std::string_view bytes, std::string& out) {
  if (looked_)
    return unpack(bytes, out);
  head_.append(bytes);
  if (head_.size() < head_bytes)
    return true;
  looked_ = true;
  return look(head_) && unpack(std::exchange(head_, {}), out);
}

bool text_decoder::unpack(std::string_view bytes, std::string& out) {
  if (gzip_ == nullptr)
    return convert(bytes, out);
  std::string text;
  if (!gzip_->take(bytes, text))
    return fail("the gzip data is damaged");
  return convert(text, out);
}

bool text_decoder::convert(std::string_view bytes, std::string& out) {
  std::string begin;
  if (!text_begun_) {
    text_head_.append(bytes);
    if (text_head_.size() < head_bytes)
      return true;
    text_begun_ = true;
    begin = std::exchange(text_head_, {});
    bytes = begin;
    // iconv takes the byte order from the mark, and drops that.
    if (begins_with(bytes, "\xff\xfe"sv) || begins_with(bytes, "\xfe\xff"sv))
      converter_ = std::make_unique<converter>();
    else if (bytes.substr(0, head_bytes).find('\0') != std::string_view::npos)
      return fail("the file is binary, or UTF-16 without a byte-order mark: "
                  "save it as UTF-8");
    bytes = ini::without_byte_order_mark(bytes);
  }
  if (converter_ == nullptr) {
    out.append(bytes);
    return true;
  }
  return converter_->take(bytes, out)
         || fail("the file is not valid UTF-16: save it as UTF-8");
}

bool text_decoder::finish(std::string& out) {
  if (!looked_) {
    looked_ = true;
    if (!look(head_) || !unpack(std::exchange(head_, {}), out))
      return false;
  }
  if (!text_begun_) {
    text_begun_ = true;
    out.append(ini::without_byte_order_mark(std::exchange(text_head_, {})));
  }
  if (gzip_ != nullptr && !gzip_->ended())
    return fail("the gzip data is truncated");
  if (converter_ != nullptr && !converter_->ended())
    return fail("the file ends in the middle of a character");
  return true;
}

} // namespace covey::client
