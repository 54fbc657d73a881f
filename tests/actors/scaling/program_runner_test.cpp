// Programs of the operator's: real ones.

#define CAF_SUITE actors.program_runner

#include "covey/actors/scaling/program_runner.hpp"
#include "covey/tests/actors/fixture.hpp"

#include <fstream>
#include <optional>
#include <sys/stat.h>
#include <thread>
#include <unistd.h>

namespace program_runner_test {

using namespace covey;

namespace {

struct program_fixture : test::node_fixture {
  program_fixture() {
    char name[] = "/tmp/covey-program-XXXXXX";
    CAF_REQUIRE(::mkdtemp(name) != nullptr);
    home = name;
  }
  ~program_fixture() override {
    for (const auto* file : {"/program", "/out"})
      ::unlink((home + file).c_str());
    ::rmdir(home.c_str());
  }
  /// By the actor's clock, which may be far ahead before a program has ended.
  void start(const std::string& script,
             std::chrono::seconds limit = std::chrono::seconds{10'000}) {
    auto path = home + "/program";
    std::ofstream{path} << "#!/bin/sh\n" << script << '\n';
    ::chmod(path.c_str(), 0755);
    aut = keep(sys.spawn(program_runner, program_config{path, limit}));
  }
  void call(const scaling_call& environment) {
    answer.reset();
    keep(sys.spawn([this, environment](caf::event_based_actor* x) {
      x->request(aut, caf::infinite, environment)
        .then([this](const std::string& failure) {
          answer = failure;
        });
    }));
    sched.run();
  }
  /// The program is real, the actor's clock is not.
  std::string ended() {
    auto until = std::chrono::steady_clock::now() + std::chrono::seconds{60};
    while (!answer && std::chrono::steady_clock::now() < until) {
      std::this_thread::sleep_for(std::chrono::milliseconds{1});
      pass_ms(100);
    }
    return answer.value_or("it has not ended");
  }
  std::string home;
  scaling_program_actor aut;
  std::optional<std::string> answer;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(program_runner_tests, program_fixture)

CAF_TEST(a program has what it is told in its environment and no file of ours) {
  start("printf '%s' \"$COVEY_RACK\" >\"$COVEY_OUT\"; set -- /proc/$$/fd/*; "
        "echo $# >>\"$COVEY_OUT\"");
  call({{"COVEY_RACK", "r 1; \"x\""}, {"COVEY_OUT", home + "/out"}});
  CAF_CHECK_EQUAL(ended(), "");
  std::ifstream in{home + "/out"};
  std::string text;
  std::getline(in, text);
  // Input, output, error, the script, and the folder that is read.
  CAF_CHECK_EQUAL(text, "r 1; \"x\"5");
}

CAF_TEST(a failure says how it ended) {
  start("exit 3");
  call({{"COVEY_SCALING_ID", "1"}});
  CAF_CHECK_EQUAL(ended(), home + "/program exited with code 3");
  ::unlink((home + "/program").c_str());
  call({{"COVEY_SCALING_ID", "1"}});
  CAF_CHECK(ended().find("command not found") != std::string::npos);
}

CAF_TEST(a failure has the end of what the program says) {
  start("yes | head -c 200000 >&2; printf 'no\\n\\tquota \\n' >&2; exit 1");
  call({{"COVEY_SCALING_ID", "1"}});
  auto told = ended();
  CAF_CHECK(told.find("exited with code 1: y y ") != std::string::npos);
  CAF_CHECK(told.find(" y no quota") == told.size() - 11);
  CAF_CHECK(told.size() < 500);
  start("echo said >&2");
  call({{"COVEY_SCALING_ID", "1"}});
  CAF_CHECK_EQUAL(ended(), "");
}

CAF_TEST(an empty call looks for the program and does not run it) {
  start("touch \"$0\".ran; exit 1");
  call({});
  CAF_CHECK_EQUAL(ended(), "");
  CAF_CHECK(::access((home + "/program.ran").c_str(), F_OK) != 0);
  ::chmod((home + "/program").c_str(), 0644);
  call({});
  CAF_CHECK_EQUAL(ended(),
                  home + "/program was not found or is not executable");
  ::unlink((home + "/program").c_str());
  call({});
  CAF_CHECK(ended().find("was not found") != std::string::npos);
}

CAF_TEST(one that takes too long is killed and runs once until then) {
  start("sleep 1000", std::chrono::seconds{100});
  call({{"COVEY_SCALING_ID", "1"}});
  // The asker was started anew, and asks the same; then somebody asks for more.
  call({{"COVEY_SCALING_ID", "1"}});
  CAF_CHECK(!answer);
  call({{"COVEY_SCALING_ID", "2"}});
  CAF_REQUIRE(answer.has_value());
  CAF_CHECK(answer->find("still running") != std::string::npos);
  answer.reset();
  pass_ms(100'000);
  CAF_CHECK(ended().find("timed out after 100 s") != std::string::npos);
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace program_runner_test
