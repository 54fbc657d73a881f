#include "covey/actors/ports/request_batch.hpp"

namespace covey {

namespace {

class batch_run : public std::enable_shared_from_this<batch_run> {
public:
  batch_run(keyspace_host& host, size_t size, request_source request,
            batch_handlers batch)
    : host_(host), size_(size), request_(std::move(request)),
      batch_(std::move(batch)), kept_(host.memory().charge()) {}

  void advance() {
    while (!failed() && next_ < size_ && in_flight_ < max_in_flight) {
      ++in_flight_;
      auto index = next_++;
      host_.ask(request_(index),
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
      kept_.resize(kept_.bytes()
                   + (batch_.consume ? batch_.consume(index, a) : 0));
      out_of_memory_ = host_.memory().must_release(kept_.bytes());
    } else if (!failed()) {
      failure_ = a.failure();
    }
    advance();
  }

  void complete() {
    if (failure_) {
      // Clients must not retry a partly applied command automatically.
      failure_->maybe_written = written_;
      batch_.on_error(host_.error_reply(*failure_));
    } else if (too_large()) {
      batch_.on_error(host_.error_reply(
        {errc::value_too_large, false,
         "the values are too large: their total size is limited to "
           + std::to_string(batch_.max_kept_bytes >> 20)
           + " MB; request fewer keys"}));
    } else if (out_of_memory_) {
      batch_.on_error(host_.memory_error());
    } else {
      kept_.resize(0);
      batch_.on_success();
    }
  }

  keyspace_host& host_;
  size_t size_;
  request_source request_;
  batch_handlers batch_;
  core::answer_charge kept_;
  size_t next_ = 0;
  size_t in_flight_ = 0;
  std::optional<request_failure> failure_;
  bool out_of_memory_ = false;
  bool written_ = false;
};

} // namespace

void run_batch(keyspace_host& host, size_t size, request_source request,
               batch_handlers handlers) {
  std::make_shared<batch_run>(host, size, std::move(request),
                              std::move(handlers))
    ->advance();
}

} // namespace covey
