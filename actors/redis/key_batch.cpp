#include "covey/actors/redis/key_batch.hpp"

namespace covey::redis {

namespace {

class batch_run : public std::enable_shared_from_this<batch_run> {
public:
  batch_run(redis_host& host, key_batch batch)
    : host_(host), batch_(std::move(batch)), kept_(host.memory().charge()) {}

  void advance() {
    while (!failed() && next_ < batch_.size && in_flight_ < max_in_flight) {
      ++in_flight_;
      auto index = next_++;
      host_.ask(batch_.request(index),
                [self = shared_from_this(), index](client_answer& a) {
                  self->receive(index, a);
                });
    }
    if (in_flight_ == 0)
      complete();
  }

private:
  static constexpr size_t max_in_flight = 256;

  bool too_large() const {
    return kept_.bytes() > batch_.max_kept_bytes;
  }
  bool failed() const {
    return failure_ || too_large() || out_of_memory_;
  }

  void receive(size_t index, client_answer& a) {
    --in_flight_;
    auto ok = a.code == errc::none;
    written_ |= a.verb == client_verb::put && (ok || a.maybe_written);
    if (!failed() && ok) {
      kept_.resize(kept_.bytes() + batch_.consume(index, a));
      out_of_memory_ = host_.memory().must_release(kept_.bytes());
    } else if (!failed()) {
      failure_ = std::move(a);
    }
    advance();
  }

  void complete() {
    if (failure_) {
      // Clients must not retry a partly applied command automatically.
      failure_->maybe_written = written_;
      batch_.on_error(error_of(*failure_));
    } else if (too_large()) {
      auto error = core::reply::error(
        "ERR the values are too large: their total size is limited to "
        + std::to_string(batch_.max_kept_bytes >> 20)
        + " MB; request fewer keys");
      error.number = static_cast<int64_t>(errc::value_too_large);
      batch_.on_error(std::move(error));
    } else if (out_of_memory_) {
      batch_.on_error(core::reply::error(client_memory_full));
    } else {
      kept_.resize(0);
      batch_.on_success();
    }
  }

  redis_host& host_;
  key_batch batch_;
  core::answer_charge kept_;
  size_t next_ = 0;
  size_t in_flight_ = 0;
  std::optional<client_answer> failure_;
  bool out_of_memory_ = false;
  bool written_ = false;
};

} // namespace

key_batch read_batch(const redis_call& call, std::vector<std::string> keys) {
  key_batch result;
  result.size = keys.size();
  result.request
    = [operations = call.operations(), keys = std::move(keys)](size_t i) {
        return operations.get(keys[i]);
      };
  result.on_error = call.done;
  return result;
}

void run_batch(redis_host& host, key_batch batch) {
  std::make_shared<batch_run>(host, std::move(batch))->advance();
}

} // namespace covey::redis
