// Files as people save them, as UTF-8 text.

#pragma once

#include <memory>
#include <string>
#include <string_view>

namespace covey::client {

/// Unpacks gzip, and drops a byte-order mark. The text is UTF-8, unless that
/// mark is UTF-16's.
class text_decoder {
public:
  text_decoder();
  ~text_decoder();
  text_decoder(const text_decoder&) = delete;
  text_decoder& operator=(const text_decoder&) = delete;

  /// Appends the text of the next bytes of the file. False if they are none:
  /// `why` says what to do.
  bool take(std::string_view bytes, std::string& out);
  /// At the end of the file; false if that comes too early.
  bool finish(std::string& out);
  const std::string& why() const {
    return why_;
  }

private:
  class gzip;
  class converter;

  bool look(std::string_view head);
  bool unpack(std::string_view bytes, std::string& out);
  bool convert(std::string_view bytes, std::string& out);
  bool fail(std::string why);

  /// The first bytes, until there are enough to tell what they are.
  std::string head_;
  bool looked_ = false;
  bool text_begun_ = false;
  /// Of the text itself, packed or not.
  std::string text_head_;
  std::unique_ptr<gzip> gzip_;
  std::unique_ptr<converter> converter_;
  std::string why_;
};

} // namespace covey::client
