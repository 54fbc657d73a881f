// A command's name and arguments, as views.

#pragma once

#include <cstddef>
#include <initializer_list>
#include <iterator>
#include <string>
#include <string_view>
#include <vector>

namespace covey::core {

/// Refers to the strings of a request, or to views such as those of a script's
/// values. They must outlive it.
class command_line {
public:
  class iterator {
  public:
    using iterator_category = std::input_iterator_tag;
    using value_type = std::string_view;
    using difference_type = std::ptrdiff_t;
    using pointer = void;
    using reference = std::string_view;

    iterator(const command_line& line, size_t index)
      : line_(&line), index_(index) {}

    std::string_view operator*() const {
      return (*line_)[index_];
    }
    iterator& operator++() {
      ++index_;
      return *this;
    }
    iterator operator+(difference_type n) const {
      return {*line_, index_ + static_cast<size_t>(n)};
    }
    iterator operator-(difference_type n) const {
      return *this + -n;
    }
    bool operator==(const iterator& other) const {
      return index_ == other.index_;
    }
    bool operator!=(const iterator& other) const {
      return index_ != other.index_;
    }

  private:
    const command_line* line_;
    size_t index_;
  };

  command_line(const std::vector<std::string>& xs)
    : strings_(xs.data()), size_(xs.size()) {}
  command_line(const std::vector<std::string_view>& xs)
    : views_(xs.data()), size_(xs.size()) {}
  /// Only for an argument of a call: the list ends with its statement.
  command_line(const std::initializer_list<std::string_view>& xs)
    : views_(std::data(xs)), size_(xs.size()) {}

  size_t size() const {
    return size_;
  }
  std::string_view operator[](size_t index) const {
    return views_ != nullptr ? views_[index] : strings_[index];
  }
  std::string_view front() const {
    return (*this)[0];
  }
  std::string_view back() const {
    return (*this)[size_ - 1];
  }
  iterator begin() const {
    return {*this, 0};
  }
  iterator end() const {
    return {*this, size_};
  }
  /// Of the arguments from `first` on.
  std::vector<std::string> copy(size_t first = 0) const {
    std::vector<std::string> result;
    result.reserve(size_ - first);
    for (auto i = first; i < size_; ++i)
      result.emplace_back((*this)[i]);
    return result;
  }

private:
  const std::string* strings_ = nullptr;
  const std::string_view* views_ = nullptr;
  size_t size_;
};

} // namespace covey::core
