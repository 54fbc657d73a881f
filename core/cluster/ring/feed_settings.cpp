#include "covey/core/cluster/ring/feed_settings.hpp"

#include "covey/core/base/bytes.hpp"

namespace covey::core {

const char* to_string(feed_content x) {
  switch (x) {
    case feed_content::keys:
      return "keys";
    case feed_content::new_values:
      return "new";
    case feed_content::both:
      return "both";
    default:
      return "off";
  }
}

std::optional<feed_content> parse_feed_content(std::string_view text) {
  for (auto x : {feed_content::off, feed_content::keys,
                 feed_content::new_values, feed_content::both})
    if (text == to_string(x))
      return x;
  return std::nullopt;
}

feed_settings feed_change::applied_to(feed_settings x) const {
  if (content == feed_content::off)
    x = {};
  return {content.value_or(x.content), retention_s.value_or(x.retention_s),
          max_mb.value_or(x.max_mb)};
}

void write_feed_settings(byte_writer& out, const feed_settings& x) {
  out.u8(static_cast<uint8_t>(x.content));
  out.varint(x.retention_s);
  out.u32(x.max_mb);
}

feed_settings read_feed_settings(byte_reader& in) {
  return {static_cast<feed_content>(in.u8()), in.varint(), in.u32()};
}

} // namespace covey::core
