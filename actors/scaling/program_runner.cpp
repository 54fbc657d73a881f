#include "covey/actors/scaling/program_runner.hpp"

#include <caf/typed_event_based_actor.hpp>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <cstring>
#include <fcntl.h>
#include <spawn.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>
#include <vector>

namespace covey {

namespace {

/// After standard input, output and error.
constexpr int first_inherited = 3;
/// Of what it writes to standard error.
constexpr off_t most_kept = 65'536;
constexpr off_t most_told = 300;

constexpr const char* run_it = "exec \"$0\"";
constexpr const char* find_it
  = "found=$(command -v \"$0\") && [ -f \"$found\" ] && [ -x \"$found\" ]";

std::string ended_with(int status) {
  if (WIFSIGNALED(status))
    return "was terminated by signal " + std::to_string(WTERMSIG(status));
  auto code = WEXITSTATUS(status);
  // Of the shell.
  const auto* what = code == 126   ? ": the program is not executable"
                     : code == 127 ? ": command not found"
                                   : "";
  return code == 0 ? std::string{}
                   : "exited with code " + std::to_string(code) + what;
}

/// This process's, with `added`: "NAME=value" each.
std::vector<std::string> environment_with(const scaling_call& added) {
  std::vector<std::string> result;
  for (char** x = environ; *x != nullptr; ++x) {
    std::string text{*x};
    if (added.count(text.substr(0, text.find('='))) == 0)
      result.push_back(std::move(text));
  }
  for (const auto& [name, value] : added) {
    auto& text = result.emplace_back(name);
    text += '=';
    text += value;
  }
  return result;
}

/// A file without a name, to append to; null if there is none to be had.
std::FILE* file_in_memory() {
  auto file = ::memfd_create("covey-program", MFD_CLOEXEC);
  if (file < 0)
    return nullptr;
  ::fcntl(file, F_SETFL, O_APPEND);
  return ::fdopen(file, "r+");
}

/// What to run, and where its standard error goes; null: where ours does.
struct shell_command {
  std::string text;
  std::string program;
  std::FILE* errors = nullptr;
};

/// Zero, or errno.
int start(const shell_command& what, std::vector<std::string> environment,
          pid_t& child) {
  std::vector<char*> variables;
  variables.reserve(environment.size() + 1);
  for (auto& text : environment)
    variables.push_back(text.data());
  variables.push_back(nullptr);
  // The shell starts it: a file system that hangs would hold up this thread.
  std::string shell = "sh";
  std::string option = "-c";
  auto command = what.text;
  auto name = what.program;
  char* arguments[]
    = {shell.data(), option.data(), command.data(), name.data(), nullptr};
  posix_spawn_file_actions_t files;
  ::posix_spawn_file_actions_init(&files);
  ::posix_spawn_file_actions_addopen(&files, 0, "/dev/null", O_RDONLY, 0);
  if (what.errors != nullptr)
    ::posix_spawn_file_actions_adddup2(&files, ::fileno(what.errors), 2);
  // Neither sockets nor the store's files are the program's.
  ::posix_spawn_file_actions_addclosefrom_np(&files, first_inherited);
  // Signals to the node's terminal are not for it.
  posix_spawnattr_t how;
  ::posix_spawnattr_init(&how);
  sigset_t signals;
  sigemptyset(&signals);
  ::posix_spawnattr_setsigmask(&how, &signals);
  sigaddset(&signals, SIGPIPE);
  ::posix_spawnattr_setsigdefault(&how, &signals);
  ::posix_spawnattr_setpgroup(&how, 0);
  ::posix_spawnattr_setflags(&how, static_cast<short>(POSIX_SPAWN_SETSIGMASK
                                                      | POSIX_SPAWN_SETSIGDEF
                                                      | POSIX_SPAWN_SETPGROUP));
  auto error = ::posix_spawn(&child, "/bin/sh", &files, &how, arguments,
                             variables.data());
  ::posix_spawnattr_destroy(&how);
  ::posix_spawn_file_actions_destroy(&files);
  return error;
}

} // namespace

program_runner_state::promise program_runner_state::run(scaling_call what) {
  auto result = self->make_response_promise<std::string>();
  if (child_ != 0) {
    // Whoever only wants to know whether it is there can see it run.
    if (what.empty()) {
      result.deliver(std::string{});
      return result;
    }
    // Whoever asked for it is gone, and asks again.
    if (what == environment_)
      done_ = result;
    else
      result.deliver(std::string{"is still running for an earlier request"});
    return result;
  }
  errors_.reset(file_in_memory());
  shell_command command{what.empty() ? find_it : run_it, config.program,
                        errors_.get()};
  if (auto error = start(command, environment_with(what), child_); error != 0) {
    child_ = 0;
    result.deliver(std::string{"cannot be started: "} + std::strerror(error));
    return result;
  }
  environment_ = std::move(what);
  done_ = result;
  until_ = self->clock().now() + config.limit;
  self->delayed_send(self, config.look_every, tick_atom::value);
  return result;
}

void program_runner_state::look() {
  int status = 0;
  auto ended = ::waitpid(child_, &status, WNOHANG);
  if (ended == 0) {
    // One that cannot be killed is asked after until it ends.
    if (self->clock().now() >= until_) {
      ::kill(-child_, SIGKILL);
      killed_ = true;
    }
    struct stat now {};
    if (errors_ && ::fstat(::fileno(errors_.get()), &now) == 0
        && now.st_size > most_kept)
      // Its end stays where it is.
      ::fallocate(::fileno(errors_.get()),
                  FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, 0,
                  now.st_size - most_told);
    self->delayed_send(self, config.look_every, tick_atom::value);
    return;
  }
  if (environment_.empty())
    answer(status == 0 ? "" : "was not found or is not executable");
  else if (killed_)
    answer("timed out after " + std::to_string(config.limit.count())
           + " s and was killed");
  else
    answer(ended < 0 ? std::string{"has an unknown exit status: "}
                         + std::strerror(errno)
                     : ended_with(status));
}

void program_runner_state::answer(const std::string& failure) {
  child_ = 0;
  killed_ = false;
  auto text = failure.empty() ? failure : config.program + " " + failure;
  if (auto words = failure.empty() ? failure : last_words(); !words.empty())
    text += ": " + words;
  errors_.reset();
  done_.deliver(std::move(text));
}

std::string program_runner_state::last_words() const {
  struct stat now {};
  if (!errors_ || ::fstat(::fileno(errors_.get()), &now) != 0)
    return {};
  auto size = std::min(now.st_size, most_told);
  std::string all(static_cast<size_t>(size), '\0');
  auto got = ::pread(::fileno(errors_.get()), all.data(), all.size(),
                     now.st_size - size);
  all.resize(static_cast<size_t>(std::max<ssize_t>(got, 0)));
  // Not from within a character.
  auto begin = std::find_if(all.begin(), all.end(), [](char x) {
    return (static_cast<unsigned char>(x) & 0xc0) != 0x80;
  });
  std::string result;
  for (; begin != all.end(); ++begin) {
    auto is_blank = static_cast<unsigned char>(*begin) <= ' ' || *begin == 0x7f;
    if (!is_blank)
      result += *begin;
    else if (!result.empty() && result.back() != ' ')
      result += ' ';
  }
  if (!result.empty() && result.back() == ' ')
    result.pop_back();
  return result;
}

scaling_program_actor::behavior_type program_runner(
  scaling_program_actor::stateful_pointer<program_runner_state> self,
  const program_config& config) {
  auto& st = self->state;
  st.config = config;
  return {
    [&st](scaling_call& what) {
      return st.run(std::move(what));
    },
    [&st](tick_atom) {
      st.look();
    },
  };
}

} // namespace covey
