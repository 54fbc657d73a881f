#include "covey/core/flow/output_queue.hpp"

namespace covey::core {

void output_queue::append(std::string_view reply) {
  if (backlog_.empty()) {
    ready_.append(reply);
    return;
  }
  auto charge = charge_;
  charge.resize(reply.size() + sizeof(shared_message));
  append(std::make_shared<const shared_message>(
    shared_message{std::string{reply}, std::move(charge)}));
}

void output_queue::append(shared_message_ptr message) {
  backlog_bytes_ += message->bytes.size();
  backlog_.push_back(std::move(message));
  charge_.resize(backlog_.size() * sizeof(shared_message_ptr));
}

void output_queue::prepare(size_t max_bytes) {
  while (!backlog_.empty() && max_bytes > 0) {
    std::string_view bytes = backlog_.front()->bytes;
    auto part = bytes.substr(offset_, max_bytes);
    ready_.append(part);
    max_bytes -= part.size();
    backlog_bytes_ -= part.size();
    offset_ += part.size();
    if (offset_ == bytes.size()) {
      offset_ = 0;
      backlog_.pop_front();
    }
  }
  charge_.resize(backlog_.size() * sizeof(shared_message_ptr));
}

void output_queue::clear() {
  ready_.consume(ready_.size());
  backlog_.clear();
  offset_ = backlog_bytes_ = 0;
  charge_.resize(0);
}

} // namespace covey::core
