// What a command answers, in the terms of the Redis protocol.

#pragma once

#include "covey/core/base/error_code.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace covey::core {

struct reply {
  /// DO NOT REORDER: the numbers travel between nodes.
  enum class kind : uint8_t {
    nil = 0,
    /// A word, such as OK.
    status = 1,
    /// A word in capitals and a sentence.
    error = 2,
    integer = 3,
    bulk = 4,
    array = 5,
    /// Names and values by turns; an array for clients of RESP2.
    map = 6,
    /// In any order; an array for clients of RESP2.
    set = 7,
    /// Names and values by turns; an array of pairs for clients of RESP3.
    pairs = 8,
    /// Names and values by turns; a map in RESP3, an array of pairs in RESP2.
    keyed = 9,
    /// Out of band; an array for clients of RESP2.
    push = 10,
    /// The text of a floating-point number. This kind and the next two are bulk
    /// strings for clients of RESP2.
    real = 11,
    big_number = 12,
    /// A format of three letters, a colon, and the text.
    verbatim = 13,
    /// 0 or 1; an integer for clients of RESP2.
    boolean = 14,
  };

  kind what = kind::nil;
  /// Of an error: 0 if a command has returned it, and otherwise the code and
  /// `maybe_written` of a failure. These travel only through `append_failure`.
  int64_t number = 0;
  std::string text;
  std::vector<reply> items;

  /// What EXEC answers if nothing was executed.
  static reply null_array() {
    return {kind::nil, 1, {}, {}};
  }
  static reply ok() {
    return {kind::status, 0, "OK", {}};
  }
  static reply status(std::string word) {
    return {kind::status, 0, std::move(word), {}};
  }
  static reply error(std::string text) {
    return {kind::error, 0, std::move(text), {}};
  }
  /// An error that the database has caused.
  static reply failure(const request_failure& x);
  static reply integer(int64_t x) {
    return {kind::integer, x, {}, {}};
  }
  static reply bulk(std::string x) {
    return {kind::bulk, 0, std::move(x), {}};
  }
  static reply bulk(std::string_view x) {
    return bulk(std::string{x});
  }
  static reply bulk(const char* x) {
    return bulk(std::string{x});
  }
  static reply array(std::vector<reply> xs = {}) {
    return {kind::array, 0, {}, std::move(xs)};
  }
  static reply map(std::vector<reply> xs) {
    return {kind::map, 0, {}, std::move(xs)};
  }
  static reply set(std::vector<reply> xs) {
    return {kind::set, 0, {}, std::move(xs)};
  }
  static reply pairs(std::vector<reply> xs) {
    return {kind::pairs, 0, {}, std::move(xs)};
  }
  static reply keyed(std::vector<reply> xs) {
    return {kind::keyed, 0, {}, std::move(xs)};
  }
  static reply push(std::vector<reply> xs) {
    return {kind::push, 0, {}, std::move(xs)};
  }
  static bool has_items(kind x) {
    return x >= kind::array && x <= kind::push;
  }
  bool has_items() const {
    return has_items(what);
  }
  bool is_error() const {
    return what == kind::error;
  }
  /// `none` unless this is an error. A command's own error, such as WRONGTYPE,
  /// is a `bad_message`.
  errc code() const {
    return !is_error()   ? errc::none
           : number != 0 ? static_cast<errc>(number & 0xff)
                         : errc::bad_message;
  }
  /// Of an error.
  request_failure as_failure() const;
};

/// What a reply counts against the limit of a transaction.
size_t approximate_size(const reply& x);

/// Between nodes: the kind, then the number, the text, or the items.
std::string encode(const reply& x);
void append_encoded(const reply& x, std::string& out);
/// Encodes `reply::failure(x)` with its code. Release 0.4 cannot decode that.
void append_failure(const request_failure& x, std::string& out);
void append_bulk(std::string_view text, std::string& out);
/// So many bytes must follow.
void append_bulk_header(size_t size, std::string& out);
/// The encoded items must follow.
void append_array_header(size_t count, std::string& out);
/// The encoding of an array, from the concatenated encodings of its items.
std::string encode_array(size_t count, std::string_view items);
std::optional<reply> decode_reply(std::string_view bytes);

/// A command and its arguments, between nodes.
std::string encode(const std::vector<std::string>& arguments);
std::optional<std::vector<std::string>>
decode_arguments(std::string_view bytes);

} // namespace covey::core
