#define CAF_SUITE client.text_file

#include "covey/messages/ini/text_file.hpp"

#include <caf/test/unit_test.hpp>

#include <cstdio>
#include <memory>

namespace text_file_test {

namespace {

/// The text of the file, or the error.
std::string read_path(const std::string& path) {
  std::string error;
  auto text = covey::ini::read_text_file(path, error);
  return text.value_or(error);
}

std::string read_back(const std::string& bytes) {
  std::unique_ptr<std::FILE, int (*)(std::FILE*)> file{std::tmpfile(),
                                                       std::fclose};
  std::fwrite(bytes.data(), 1, bytes.size(), file.get());
  std::fflush(file.get());
  return read_path("/proc/self/fd/" + std::to_string(::fileno(file.get())));
}

} // namespace

CAF_TEST(only a byte order mark at the start is removed) {
  const std::string mark = "\xef\xbb\xbf";
  CAF_CHECK_EQUAL(read_back(""), "");
  CAF_CHECK_EQUAL(read_back(mark + "a\r\n" + mark), "a\r\n" + mark);
}

CAF_TEST(a file that is too large is an error and is not cut off) {
  std::string largest(1 << 20, 'x');
  CAF_CHECK(read_back(largest) == largest);
  CAF_CHECK(read_back(largest + 'x').find("too large") != std::string::npos);
}

CAF_TEST(an error names the file and the cause) {
  CAF_CHECK_EQUAL(read_path("/"), "cannot read '/': Is a directory");
  CAF_CHECK_EQUAL(read_path(""), "cannot read '': No such file or directory");
}

} // namespace text_file_test
