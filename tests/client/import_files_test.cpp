// Files as people save them: what an import makes of them.

#define CAF_SUITE client.import_files

#include "covey/client/common/json_lines.hpp"
#include "covey/client/import/record_splitter.hpp"
#include "covey/client/import/text_decoder.hpp"

#include <caf/test/unit_test.hpp>

#include <zlib.h>

namespace import_files_test {

using namespace covey::client;
using namespace std::string_literals;

namespace {

/// The text of a file that arrives in pieces of `step` bytes.
std::string decoded(const std::string& file, size_t step) {
  text_decoder decoder;
  std::string out;
  for (size_t i = 0; i < file.size(); i += step)
    if (!decoder.take(std::string_view{file}.substr(i, step), out))
      return "refused: " + decoder.why();
  return decoder.finish(out) ? out : "refused: " + decoder.why();
}

std::string utf16(const std::string& ascii, bool big) {
  auto out = big ? "\xfe\xff"s : "\xff\xfe"s;
  for (char c : ascii)
    out += big ? std::string{'\0', c} : std::string{c, '\0'};
  return out;
}

std::string packed(const std::string& text) {
  z_stream s{};
  CAF_REQUIRE_EQUAL(
    deflateInit2(&s, 6, Z_DEFLATED, 16 + MAX_WBITS, 8, Z_DEFAULT_STRATEGY),
    Z_OK);
  std::string out(text.size() + 100, '\0');
  s.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(text.data()));
  s.avail_in = static_cast<uInt>(text.size());
  s.next_out = reinterpret_cast<Bytef*>(out.data());
  s.avail_out = static_cast<uInt>(out.size());
  CAF_REQUIRE_EQUAL(deflate(&s, Z_FINISH), Z_STREAM_END);
  out.resize(out.size() - s.avail_out);
  deflateEnd(&s);
  return out;
}

/// Records with the lines that they begin in.
std::string taken_apart(const std::vector<std::string>& lines) {
  record_splitter splitter;
  std::string out;
  uint64_t number = 0;
  for (const auto& line : lines)
    splitter.take(line, ++number, [&](std::string_view text, uint64_t begin) {
      out += std::to_string(begin) + std::string{text} + ";";
    });
  return splitter.at_end() ? out : out + "unfinished";
}

} // namespace

CAF_TEST(text is text in every encoding and packing that people use) {
  const auto text = "{\"key\":\"a\"}\r\n"s;
  for (size_t step : {size_t{1}, size_t{7}, size_t{1000}}) {
    CAF_CHECK_EQUAL(decoded(text, step), text);
    CAF_CHECK_EQUAL(decoded("\xef\xbb\xbf" + text, step), text);
    CAF_CHECK_EQUAL(decoded(utf16(text, false), step), text);
    CAF_CHECK_EQUAL(decoded(utf16(text, true), step), text);
    CAF_CHECK_EQUAL(decoded(packed(text), step), text);
    CAF_CHECK_EQUAL(decoded(packed(text) + packed(text), step), text + text);
    CAF_CHECK_EQUAL(decoded(packed(utf16(text, false)), step), text);
  }
  CAF_CHECK_EQUAL(decoded("", 1), "");
  CAF_CHECK_EQUAL(decoded("{}", 1), "{}");
}

CAF_TEST(what cannot be read is named) {
  auto cut = packed(std::string(1000, 'x'));
  cut.resize(cut.size() - 3);
  CAF_CHECK_EQUAL(decoded(cut, 100), "refused: the gzip data is truncated");
  CAF_CHECK_EQUAL(decoded("\xfd"
                          "7zXZ..",
                          100),
                  "refused: the file is compressed with xz: import the output "
                  "of 'xz -dc FILE' instead");
  auto damaged = packed(std::string(1000, 'x'));
  damaged[damaged.size() - 8] ^= 1;
  CAF_CHECK_EQUAL(decoded(damaged, 100), "refused: the gzip data is damaged");
  for (auto is_big : {false, true})
    CAF_CHECK_EQUAL(decoded(utf16("{ }", is_big).substr(2), 100),
                    "refused: the file is binary, or UTF-16 without a "
                    "byte-order mark: save it as UTF-8");
  CAF_CHECK_EQUAL(decoded(utf16("{}", false) + "x", 100),
                  "refused: the file ends in the middle of a character");
}

CAF_TEST(records are found in arrays and over several lines) {
  CAF_CHECK(record_splitter::is_for("  [{\"key\""));
  CAF_CHECK(record_splitter::is_for("{ \r"));
  CAF_CHECK(!record_splitter::is_for("{\"key\":\"[\"}"));
  CAF_CHECK_EQUAL(taken_apart({"[{\"a\":1}, {\"b\":[2]}]"}),
                  "1{\"a\":1};1{\"b\":[2]};");
  CAF_CHECK_EQUAL(taken_apart({"[", " {", "\"a\":\"}\\\"]\"", " },", "3", "]"}),
                  "2{ \"a\":\"}\\\"]\"  };53 ;");
  CAF_CHECK_EQUAL(taken_apart({"{", "}", "{", "}"}), "1{ };3{ };");
  CAF_CHECK_EQUAL(taken_apart({"[{\"a\":1},"}), "1{\"a\":1};unfinished");
  CAF_CHECK_EQUAL(taken_apart({"{\"a\":"}), "unfinished");
}

CAF_TEST(a record says all that an export writes) {
  std::string why;
  auto x = parse_record(record_line({"k", "v", 5, true, {}}), why);
  CAF_REQUIRE(x);
  CAF_CHECK_EQUAL(x->expires_at_ms, 5u);
  CAF_CHECK(x->sibling);
  x = parse_record(R"({"key":"k","value":"v","colour":1})", why);
  CAF_REQUIRE(x);
  CAF_CHECK_EQUAL(x->unknown, std::vector<std::string>{"colour"});
  CAF_CHECK(!parse_record("a,b\xe9", why));
  CAF_CHECK_EQUAL(why.substr(0, 9), "not UTF-8");
  CAF_CHECK(!parse_record("key,value", why));
  CAF_CHECK_NOT_EQUAL(why.find("CSV"), std::string::npos);
  CAF_CHECK(!parse_record(R"({"key":"k","value":7})", why));
  CAF_CHECK_EQUAL(why, "\"value\" is not a string: put it in quotation marks");
}

} // namespace import_files_test
