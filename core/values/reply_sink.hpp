// Replies that go to their destination item by item, without a tree.

#pragma once

#include "covey/core/values/reply.hpp"

namespace covey::core {

class reply_sink {
public:
  virtual ~reply_sink() = default;

  /// `count` items follow. `what` is not `keyed`.
  virtual void open(reply::kind what, size_t count) = 0;
  virtual void add_bulk(std::string_view text) = 0;
  virtual void add(const reply& x) = 0;
};

/// Appends the encoding between nodes to a string.
class encoding_sink final : public reply_sink {
public:
  explicit encoding_sink(std::string& out) : out_(out) {}

  void open(reply::kind what, size_t count) override;
  void add_bulk(std::string_view text) override {
    append_bulk(text, out_);
  }
  void add(const reply& x) override {
    append_encoded(x, out_);
  }

private:
  std::string& out_;
};

/// A command returns this if its whole reply is in its caller's sink. After any
/// other result, the caller discards what the sink has got.
inline reply written_reply() {
  return {reply::kind::nil, -1, {}, {}};
}
inline bool is_written(const reply& x) {
  return x.what == reply::kind::nil && x.number == -1;
}

/// How a command builds a reply whose size depends on the data.
class reply_items {
public:
  /// Without a sink, `finish` returns the items. Exactly `count` must be added,
  /// unless the operation fails.
  reply_items(reply_sink* sink, reply::kind what, size_t count)
    : sink_(sink), whole_{what, 0, {}, {}} {
    if (sink_ != nullptr)
      sink_->open(what, count);
    else
      whole_.items.reserve(count);
  }

  void add_bulk(std::string_view text) {
    if (sink_ != nullptr)
      sink_->add_bulk(text);
    else
      whole_.items.push_back(reply::bulk(std::string{text}));
  }
  /// Nil without a text.
  void add_optional(std::optional<std::string_view> text) {
    if (text)
      add_bulk(*text);
    else
      add({});
  }
  /// `x` may be the result of a `reply_items` with the same sink.
  void add(reply x) {
    if (sink_ == nullptr)
      whole_.items.push_back(std::move(x));
    else if (!is_written(x))
      sink_->add(x);
  }
  reply finish() {
    return sink_ != nullptr ? written_reply() : std::move(whole_);
  }

private:
  reply_sink* sink_;
  reply whole_;
};

} // namespace covey::core
