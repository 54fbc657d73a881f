"""How class_sizes.py counts, and when it fails."""

import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

import class_sizes

HEADER = """struct sample;
struct sample {
  using callback = void (*)(int);
  struct nested { int ignored; void also_ignored(); };
  static constexpr const char* name = "};";
  sample() : a{1}, b(2) {}
  template <class T>
  void run(T x = {}); // void commented();
  bool operator<(const sample& x) const { return a < x.a; }
private:
  int a{1'000}, b;
  std::function<void(int)> hook;
  std::map<int, int> table = make<int>(1 << 2);
};
void outside();
"""


class ClassSizesTest(unittest.TestCase):
    def test_only_direct_members_and_defining_files_count(self):
        texts = {
            Path("core/sample.hpp"): HEADER,
            Path("core/sample.cpp"): "void sample::run(T x) {\n}\n",
            Path("core/user.cpp"): "void use(sample::nested x) {\n  sample::run(x);\n}\n",
        }
        self.assertEqual(list(class_sizes.Sources(texts).sizes()), [("sample", (1, 17, 2, 4))])

    def check(self, **files):
        root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        (root / "actors").mkdir()
        listed = "".join(f"struct {name} {{}};\n" for name in class_sizes.LIMITS)
        for name, text in ({"listed_hpp": listed} | files).items():
            (root / "actors" / name.replace("_", ".")).write_text(text)
        run = subprocess.run([sys.executable, class_sizes.__file__, root], capture_output=True)
        self.assertEqual(run.returncode != 0, run.stderr != b"", run)
        return run.stderr.decode()

    def test_a_missing_class_is_an_error(self):
        self.assertIn("node_context is not defined", self.check(listed_hpp=""))

    def test_one_field_above_the_limit_fails(self):
        for extra in 0, 1:
            fields = "int x;" * (class_sizes.LIMITS["node_context"].fields + extra)
            errors = self.check(a_hpp=f"struct node_context {{{fields}}};")
            self.assertEqual(errors.count("fields, above its limit"), extra)

    def test_any_class_has_at_most_30_methods_in_one_file(self):
        self.assertEqual(self.check(a_hpp="class other {" + "void f();" * 30 + "};"), "")
        errors = self.check(a_hpp="class other {" + "void f();" * 31 + "};")
        self.assertIn("other has 31 methods", errors)
        member = "void other::f() {}"
        errors = self.check(a_hpp="class other {};", a_cpp=member, b_cpp=member)
        self.assertIn("other has 2 files", errors)


if __name__ == "__main__":
    unittest.main()
