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
            Path("sample.hpp"): HEADER,
            Path("sample.cpp"): "void sample::run(T x) {\n}\n",
            Path("user.cpp"): "void use(sample::nested x) {\n  sample::run(x);\n}\n",
        }
        self.assertEqual(class_sizes.measure("sample", texts), (1, 17, 2, 4))

    def test_a_missing_class_is_an_error(self):
        with self.assertRaisesRegex(SystemExit, "sample is not defined"):
            class_sizes.measure("sample", {})

    def test_one_field_above_the_limit_fails(self):
        root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        (root / "actors").mkdir()
        for extra in 0, 1:
            for name, limit in class_sizes.LIMITS.items():
                fields = "int x;" * (limit.fields + extra)
                (root / f"actors/{name}.hpp").write_text(f"struct {name} {{{fields}}};")
            run = subprocess.run([sys.executable, class_sizes.__file__, root], capture_output=True)
            self.assertEqual(run.returncode, extra, run)
            self.assertEqual(run.stderr.count(b"above its limit"), extra * len(class_sizes.LIMITS))


if __name__ == "__main__":
    unittest.main()
