// Finds a cycle among the orders that a history demands.

#pragma once

#include <algorithm>
#include <cstdint>
#include <vector>

namespace covey::test {

class dependency_graph {
public:
  explicit dependency_graph(size_t nodes) : before_(nodes) {}

  /// Ignores an edge from a node to itself.
  void add(size_t earlier, size_t later) {
    if (earlier != later)
      before_[later].push_back(earlier);
  }
  /// Each node of the result precedes the next. Empty if there is no cycle.
  std::vector<size_t> find_cycle() const {
    std::vector<mark> marks(before_.size());
    std::vector<size_t> cycle;
    for (size_t i = 0; i < before_.size() && cycle.empty(); ++i)
      if (marks[i] == mark::unseen)
        cycle = search(i, marks);
    return cycle;
  }

private:
  enum class mark : uint8_t { unseen, on_path, done };

  std::vector<size_t> search(size_t start, std::vector<mark>& marks) const {
    std::vector<size_t> path{start};
    while (!path.empty()) {
      marks[path.back()] = mark::on_path;
      const auto& edges = before_[path.back()];
      auto next = std::find_if(edges.begin(), edges.end(), [&marks](size_t x) {
        return marks[x] != mark::done;
      });
      if (next == edges.end()) {
        marks[path.back()] = mark::done;
        path.pop_back();
      } else if (marks[*next] == mark::on_path) {
        return {path.rbegin(),
                std::find(path.rbegin(), path.rend(), *next) + 1};
      } else {
        path.push_back(*next);
      }
    }
    return {};
  }

  std::vector<std::vector<size_t>> before_;
};

} // namespace covey::test
