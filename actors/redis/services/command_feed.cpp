#include "covey/actors/redis/services/command_feed.hpp"

namespace covey::redis {

namespace {

constexpr size_t max_monitor_line_bytes = 64 << 10;
/// Of the lines that are on their way between workers.
constexpr size_t max_monitor_transit_bytes = 32 << 20;

void append_quoted(std::string_view text, std::string& out) {
  constexpr std::string_view special = "\\\"\n\r\t\a\b";
  constexpr std::string_view escapes = "\\\"nrtab";
  constexpr std::string_view digits = "0123456789abcdef";
  out += " \"";
  for (auto c : text) {
    auto byte = static_cast<uint8_t>(c);
    if (auto i = special.find(c); i != std::string_view::npos)
      out.append({'\\', escapes[i]});
    else if (byte < ' ' || byte > '~')
      out.append({'\\', 'x', digits[byte >> 4], digits[byte & 15]});
    else
      out += c;
  }
  out += '"';
}

} // namespace

void command_feed::add(uint64_t client) {
  if (monitors_.insert(client).second)
    ++host_.shared().monitors;
}

void command_feed::remove(uint64_t client) {
  if (monitors_.erase(client) != 0)
    --host_.shared().monitors;
}

void command_feed::record(const redis_client& client,
                          const redis_request& request, size_t database) {
  const auto& [line, spec] = request;
  if (spec->has(flag::hidden | flag::not_monitored))
    return;
  auto ms = host_.date_ms();
  lines_ += '+' + std::to_string(ms / 1000) + '.'
            + std::to_string(1000 + ms % 1000).substr(1) + "000 ["
            + std::to_string(database) + ' ' + client.address + ']';
  auto may_have_password = spec->has(flag::no_auth | flag::has_password);
  auto end = lines_.size() + max_monitor_line_bytes;
  for (const auto& argument : line) {
    auto room = end - std::min(end, lines_.size());
    auto is_hidden = may_have_password && &argument != &line.front();
    append_quoted(is_hidden ? "(redacted)"
                            : std::string_view{argument}.substr(0, room),
                  lines_);
    if (argument.size() >= room) {
      append_quoted("(truncated)", lines_);
      break;
    }
  }
  lines_ += "\r\n";
}

bool command_feed::flush() {
  if (lines_.empty())
    return false;
  auto lines = std::make_shared<const std::string>(std::exchange(lines_, {}));
  auto& transit = host_.shared().monitor_transit_bytes;
  if (transit > max_monitor_transit_bytes)
    lines = nullptr;
  for (uint32_t i = 0; i < host_.workers().count(); ++i) {
    auto bytes = lines ? lines->size() : 0;
    transit += bytes;
    host_.workers().post(i, [lines, bytes](command_feed& there) {
      there.host_.shared().monitor_transit_bytes -= bytes;
      there.deliver(lines);
    });
  }
  return true;
}

void command_feed::deliver(const std::shared_ptr<const std::string>& lines) {
  if (monitors_.empty())
    return;
  auto message = clients_.share(lines ? *lines : "");
  for (auto id : std::set{monitors_}) {
    auto* session = &clients_.at(id);
    if (!lines || session->backlog() >= host_.most_answer_bytes())
      session->kill("the monitor has too many unread commands");
    else
      session->deliver(message);
  }
}

} // namespace covey::redis
